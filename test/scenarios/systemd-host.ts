/**
 * A test host for `lvsctl apply` that needs no virtual machine. It has its own files and processes (overlay-host.ts), its own
 * network, and a fake systemctl that starts units. The installed agent really runs, but without ip_vs it cannot have
 * virtual services.
 */

import { resolve } from 'node:path';
import { getPortName, type NetworkSwitch } from './network-switch.ts';
import { type OverlayHost, startOverlayHost } from './overlay-host.ts';

const SYSTEMCTL = resolve(import.meta.dirname, 'systemctl');

/** sshd listens on this machine's loopback, so each session must enter the host's network namespace. */
const FORCE_COMMAND = 'ForceCommand exec nsenter --net=/run/network /bin/sh -c "$SSH_ORIGINAL_COMMAND"';

/** The last line fails if any other network namespace was bound. */
const buildSetupScript = (address: string): string => `mkdir -p "$root/run/systemd/system" "$root/run/systemd/units"
mount --bind ${SYSTEMCTL} "$root/usr/bin/systemctl"
: >"$root/run/network"
unshare --net="$root/run/network" ip -batch - <<LINES
link set lo up
link add eth1 type veth peer name cable
link set cable up
link set eth1 up
addr add ${address}/24 dev eth1
LINES
nsenter --net="$root/run/network" ip link show eth1 >/dev/null`;

const buildPluggedScript = (address: string, { namespace }: NetworkSwitch): string => `${buildSetupScript(address)}
exec 9<${namespace}
nsenter --net="$root/run/network" ip link set cable netns /proc/self/fd/9 name ${getPortName(address)}
nsenter --net=/proc/self/fd/9 ip link set ${getPortName(address)} master switch up
exec 9<&-`;

/**
 * @param address - the address of eth1, with prefix length 24
 * @param network - the switch to which eth1 is connected; without one, the host hears nobody
 */
export function startSystemdHost(address: string, network?: NetworkSwitch): Promise<OverlayHost> {
  const config = [FORCE_COMMAND, 'Subsystem sftp /usr/lib/openssh/sftp-server'];
  return startOverlayHost({
    setupScript: network === undefined ? buildSetupScript(address) : buildPluggedScript(address, network),
    config,
  });
}

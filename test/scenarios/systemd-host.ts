/**
 * A host as an apply wants it, without a machine: its own files (overlay-host.ts), processes and network, and a stand-in for
 * systemctl that starts what the units say. So the agent that lvsctl sends there runs; only ip_vs is missing, and with it services.
 */
import { resolve } from 'node:path';
import { type OverlayHost, startOverlayHost } from './overlay-host.ts';

const SYSTEMCTL = resolve(import.meta.dirname, 'systemctl');

/** sshd listens on this machine's loopback; whoever comes in is in the host's own network. */
const FORCE_COMMAND = 'ForceCommand exec nsenter --net=/run/network /bin/sh -c "$SSH_ORIGINAL_COMMAND"';

/** unshare(1) finds its own network below /proc, which must be that of its processes; the last line is a guard against any other. */
const buildSetupScript = (address: string): string => `mount -t proc proc /proc
mount --bind /proc "$root/proc"
mount -t tmpfs -o mode=755 none "$root/run"
mkdir -p "$root/run/sshd" "$root/run/systemd/system" "$root/run/systemd/units"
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

/** @param address - of its eth1, in a /24 */
export function startSystemdHost(address: string): Promise<OverlayHost> {
  const config = [FORCE_COMMAND, 'Subsystem sftp /usr/lib/openssh/sftp-server'];
  return startOverlayHost({
    setupScript: buildSetupScript(address),
    unshareFlags: ['--pid', '--fork', '--kill-child'],
    config,
  });
}

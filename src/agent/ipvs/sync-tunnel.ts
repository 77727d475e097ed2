/**
 * Keeps the VXLAN link of `sync.transport: unicast`. The kernel's sync daemons send multicast into it, and the link
 * sends a unicast copy to each other director. It works without the agent.
 */
import { createHash } from 'node:crypto';
import { SYNC_TUNNEL, type SyncLink } from '../../model/config/connection-sync.ts';
import type { HostAccess } from '../kernel/host-access.ts';

const { device, port, address } = SYNC_TUNNEL;
/** It holds a message of 1,232 bytes, and is too small for IPv6, which would send packets of its own. */
const MTU = 1_270;
/** The other directors send from the same address. */
const ACCEPT_LOCAL = `echo 1 >/proc/sys/net/ipv4/conf/${device}/accept_local`;

export class SyncTunnel {
  readonly #host: HostAccess;
  /** The alias of the link, which stands for its settings. undefined until it has been read. */
  #alias: string | undefined;

  constructor(host: HostAccess) {
    this.#host = host;
  }

  /** @param link - undefined if the director needs no tunnel */
  async isCurrent(link: SyncLink | undefined): Promise<boolean> {
    if (link === undefined) return !this.#host.hasInterface(device);
    if (!this.#host.listAddresses().some((own) => own.device === device && own.address === address)) return false;
    this.#alias ??= (await this.#host.runShell(`cat /sys/class/net/${device}/ifalias`)).stdout.trim();
    return this.#alias === getAlias(link);
  }

  /**
   * The sync daemons must be started again afterwards, because their sockets are bound to the old link.
   * @throws Error
   */
  async replace(link: SyncLink | undefined): Promise<void> {
    this.#alias = undefined;
    const { status, stderr } = await this.#host.runShell(buildTunnelScript(link));
    if (status !== 0)
      throw new Error(
        `cannot set up the interface ${device} for \`sync.transport: unicast\`: ${stderr.trim().split('\n')[0] || 'timeout'}; load the kernel module vxlan, and free UDP port ${port}`,
      );
    this.#alias = link && getAlias(link);
  }
}

function getAlias({ address, peers }: SyncLink): string {
  return `lvs-agent-${createHash('sha256')
    .update([address, ...peers].join())
    .digest('hex')
    .slice(0, 16)}`;
}

/** The alias comes last, so that an interrupted run is repeated. */
function buildTunnelScript(link: SyncLink | undefined): string {
  const removal = `set -e\n[ ! -e /proc/sys/net/ipv4/conf/${device} ] || ip link delete ${device}\n`;
  if (link === undefined) return removal;
  const checksums = link.address.includes(':') ? '' : ' udpcsum';
  return `${removal}ip link add ${device} mtu ${MTU} type vxlan id 81 local ${link.address} dstport ${port} nolearning${checksums}
${link.peers.map((peer) => `bridge fdb append 00:00:00:00:00:00 dev ${device} dst ${peer}`).join('\n')}
${ACCEPT_LOCAL}
ip address add ${address}/32 dev ${device}
ip link set ${device} up
ip link set ${device} alias ${getAlias(link)}
`;
}

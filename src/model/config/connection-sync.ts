/**
 * Rules for when the kernel syncs a connection (net/netfilter/ipvs/ip_vs_sync.c, ip_vs_sync_conn_needed). It syncs only
 * when a client packet arrives, and the other directors keep their copy for one IPVS timeout after each sync. Syncing
 * by packet count therefore loses the copies of quiet connections. Syncing by time sends the first packet of an
 * established connection, its close, and in between the first packet after each refresh period.
 */
import { type Address, getFamily, isLinkLocal } from '../address.ts';
import type { Config, ConnectionSyncConfig } from './config.ts';

type SyncSettings = Pick<Config, 'ipvs' | 'sync' | 'services'>;

/** The value of net.ipv4.vs.sync_threshold that ignores packet counts. Without a refresh period it syncs nothing. */
const SYNC_BY_TIME = [0, 0] as const;
/**
 * The value of net.ipv4.vs.sync_threshold for syncing by packet count, without a refresh period. The kernel syncs a
 * connection at its 2nd incoming packet, which completes the TCP handshake, and then after every 50 packets.
 */
export const SYNC_BY_PACKETS = [2, 50] as const;

/** The kernel's default IPVS timeouts, from net/netfilter/ipvs/ip_vs_proto_tcp.c and ip_vs_proto_udp.c. */
export const KERNEL_DEFAULT_TIMEOUTS = { tcpMs: 900_000, tcpFinMs: 120_000, udpMs: 300_000 } as const;

/**
 * How long the kernel may hold back its last sync message (ip_vs_sync.c: it checks every second for a message that is
 * two seconds old).
 */
export const SYNC_DELAY_MS = 3_000;
/** The time until that message has reached the other directors. */
export const SYNC_FLUSH_MS = SYNC_DELAY_MS + 200;

/**
 * The longest default refresh period. Without a resync, a director that has just started learns a connection only at its
 * next refresh, and a planned failover of a NAT service waits for that.
 */
export const MAX_REFRESH_PERIOD_MS = 10_000;
/**
 * The number of refresh periods per IPVS timeout. The copy of a connection entry on another director can expire one
 * refresh period before the original, so the period must be a small fraction of the timeout.
 */
const REFRESHES_PER_TIMEOUT = 6;

/**
 * Whether connections are synced by time instead of by packet count. Syncing by time is the default. A Config
 * represents it as the threshold [2, 50] without `byPackets`. That was the default of release 0.1.0, so an upgrade does
 * not change the configuration hash. A planned failover needs the same hash on both directors.
 */
export function isSyncedByTime({ threshold, byPackets }: ConnectionSyncConfig): boolean {
  return byPackets !== true && isDefaultThreshold(threshold);
}

export function isDefaultThreshold([first, period]: readonly [number, number]): boolean {
  return first === SYNC_BY_PACKETS[0] && period === SYNC_BY_PACKETS[1];
}

/** Returns the two values of net.ipv4.vs.sync_threshold. */
export function getSyncThreshold(sync: ConnectionSyncConfig): readonly [number, number] {
  return isSyncedByTime(sync) ? SYNC_BY_TIME : sync.threshold;
}

/**
 * Returns net.ipv4.vs.sync_refresh_period, in seconds. The shortest timeout decides, because the kernel delays even the
 * first sync of an entry whose timeout is shorter than the period.
 */
function computeRefreshPeriod({ ipvs, services }: SyncSettings): number {
  const timeoutsMs = [
    ipvs.timeoutsMs.tcp ?? KERNEL_DEFAULT_TIMEOUTS.tcpMs,
    ipvs.timeoutsMs.udp ?? KERNEL_DEFAULT_TIMEOUTS.udpMs,
    ...services.flatMap(({ persistence }) => persistence?.timeoutMs ?? []),
  ];
  const periodMs = Math.min(MAX_REFRESH_PERIOD_MS, ...timeoutsMs.map((ms) => ms / REFRESHES_PER_TIMEOUT));
  return Math.max(1, Math.floor(periodMs / 1000));
}

/**
 * Returns the net.ipv4.vs sysctls of the cluster, by full name. The threshold comes last, so that the refresh period is
 * already set when the kernel stops counting packets.
 */
export function listIpvsSysctls(config: SyncSettings): Record<string, string> {
  const { ipvs, sync } = config;
  const needsPeriod = sync.enabled && isSyncedByTime(sync);
  const sysctls = {
    ...ipvs.sysctl,
    ...(needsPeriod
      ? { sync_refresh_period: ipvs.sysctl['sync_refresh_period'] ?? String(computeRefreshPeriod(config)) }
      : {}),
    sync_threshold: getSyncThreshold(sync).join(' '),
  };
  return Object.fromEntries(Object.entries(sysctls).map(([key, value]) => [`net.ipv4.vs.${key}`, value]));
}

export function getSyncInterface(
  { sync, directors }: Pick<Config, 'sync' | 'directors'>,
  self: string,
): string | undefined {
  return sync.interface ?? directors.find(({ name }) => name === self)?.dips.at(-1)?.interface;
}

/** Whether connection sync is on and has at least two participants. */
export function isSyncActive({ sync, directors }: Pick<Config, 'sync' | 'directors'>): boolean {
  return sync.enabled && (directors.length > 1 || sync.unmanagedPeers === true);
}

/** Whether the directors run the kernel's sync daemons. */
export function hasSyncDaemons(config: Pick<Config, 'sync' | 'directors' | 'services'>): boolean {
  return isSyncActive(config) && config.services.length > 0;
}

/**
 * The VXLAN link of `sync.transport: unicast`. The kernel sends sync messages only from an interface with an address.
 * All directors use the same one, so that the link needs no route.
 */
export const SYNC_TUNNEL = { device: 'lvs-sync', port: 8113, address: '169.254.81.1' as Address } as const;

/** The port in conntrackd's own examples. */
export const CONNTRACKD_PORT = 3780;

export function hasSyncTunnel(config: Pick<Config, 'sync' | 'directors' | 'services'>): boolean {
  return hasSyncDaemons(config) && config.sync.transport === 'unicast';
}

export function runsConntrackd({ sync, directors }: Pick<Config, 'sync' | 'directors'>): boolean {
  return sync.enabled && sync.conntrackd === true && directors.length === 2;
}

/** The addresses between which the tunnel and conntrackd send their messages. */
export interface SyncLink {
  readonly device: string;
  readonly address: Address;
  readonly peers: readonly Address[];
}

/** Prefers IPv4. Returns undefined unless all directors have a `dip` of one family on their sync interface. */
export function findSyncLink(config: Pick<Config, 'sync' | 'directors'>, self: string): SyncLink | undefined {
  for (const family of [4, 6]) {
    const ends = config.directors.flatMap(({ name, dips }) => {
      const device = getSyncInterface(config, name);
      const dip = dips.find(
        (own) => own.interface === device && getFamily(own.address) === family && !isLinkLocal(own.address),
      );
      return dip ? [{ name, device: dip.interface, address: dip.address }] : [];
    });
    const own = ends.find(({ name }) => name === self);
    if (own === undefined || ends.length < config.directors.length) continue;
    const peers = ends.filter((end) => end !== own).map(({ address }) => address);
    return { device: own.device, address: own.address, peers: peers.sort() };
  }
  return undefined;
}

/** Lists the UDP ports on which a director takes unicast messages from its peers' sync addresses. */
export function listSyncLinkPorts(config: Pick<Config, 'sync' | 'directors' | 'services'>): number[] {
  return [...(hasSyncTunnel(config) ? [SYNC_TUNNEL.port] : []), ...(runsConntrackd(config) ? [CONNTRACKD_PORT] : [])];
}

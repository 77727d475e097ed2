/**
 * Builds the connection sync and IPVS settings of the configuration, including defaults that depend on the rest of the
 * topology.
 */

import { type Address, type Family, getFamily } from '../../address.ts';
import type { ConnectionSyncConfig, IpvsConfig } from '../config.ts';
import { isDefaultThreshold, SYNC_BY_PACKETS } from '../connection-sync.ts';
import { waitsForPersistentClients } from '../drain-policy.ts';
import { ipvs, sync } from '../schema/cluster-settings.ts';
import type { RawTopology } from '../schema/topology.ts';

export function resolveConnectionSync(rawTopology: RawTopology): ConnectionSyncConfig {
  const [firstInstance] = rawTopology.vrrp;
  return {
    ...sync.store(rawTopology.sync),
    id: rawTopology.sync.id ?? firstInstance?.[1].vrid ?? 1,
    ...resolveThreshold(rawTopology),
    group: rawTopology.sync.group ?? DEFAULT_SYNC_GROUPS[selectSyncFamily(rawTopology)],
  };
}

function resolveThreshold(rawTopology: RawTopology): Pick<ConnectionSyncConfig, 'threshold' | 'byPackets'> {
  const written = rawTopology.sync.threshold;
  const isByTime = written === undefined ? !hasZeroRefreshPeriod(rawTopology) : written[1] === 0;
  if (isByTime) return { threshold: SYNC_BY_PACKETS };
  const threshold = written ?? SYNC_BY_PACKETS;
  return isDefaultThreshold(threshold) ? { threshold, byPackets: true } : { threshold };
}

/**
 * Whether the topology sets the sysctl net.ipv4.vs.sync_refresh_period to 0, for the cluster or for any director. The
 * kernel can then sync connections only by packet count, not at time intervals (see ../connection-sync.ts).
 */
export function hasZeroRefreshPeriod({ ipvs, directors }: RawTopology): boolean {
  return [...ipvs.sysctl, ...directors.flatMap(([, { sysctl }]) => sysctl)].some(
    ([key, value]) => key.replace('net.ipv4.vs.', '') === 'sync_refresh_period' && Number(value) === 0,
  );
}

const DEFAULT_SYNC_GROUPS: Readonly<Record<Family, Address>> = { 4: '224.0.0.81' as Address, 6: 'ff02::81' as Address };

/**
 * Selects the address family for connection sync. The family depends on the addresses of the sync interface, because
 * the kernel sends IPv4 multicast only from an interface that has an IPv4 address (ip_vs_sync.c, bind_mcastif_addr).
 */
function selectSyncFamily({ sync, directors }: RawTopology): Family {
  // The tunnel has an IPv4 address, whatever carries it.
  if (sync.transport === 'unicast') return 4;
  const dips = directors.flatMap(([, { dip }]) => {
    const found = dip.find(([name]) => name === sync.interface) ?? dip.at(-1);
    return found?.[1] ?? [];
  });
  return dips.length > 0 && dips.every((address) => getFamily(address) === 6) ? 6 : 4;
}

/**
 * The socket buffer size for the kernel's IPVS connection sync daemon. The default buffer holds only 277 messages, and
 * overflows on a busy BACKUP because the daemon runs at normal CPU priority. The BACKUP then misses that connections
 * have closed. The removal of a realserver waits until the count is 0, so it would take longer.
 */
const SYNC_SOCKET_BYTES = 4 * 1024 * 1024;

/** A router can move a connection, or send its ICMP error, to a director that has no entry for it. */
export const ECMP_SYSCTLS = { sloppy_tcp: '1', sloppy_sctp: '1', schedule_icmp: '1' } as const;

/**
 * Returns the default IPVS sysctls (Documentation/networking/ipvs-sysctl.rst). Two of them ensure that a drained
 * realserver (weight 0) gets no new connections:
 * - conn_reuse_mode is 3 if a service uses DR or TUN. With the kernel's default of 1, a new connection that reuses a
 * source port can still go to the drained realserver.
 * - expire_quiescent_template is 1. With the kernel's default of 0, persistent clients stay on the drained realserver.
 *
 * The sysctls with value 0 equal the kernel's defaults. They are set in case other software has changed them.
 */
function getDefaultSysctls(rawTopology: RawTopology): Readonly<Record<string, string>> {
  const hasDrOrTun = rawTopology.services.some(([, service]) => service.mode !== 'nat');
  return {
    ...(hasDrOrTun ? { conn_reuse_mode: '3' } : {}),
    expire_quiescent_template: '1',
    expire_nodest_conn: '0',
    backup_only: '0',
    sloppy_tcp: '0',
    ...(rawTopology.bgp && ECMP_SYSCTLS),
    ...(rawTopology.sync.enabled ? { sync_sock_size: String(SYNC_SOCKET_BYTES) } : {}),
  };
}

export function resolveIpvs(rawTopology: RawTopology): IpvsConfig {
  const wait = rawTopology.services.some(([, service]) => waitsForPersistentClients(service));
  return {
    ...ipvs.store(rawTopology.ipvs),
    sysctl: {
      ...getDefaultSysctls(rawTopology),
      ...(wait ? { expire_quiescent_template: '0' } : {}),
      ...Object.fromEntries(rawTopology.ipvs.sysctl),
    },
  };
}

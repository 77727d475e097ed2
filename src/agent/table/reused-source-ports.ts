/**
 * Detects when clients that reuse source ports could stay on a realserver that has weight 0. Does no I/O.
 *
 * With conn_reuse_mode, the kernel reschedules a connection from a known source port only if the director saw the old
 * connection end. It never does so in a persistent service (net/netfilter/ipvs/ip_vs_core.c, is_new_conn_expected). In
 * DR and TUN mode the director does not see a realserver's TCP reset. The entry of a refused connection therefore stays
 * in SYN_RECV, and the entry of an aborted connection stays in ESTABLISHED. Every new connection refreshes the entry,
 * so a client such as a proxy could stay on a drained or dead realserver forever.
 */

import type { DesiredService } from '../../model/table/desired-table.ts';
import { destinationKey, type ServiceEntry, type ServiceId, serviceKey } from '../../model/table/ipvs.ts';

/**
 * Whether any connection entry still points to a realserver with weight 0. Failed realservers that `on_fail: remove` is
 * about to delete are ignored, because their connections should be kept in case they recover. So are those whose
 * connections are about to be reset. UDP is also ignored, because it has no handshake at which the kernel could choose
 * a new realserver.
 *
 * The rescheduling also moves the repeated SYN of a client that waits for a silent suspect. It would end the connections
 * that are kept for a removed realserver, so a suspect does not count while there is one.
 * @param isOwned - whether the agent manages the service with this {@link serviceKey}
 */
export function hasEntriesAtZeroWeight(
  kernel: readonly ServiceEntry[],
  desired: readonly DesiredService[],
  isOwned: (key: string) => boolean,
): boolean {
  const keepsConnections = desired.some(({ service, removed }) => removed.length > 0 && !isUdp(service.id));
  const ignored = new Set(
    desired.flatMap((service) =>
      [...service.removed, ...(service.resets ?? []), ...((keepsConnections && service.suspects) || [])].map(
        (destination) => `${serviceKey(service.service.id)} ${destinationKey(destination)}`,
      ),
    ),
  );
  return kernel.some(({ service: { id }, destinations }) => {
    if (isUdp(id)) return false;
    return destinations.some(
      ({ destination, active, inactive }) =>
        destination.weight === 0 &&
        active + inactive > 0 &&
        isOwned(serviceKey(id)) &&
        !ignored.has(`${serviceKey(id)} ${destinationKey(destination)}`),
    );
  });
}

function isUdp(id: ServiceId): boolean {
  return id.kind === 'address' && id.protocol === 'udp';
}

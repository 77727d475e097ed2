/**
 * A new connection from a source port that the table still remembers is scheduled anew by conn_reuse_mode only if the director saw
 * the old one end, and never in a persistent service (net/netfilter/ipvs/ip_vs_core.c, is_new_conn_expected). In DR and TUN it does
 * not see a realserver's reset, so what was refused stays in SYN_RECV and what was broken off ESTABLISHED. Each new connection
 * renews the entry: a proxy could stay on a drained or dead realserver for good. Pure.
 */
import { destinationKey, type ServiceEntry, serviceKey } from '../../wire/ipvs.ts';
import type { DesiredService } from './desired-table.ts';

/**
 * Whether entries of the connection table still lead to a destination at weight 0. One that `on_fail: remove` is about to delete
 * does not count: its connections are to wait for its return. Nor does UDP, which has no beginning at which to choose anew.
 * @param isOurs - by {@link serviceKey}
 */
export function hasEntriesAtZeroWeight(
  kernel: readonly ServiceEntry[],
  desired: readonly DesiredService[],
  isOwned: (key: string) => boolean,
): boolean {
  const removed = new Set(
    desired.flatMap((service) =>
      service.removed.map((destination) => `${serviceKey(service.service.id)} ${destinationKey(destination)}`),
    ),
  );
  return kernel.some(({ service: { id }, destinations }) => {
    if (id.kind === 'address' && id.protocol === 'udp') return false;
    return destinations.some(
      ({ destination, active, inactive }) =>
        destination.weight === 0 &&
        active + inactive > 0 &&
        isOwned(serviceKey(id)) &&
        !removed.has(`${serviceKey(id)} ${destinationKey(destination)}`),
    );
  });
}

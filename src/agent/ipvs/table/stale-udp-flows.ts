/**
 * Detects stale UDP flows. The kernel drops datagrams of a flow whose destination was deleted until the entry expires,
 * which takes minutes. Pure.
 */
import { destinationKey, type IpvsChange, type ServiceEntry, serviceKey } from '../../wire/ipvs.ts';
import type { DesiredService } from './desired-table.ts';

/**
 * Whether the changes delete a destination that has UDP flows, or that has a non-zero weight and could get one before
 * the deletion.
 */
export function leavesStaleUdpFlows(
  changes: readonly IpvsChange[],
  desired: readonly DesiredService[],
  kernel: readonly ServiceEntry[],
): boolean {
  const deleted = new Set(
    changes.flatMap((change) =>
      change.op === 'delete-destination' ? [`${serviceKey(change.id)} ${destinationKey(change.destination)}`] : [],
    ),
  );
  if (deleted.size === 0) return false;
  const marked = new Set(desired.filter(({ marksUdp }) => marksUdp).map(({ service }) => serviceKey(service.id)));
  return kernel.some(({ service: { id, onePacket }, destinations }) => {
    const key = serviceKey(id);
    const isUdp = id.kind === 'address' ? id.protocol === 'udp' : marked.has(key);
    if (!isUdp || onePacket) return false;
    return destinations.some(
      ({ destination, active, inactive }) =>
        destination.weight + active + inactive > 0 && deleted.has(`${key} ${destinationKey(destination)}`),
    );
  });
}

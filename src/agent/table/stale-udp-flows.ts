/**
 * Detects UDP flows whose destination is about to be deleted. The kernel drops the datagrams of such a flow until its
 * connection entry expires, which takes minutes. Does no I/O.
 */

import type { DesiredService } from '../../model/table/desired-table.ts';
import { destinationKey, type IpvsChange, type ServiceEntry, serviceKey } from '../../model/table/ipvs.ts';

/**
 * Whether the changes delete a destination that has UDP flows. A destination with a non-zero weight also counts,
 * because it could get a UDP flow before it is deleted.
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

/**
 * Finds the IPVS changes that undo the work of another program. Comparing desired tables is not enough, because the
 * desired table also changes without an event, for example when a drain expires. Does no I/O.
 */
import { type IpvsChange, isSameDestination, type ServiceEntry } from '../../model/table/ipvs.ts';
import { isSameService } from './table-diff.ts';
import { getServiceId, TableLookup } from './table-lookup.ts';

/**
 * Returns the changes whose service or destination is no longer as the agent left it.
 * @param programmed - the kernel's table after the agent's previous reconciliation
 */
export function findRepairs(
  changes: readonly IpvsChange[],
  programmed: readonly ServiceEntry[],
  kernel: readonly ServiceEntry[],
): IpvsChange[] {
  const [before, now] = [new TableLookup(programmed), new TableLookup(kernel)];
  return changes.filter((change) => {
    const id = getServiceId(change);
    if (!('destination' in change)) return differ(before.findService(id), now.findService(id), isSameService);
    const { destination } = change;
    return differ(before.findDestination(id, destination), now.findDestination(id, destination), isSameDestination);
  });
}

function differ<T>(left: T | undefined, right: T | undefined, isSame: (left: T, right: T) => boolean): boolean {
  return left === undefined || right === undefined ? left !== right : !isSame(left, right);
}

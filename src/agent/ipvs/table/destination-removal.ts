/**
 * Plans the removal of destinations. A destination first gets weight 0, which stops new connections. It is deleted when
 * it has no connections left or when the drain times out.
 */
import { type DestinationEntry, destinationKey, type IpvsChange, type ServiceEntry } from '../../wire/ipvs.ts';
import type { DesiredService } from './desired-table.ts';

export interface RemovalPlan {
  readonly edits: readonly IpvsChange[];
  readonly deletions: readonly IpvsChange[];
  /** Destinations that are still draining, by key, with the start time of the drain (epoch ms). */
  readonly leaving: Readonly<Record<string, number>>;
}

type RemovalInput = Pick<DesiredService, 'service' | 'destinations' | 'removed' | 'drain'>;

/**
 * Plans the changes that drain and delete the unwanted destinations of one service.
 * @param leavingSince - start times of the drains that are already in progress, by destination key
 */
export function planDestinationRemoval(
  { service: { id }, destinations, removed, drain }: RemovalInput,
  entry: ServiceEntry | undefined,
  leavingSince: Readonly<Record<string, number>>,
  wallMs: number,
): RemovalPlan {
  const kept = new Set(destinations.map(destinationKey));
  const dropped = new Set(removed.map(destinationKey));
  const edits: IpvsChange[] = [];
  const deletions: IpvsChange[] = [];
  const leaving: Record<string, number> = {};
  for (const found of entry?.destinations ?? []) {
    const { destination } = found;
    const key = destinationKey(destination);
    if (kept.has(key)) continue;
    const since = leavingSince[key] ?? wallMs;
    const isQuiet = destination.weight === 0 && isIdle(found, drain.waitForPersistent);
    if (dropped.has(key) || isQuiet || wallMs - since >= drain.timeoutMs) {
      const { address, port } = destination;
      deletions.push({ op: 'delete-destination', id, destination: { address, port } });
      continue;
    }
    leaving[key] = since;
    if (destination.weight > 0) {
      edits.push({ op: 'set-destination', id, destination: { ...destination, weight: 0 } });
    }
  }
  return { edits, deletions, leaving };
}

/**
 * Whether a destination has no connections left. Inactive entries (UDP and half-closed connections) also count as
 * connections, because a client can reuse its port while such an entry exists.
 */
function isIdle({ active, inactive, persistent }: DestinationEntry, waitForPersistent: boolean): boolean {
  return active === 0 && inactive === 0 && (!waitForPersistent || persistent === 0);
}

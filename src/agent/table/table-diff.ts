/**
 * Computes the batch of changes that turns the kernel's IPVS table into the desired table.
 *
 * Additions and edits come before deletions, and a weight goes to 0 only after the others have risen, so a service is
 * never empty in between. Changing a scheduler, flag, weight
 * or forwarding method is an edit. An edit keeps connections, except for a new forwarding method (see mode-change.ts).
 * A destination that was removed from the configuration first gets weight 0. It is deleted when its connections have
 * ended or its drain timeout expires. Services created by other programs are never changed.
 */

import type { DesiredService } from '../../model/table/desired-table.ts';
import {
  type DestinationEntry,
  destinationKey,
  type IpvsChange,
  type IpvsDestination,
  type IpvsService,
  isSameDestination,
  type ServiceEntry,
  serviceKey,
} from '../../model/table/ipvs.ts';
import type { OwnedService, TableOwnership } from './managed-services.ts';

export interface TablePlan {
  readonly changes: readonly IpvsChange[];
  /** The services that the agent manages after the changes. */
  readonly owned: TableOwnership;
  /**
   * Destinations that are no longer configured but still have connections, such as `10.77.1.23:80 of tcp
   * 10.77.1.100:80`.
   */
  readonly leaving: readonly string[];
}

/**
 * Computes the changes that turn the kernel's IPVS table into the desired table.
 * @param withdrawn - keys of services to delete immediately, even if they have connections. No drain is needed, because
 * this director is not MASTER for these services and gets none of their packets.
 */
export function planTableChanges(
  desired: readonly DesiredService[],
  kernel: readonly ServiceEntry[],
  owned: TableOwnership,
  wallMs: number,
  withdrawn: ReadonlySet<string> = new Set(),
): TablePlan {
  const entries = new Map(kernel.map((entry) => [serviceKey(entry.service.id), entry]));
  const additions: IpvsChange[] = [];
  const deletions: IpvsChange[] = [];
  const nowOwned: Record<string, OwnedService> = {};
  const leaving: string[] = [];
  const recordRemoval = (key: string, removal: RemovalPlan, settings: ServiceSettings): void => {
    additions.push(...removal.edits);
    deletions.push(...removal.deletions);
    leaving.push(...Object.keys(removal.leaving).map((destination) => `${destination} of ${key}`));
    nowOwned[key] = toOwnedService(settings, removal.leaving);
  };
  const wanted = new Set<string>();
  for (const service of desired) {
    const key = serviceKey(service.service.id);
    const entry = entries.get(key);
    wanted.add(key);
    additions.push(...diffService(service.service, entry));
    if (entry !== undefined && hasSameDestinations(entry, service.destinations)) {
      nowOwned[key] = toOwnedService(service, {});
      continue;
    }
    additions.push(...diffDestinations(service, entry));
    recordRemoval(key, planDestinationRemoval(service, entry, owned[key]?.leaving ?? {}, wallMs), service);
  }
  for (const [key, { drain, leaving: leavingSince }] of Object.entries(owned)) {
    const entry = entries.get(key);
    if (wanted.has(key) || entry === undefined) continue;
    if (withdrawn.has(key)) {
      deletions.push({ op: 'delete-service', id: entry.service.id });
      continue;
    }
    const removal = planDestinationRemoval(
      { service: entry.service, destinations: [], removed: [], drain },
      entry,
      leavingSince,
      wallMs,
    );
    recordRemoval(key, removal, { drain });
    if (Object.keys(removal.leaving).length > 0) continue;
    deletions.push({ op: 'delete-service', id: entry.service.id });
    delete nowOwned[key];
  }
  return { changes: [...additions, ...deletions], owned: nowOwned, leaving };
}

type ServiceSettings = Pick<DesiredService, 'drain' | 'weightScale' | 'destinationScales'>;

function toOwnedService(
  { drain, weightScale, destinationScales }: ServiceSettings,
  leaving: OwnedService['leaving'],
): OwnedService {
  return { drain, leaving, ...(weightScale && { weightScale }), ...(destinationScales && { destinationScales }) };
}

function diffService(service: IpvsService, entry: ServiceEntry | undefined): IpvsChange[] {
  if (entry === undefined) return [{ op: 'new-service', service }];
  return isSameService(service, entry.service) ? [] : [{ op: 'set-service', service }];
}

/** Both lists stay the same objects while their content is unchanged, so a pair needs only one comparison. */
const lastMatches = new WeakMap<readonly IpvsDestination[], ServiceEntry['destinations']>();

/**
 * Whether the kernel already has exactly the wanted destinations. This test runs twice a second on nearly every
 * service, so it avoids building keys. The kernel lists the newest destination first, so the test tries both the wanted
 * order and the reverse order. For any other order, the caller falls back to {@link diffDestinations}.
 */
function hasSameDestinations({ destinations: found }: ServiceEntry, wanted: readonly IpvsDestination[]): boolean {
  if (lastMatches.get(wanted) === found) return true;
  const last = found.length - 1;
  const isSame =
    found.length === wanted.length &&
    (wanted.every((destination, index) => matchesDestination(destination, found[last - index]?.destination)) ||
      wanted.every((destination, index) => matchesDestination(destination, found[index]?.destination)));
  if (isSame) lastMatches.set(wanted, found);
  return isSame;
}

function matchesDestination(wanted: IpvsDestination, found: IpvsDestination | undefined): boolean {
  return wanted.address === found?.address && wanted.port === found.port && isSameDestination(wanted, found);
}

function diffDestinations({ service: { id }, destinations }: DesiredService, entry?: ServiceEntry): IpvsChange[] {
  const present = new Map(entry?.destinations.map(({ destination }) => [destinationKey(destination), destination]));
  const changes = destinations.flatMap((destination): IpvsChange[] => {
    const found = present.get(destinationKey(destination));
    if (found === undefined) return [{ op: 'new-destination', id, destination }];
    return isSameDestination(destination, found) ? [] : [{ op: 'set-destination', id, destination }];
  });
  const isLast = (change: IpvsChange): number =>
    Number(change.op === 'set-destination' && change.destination.weight === 0);
  return changes.sort((a, b) => isLast(a) - isLast(b));
}

/** Compares the settings of two services that have the same ID. */
export function isSameService(left: IpvsService, right: IpvsService): boolean {
  return (
    left.scheduler === right.scheduler &&
    left.onePacket === right.onePacket &&
    left.schedulerFallback === right.schedulerFallback &&
    left.schedulerPort === right.schedulerPort &&
    left.persistence?.timeoutMs === right.persistence?.timeoutMs &&
    left.persistence?.prefixLength === right.persistence?.prefixLength
  );
}

export interface RemovalPlan {
  readonly edits: readonly IpvsChange[];
  readonly deletions: readonly IpvsChange[];
  /** Destinations that are still draining, by key, with the start time of the drain (epoch ms). */
  readonly leaving: Readonly<Record<string, number>>;
}

type RemovalInput = Pick<DesiredService, 'service' | 'destinations' | 'removed' | 'drain' | 'awaitsResult'>;

/**
 * Plans the changes that drain and delete the unwanted destinations of one service.
 * @param leavingSince - start times of the drains that are already in progress, by destination key
 */
function planDestinationRemoval(
  { service: { id }, destinations, removed, drain, awaitsResult }: RemovalInput,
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
    if (destination.weight > 0 && !awaitsResult) {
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

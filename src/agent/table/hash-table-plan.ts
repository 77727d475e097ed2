/**
 * Makes the mh table of a service the same on all directors, whatever their history. The kernel builds that table from
 * the order in which the destinations were added, and from the last weight above 0 that each has had
 * (net/netfilter/ipvs/ip_vs_mh.c). The tables of sh and dh depend on that order too. Does no I/O.
 */
import {
  compareDestinations,
  destinationKey,
  type HashWeights,
  type IpvsChange,
  type IpvsDestination,
  type ServiceEntry,
  type ServiceId,
} from '../../model/table/ipvs.ts';

export interface HashRepair {
  readonly key: string;
  /** They must reach the kernel together, because the destination is missing or has another weight in between. */
  readonly changes: readonly IpvsChange[];
  readonly hashWeight: number;
}

/**
 * @param wanted - the hash weight that each destination with weight 0 should have
 * @param known - the hash weights that the kernel has, as far as they are known
 */
export function planHashRepairs(entry: ServiceEntry, wanted: HashWeights, known: HashWeights): HashRepair[] {
  const { id } = entry.service;
  // The kernel lists the newest destination first.
  const added = entry.destinations.map(({ destination }) => destination).toReversed();
  const positions = new Map(added.map((destination, index) => [destination, index]));
  const repairs: HashRepair[] = [];
  let lastPosition = -1;
  for (const destination of added.toSorted(compareDestinations)) {
    const key = destinationKey(destination);
    const hashWeight = destination.weight || (wanted.get(key) ?? known.get(key) ?? 1);
    const isWrong = destination.weight === 0 && known.get(key) !== hashWeight;
    const position = positions.get(destination) ?? 0;
    // Only a new destination can have the hash weight 0. After one is added again, all later ones must follow.
    const isMoved = position < lastPosition || (isWrong && hashWeight === 0);
    lastPosition = isMoved ? Number.POSITIVE_INFINITY : position;
    if (!isMoved && !isWrong) continue;
    const changes = [...(isMoved ? addAgain(id, destination) : []), ...prime(id, destination, hashWeight)];
    repairs.push({ key, changes, hashWeight });
  }
  return repairs;
}

/**
 * Returns the changes after which the destinations with these keys have been added in this order. Other destinations,
 * such as a sorry server, stay where they are.
 */
export function planOrderRepair({ service, destinations }: ServiceEntry, order: readonly string[]): IpvsChange[] {
  const added = new Map(
    destinations.map(({ destination }, index) => [destinationKey(destination), { destination, age: index }]),
  );
  const listed = order.flatMap((key) => added.get(key) ?? []);
  const first = listed.findIndex(({ age }, index) => age > (listed[index - 1]?.age ?? age));
  return first < 0 ? [] : listed.slice(first).flatMap(({ destination }) => addAgain(service.id, destination));
}

/** The kernel gives a deleted destination its connections back. */
function addAgain(id: ServiceId, destination: IpvsDestination): IpvsChange[] {
  const { address, port } = destination;
  return [
    { op: 'delete-destination', id, destination: { address, port } },
    { op: 'new-destination', id, destination },
  ];
}

/** The threshold lets at most one new connection through in the microseconds between the two changes. */
function prime(id: ServiceId, destination: IpvsDestination, weight: number): IpvsChange[] {
  if (destination.weight > 0 || weight === 0) return [];
  return [
    { op: 'set-destination', id, destination: { ...destination, weight, upperThreshold: 1, lowerThreshold: 0 } },
    { op: 'set-destination', id, destination },
  ];
}

/** Returns a text that is equal for two services if their schedulers have the same table. */
export function describeHashTable({ service, destinations }: ServiceEntry, known: HashWeights): string {
  const weights = destinations.map(({ destination }) => {
    const key = destinationKey(destination);
    return `${key}=${destination.weight || known.get(key)}`;
  });
  return [service.scheduler, service.schedulerPort, service.schedulerFallback, ...weights].join(' ');
}

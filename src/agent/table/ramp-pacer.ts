/**
 * Makes a slow start work with wlc and short connections. wlc counts a closed connection as load until its entry
 * expires, so a realserver without such entries gets every new connection, whatever its weight. Its weight must
 * therefore follow its entries: it is set just high enough for the connections that are due to it. That continues after
 * the slow start, until the realserver has as many entries as the others. Does no I/O.
 */
import { memoize } from '../../model/memoize.ts';
import type { DesiredService } from '../../model/table/desired-table.ts';
import {
  type DestinationEntry,
  destinationKey,
  type IpvsDestination,
  type ServiceEntry,
  serviceKey,
} from '../../model/table/ipvs.ts';

/** The load of an established connection, where another entry counts 1 (ip_vs_dest_conn_overhead). */
const ACTIVE_LOAD = 256;
/** With fewer entries on the other realservers, catching up does no harm. */
const MIN_ENTRIES = 20;
/** The longest default lifetime of such an entry, which is that of UDP. */
const MAX_CATCH_UP_MS = 300_000;
/** The part of its credit that a realserver gets in one step. The kernel's statistics are up to 2 s old, so more would overshoot. */
const GAIN = 1 / 4;
/** The part of a realserver's entries that outlasts two steps of 0.5 s, with a lifetime of 2 minutes. */
const LASTING = 1 - 1 / 120;

interface Pace {
  /** The connections that were due to the realserver, minus those that it got. */
  credit: number;
  /** The kernel's counts of connections at the last step. */
  counts: { readonly own: number; readonly all: number };
  untilMs: number;
}

/** A destination that has a weight. `wanted` has the weight that rises with the time. */
interface Member {
  readonly key: string;
  readonly wanted: IpvsDestination;
  readonly found: DestinationEntry;
  /** undefined for a weight that an operator has set. */
  readonly fullWeight: number | undefined;
}

const isRising = ({ destinations, fullWeights }: DesiredService): boolean =>
  fullWeights !== undefined &&
  destinations.some((own) => own.weight > 0 && own.weight < (fullWeights.get(destinationKey(own)) ?? 0));
const listRising = memoize((desired: readonly DesiredService[]) => new Set(desired.filter(isRising)));

export class RampPacer {
  /** By service and destination. */
  #paces = new Map<string, Map<string, Pace>>();

  /** Returns the table to install. */
  pace(desired: readonly DesiredService[], kernel: readonly ServiceEntry[], nowMs: number): readonly DesiredService[] {
    const [before, rising] = [this.#paces, listRising(desired)];
    if (before.size + rising.size === 0) return desired;
    const entries = new Map(kernel.map((entry) => [serviceKey(entry.service.id), entry]));
    this.#paces = new Map();
    return desired.map((service) => {
      const key = serviceKey(service.service.id);
      const [entry, paces] = [entries.get(key), before.get(key) ?? new Map<string, Pace>()];
      if (entry === undefined || (paces.size === 0 && !rising.has(service))) return service;
      const members = listMembers(service, entry);
      startPaces(members, entry.stats.connections, paces, nowMs);
      const weights = paceService(members, entry.stats.connections, paces);
      if (paces.size > 0) this.#paces.set(key, paces);
      const destinations = service.destinations.map((own) => {
        const weight = weights.get(own);
        return weight === undefined ? own : { ...own, weight };
      });
      return { ...service, destinations };
    });
  }
}

const NO_ENTRIES = {
  active: 0,
  inactive: 0,
  persistent: 0,
  stats: { connections: 0, inPackets: 0, outPackets: 0, inBytes: 0, outBytes: 0 },
};

function listMembers({ destinations, fullWeights }: DesiredService, entry: ServiceEntry): Member[] {
  const found = new Map(entry.destinations.map((own) => [destinationKey(own.destination), own]));
  return destinations.flatMap((wanted) => {
    const key = destinationKey(wanted);
    const own = found.get(key) ?? { ...NO_ENTRIES, destination: wanted };
    return wanted.weight === 0 ? [] : { key, wanted, found: own, fullWeight: fullWeights?.get(key) };
  });
}

/** @param all - the connections that the service has had */
function startPaces(members: readonly Member[], all: number, paces: Map<string, Pace>, nowMs: number): void {
  for (const [key, { untilMs }] of paces) if (nowMs >= untilMs) paces.delete(key);
  for (const { key, wanted, found, fullWeight } of members) {
    const counts = { own: found.stats.connections, all };
    if (fullWeight === undefined) paces.delete(key);
    else if (wanted.weight < fullWeight)
      paces.set(key, { credit: 0, counts, ...paces.get(key), untilMs: nowMs + MAX_CATCH_UP_MS });
  }
}

function sum(members: readonly Member[], read: (member: Member) => number): number {
  return members.reduce((total, member) => total + read(member), 0);
}

/** Updates `paces`, and returns the weights that replace the wanted ones. */
function paceService(members: readonly Member[], all: number, paces: Map<string, Pace>): Map<IpvsDestination, number> {
  const references = chooseReferences(members, paces);
  const perWeight = (read: (member: Member) => number): number =>
    sum(references, read) / sum(references, ({ wanted }) => wanted.weight);
  const [active, inactive] = [
    perWeight(({ found }) => ACTIVE_LOAD * found.active),
    perWeight(({ found }) => found.inactive),
  ];
  const totalWeight = sum(members, ({ wanted }) => wanted.weight);
  const weights = new Map<IpvsDestination, number>();
  for (const member of members) {
    const { key, wanted, found, fullWeight = 0 } = member;
    const pace = paces.get(key);
    if (pace === undefined) continue;
    const counts = { own: found.stats.connections, all };
    // The counts start again if an operator zeroes them.
    const [got, arrived] = [Math.max(0, counts.own - pace.counts.own), Math.max(0, all - pace.counts.all)];
    const isPaced = !references.includes(member) && inactive * fullWeight >= MIN_ENTRIES;
    Object.assign(pace, { counts, credit: isPaced ? pace.credit + (arrived * wanted.weight) / totalWeight - got : 0 });
    const load = active * wanted.weight + LASTING * found.inactive + GAIN * pace.credit;
    const weight = isPaced ? Math.min(fullWeight, Math.max(1, Math.floor(load / (active + inactive)))) : wanted.weight;
    if (weight === fullWeight && wanted.weight === fullWeight) paces.delete(key);
    else weights.set(wanted, weight);
  }
  return weights;
}

/** Returns the members whose load is the measure for the others. If all are new, the one that is furthest is that. */
function chooseReferences(members: readonly Member[], paces: ReadonlyMap<string, Pace>): readonly Member[] {
  const settled = members.filter(({ key }) => !paces.has(key));
  const getProgress = ({ found, fullWeight = 1 }: Member): number => found.inactive / fullWeight;
  return settled.length > 0
    ? settled
    : members.toSorted((one, other) => getProgress(other) - getProgress(one)).slice(0, 1);
}

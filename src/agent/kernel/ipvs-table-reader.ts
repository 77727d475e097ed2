/**
 * Reads the whole table again and again. The kernel has no dump of all destinations, and asking for those of a thousand services
 * costs thousands of system calls; so only those are asked for that may say something else than before: the dump of services,
 * which has their counters, or the kernel's listing of the table has changed. What neither tells (thresholds and tunnels that
 * another program has edited, connections that only persistence remembers) is found some readings later, when each has its turn.
 * What has not changed stays the same object, a service as well as the table: whoever gets it need not compare it again.
 */
import { setImmediate as turn } from 'node:timers/promises';
import { type DestinationEntry, familyOfService, type ServiceEntry, type ServiceId, serviceKey } from '../wire/ipvs.ts';
import { decodeDestination, decodeService } from '../wire/ipvs-codec.ts';
import { type Listing, listedName } from './ipvs-proc-listing.ts';
import { type Dump, messagesOf } from './netlink-socket.ts';

/** Readings until every service was asked for, changed or not; of many services more, of which each reading asks for so many. */
const ROUND = { readings: 8, services: 50 } as const;
/**
 * Readings for which a service that has changed is asked for again: the kernel adds up counters every two seconds, those of
 * destinations apart from those of their service.
 */
const RESTLESS = 6;
/** Dumps of destinations between two turns of the loop. */
const DUMPS_A_TURN = 50;

/** What the kernel is asked. Of dumps `before` is what was answered the last time, and is returned itself when it is the same. */
export interface TableSource {
  readonly services: (before: Dump | undefined) => Dump;
  readonly destinations: (id: ServiceId, before: Dump | undefined) => Dump;
  /** The same object while it says the same. */
  readonly listing: () => Listing;
}

/** A service in the dump of services. */
interface Head {
  readonly key: string;
  readonly listedName: string;
  readonly entry: Omit<ServiceEntry, 'destinations'>;
}

interface Heads {
  readonly dump: Dump | undefined;
  /** In the order of the dump, and what each was made of. */
  readonly all: readonly Head[];
  readonly payloads: readonly Uint8Array[];
}

interface Known {
  readonly head: Head;
  /** What the kernel's listing said of it; undefined: nothing. */
  readonly listed: string | undefined;
  readonly dump: Dump;
  readonly entry: ServiceEntry;
  /** Readings for which it is still asked for. */
  readonly restless: number;
}

export class TableReader {
  readonly #source: TableSource;
  readonly #known = new Map<string, Known>();
  #heads: Heads = { dump: undefined, all: [], payloads: [] };
  #entries: readonly ServiceEntry[] = [];
  #readings = 0;

  constructor(source: TableSource) {
    this.#source = source;
  }

  /** Whoever changes a service forgets it. */
  forget(id: ServiceId): void {
    this.#known.delete(serviceKey(id));
  }

  async read(): Promise<readonly ServiceEntry[]> {
    this.#heads = headsIn(this.#source.services(this.#heads.dump), this.#heads);
    const { all } = this.#heads;
    const listing = this.#source.listing();
    const round = Math.max(ROUND.readings, Math.ceil(all.length / ROUND.services));
    this.#readings += 1;
    const entries: ServiceEntry[] = [];
    let asked = 0;
    for (const [index, head] of all.entries()) {
      const before = this.#known.get(head.key);
      const listed = listing.get(head.listedName);
      const restless = restlessness(head, listed, before);
      if (before !== undefined && restless === 0 && (index + this.#readings) % round !== 0) {
        entries.push(before.entry);
        continue;
      }
      if (asked > 0 && asked % DUMPS_A_TURN === 0) await turn();
      asked += 1;
      const known = { ...this.#ask(head, before), head, listed, restless };
      this.#known.set(head.key, known);
      entries.push(known.entry);
    }
    this.#forgetMissing(all);
    const isSame = entries.length === this.#entries.length && entries.every((one, at) => one === this.#entries[at]);
    if (!isSame) this.#entries = entries;
    return this.#entries;
  }

  #ask(head: Head, before: Known | undefined): Pick<Known, 'dump' | 'entry'> {
    const { id } = head.entry.service;
    const dump = this.#source.destinations(id, before?.dump);
    if (before === undefined || dump !== before.dump)
      return { dump, entry: { ...head.entry, destinations: destinationsIn(dump, id) } };
    const { entry } = before;
    return { dump, entry: head === before.head ? entry : { ...head.entry, destinations: entry.destinations } };
  }

  #forgetMissing(heads: readonly Head[]): void {
    if (this.#known.size === heads.length) return;
    const present = new Set(heads.map(({ key }) => key));
    for (const key of this.#known.keys()) if (!present.has(key)) this.#known.delete(key);
  }
}

/** Only what has changed is decoded. */
function headsIn(dump: Dump, before: Heads): Heads {
  if (dump === before.dump) return before;
  const payloads = messagesOf(dump).map(({ payload }) => payload);
  // Where services have come or gone, the others have moved.
  const places =
    payloads.length === before.all.length ? undefined : new Map(before.all.map(({ key }, place) => [key, place]));
  const sameAt = (place: number | undefined, payload: Uint8Array): Head | undefined => {
    const known = place === undefined ? undefined : before.payloads[place];
    return known !== undefined && Buffer.compare(known, payload) === 0 ? before.all[place ?? 0] : undefined;
  };
  const all = payloads.map((payload, index) => {
    const here = sameAt(index, payload);
    if (here !== undefined) return here;
    const head = headOf(payload);
    return sameAt(places?.get(head.key), payload) ?? head;
  });
  return { dump, all, payloads };
}

function headOf(payload: Uint8Array): Head {
  const entry = decodeService(payload);
  const { id } = entry.service;
  return { key: serviceKey(id), listedName: listedName(id), entry };
}

/** Of what of a service is seen without asking for its destinations. */
function restlessness(head: Head, listed: string | undefined, before: Known | undefined): number {
  if (before === undefined) return 0;
  const isSame = listed !== undefined && listed === before.listed && head === before.head;
  return isSame ? Math.max(0, before.restless - 1) : RESTLESS;
}

export function destinationsIn(dump: Dump, id: ServiceId): readonly DestinationEntry[] {
  const family = familyOfService(id);
  return messagesOf(dump).map(({ payload }) => decodeDestination(payload, family));
}

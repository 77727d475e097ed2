/**
 * Reads the whole table again and again. The kernel has no dump of all destinations, and asking for those of a thousand services
 * costs thousands of system calls; so only those are asked for that may say something else than before: the dump of services,
 * which has their counters, or the kernel's listing of the table has changed. What neither tells (thresholds and tunnels that
 * another program has edited, connections that only persistence remembers) is found some readings later, when each has its turn.
 * What has not changed stays the same object, a service as well as the table: whoever gets it need not compare it again.
 */
import { setImmediate as turn } from 'node:timers/promises';
import {
  type DestinationEntry,
  getServiceFamily,
  type ServiceEntry,
  type ServiceId,
  serviceKey,
} from '../wire/ipvs.ts';
import { decodeDestination, decodeService } from '../wire/ipvs-codec.ts';
import { formatListedName, type Listing } from './ipvs-proc-listing.ts';
import { type Dump, decodeDump } from './netlink-socket.ts';

/** Readings until every service was asked for, changed or not; of many services more, of which each reading asks for so many. */
const FULL_REFRESH = { readings: 8, services: 50 } as const;
/**
 * Readings for which a service that has changed is asked for again: the kernel adds up counters every two seconds, those of
 * destinations apart from those of their service.
 */
const REREADS_AFTER_CHANGE = 6;
/** Dumps of destinations between two turns of the loop. */
const DUMPS_PER_TICK = 50;

/** What the kernel is asked. Of dumps `before` is what was answered the last time, and is returned itself when it is the same. */
export interface TableSource {
  readonly services: (before: Dump | undefined) => Dump;
  readonly destinations: (id: ServiceId, before: Dump | undefined) => Dump;
  /** The same object while it says the same. */
  readonly listing: () => Listing;
}

/** A service in the dump of services. */
interface ServiceHeader {
  readonly key: string;
  readonly listedName: string;
  readonly entry: Omit<ServiceEntry, 'destinations'>;
}

interface ServiceHeaders {
  readonly dump: Dump | undefined;
  /** In the order of the dump, and what each was made of. */
  readonly all: readonly ServiceHeader[];
  readonly payloads: readonly Uint8Array[];
}

interface CachedService {
  readonly head: ServiceHeader;
  /** What the kernel's listing said of it; undefined: nothing. */
  readonly listed: string | undefined;
  readonly dump: Dump;
  readonly entry: ServiceEntry;
  /** Readings for which it is still asked for. */
  readonly rereadsLeft: number;
}

export class TableReader {
  readonly #source: TableSource;
  readonly #cache = new Map<string, CachedService>();
  #headers: ServiceHeaders = { dump: undefined, all: [], payloads: [] };
  #entries: readonly ServiceEntry[] = [];
  #readings = 0;

  constructor(source: TableSource) {
    this.#source = source;
  }

  /** Whoever changes a service forgets it. */
  invalidate(id: ServiceId): void {
    this.#cache.delete(serviceKey(id));
  }

  async read(): Promise<readonly ServiceEntry[]> {
    this.#headers = decodeHeaders(this.#source.services(this.#headers.dump), this.#headers);
    const { all } = this.#headers;
    const listing = this.#source.listing();
    const round = Math.max(FULL_REFRESH.readings, Math.ceil(all.length / FULL_REFRESH.services));
    this.#readings += 1;
    const entries: ServiceEntry[] = [];
    let dumpCount = 0;
    for (const [index, head] of all.entries()) {
      const before = this.#cache.get(head.key);
      const listed = listing.get(head.listedName);
      const rereadsLeft = countRereadsLeft(head, listed, before);
      if (before !== undefined && rereadsLeft === 0 && (index + this.#readings) % round !== 0) {
        entries.push(before.entry);
        continue;
      }
      if (dumpCount > 0 && dumpCount % DUMPS_PER_TICK === 0) await turn();
      dumpCount += 1;
      const known = { ...this.#readDestinations(head, before), head, listed, rereadsLeft };
      this.#cache.set(head.key, known);
      entries.push(known.entry);
    }
    this.#evictMissing(all);
    const isSame = entries.length === this.#entries.length && entries.every((entry, at) => entry === this.#entries[at]);
    if (!isSame) this.#entries = entries;
    return this.#entries;
  }

  #readDestinations(head: ServiceHeader, before: CachedService | undefined): Pick<CachedService, 'dump' | 'entry'> {
    const { id } = head.entry.service;
    const dump = this.#source.destinations(id, before?.dump);
    if (before === undefined || dump !== before.dump)
      return { dump, entry: { ...head.entry, destinations: decodeDestinations(dump, id) } };
    const { entry } = before;
    return { dump, entry: head === before.head ? entry : { ...head.entry, destinations: entry.destinations } };
  }

  #evictMissing(headers: readonly ServiceHeader[]): void {
    if (this.#cache.size === headers.length) return;
    const present = new Set(headers.map(({ key }) => key));
    for (const key of this.#cache.keys()) if (!present.has(key)) this.#cache.delete(key);
  }
}

/** Only what has changed is decoded. */
function decodeHeaders(dump: Dump, before: ServiceHeaders): ServiceHeaders {
  if (dump === before.dump) return before;
  const payloads = decodeDump(dump).map(({ payload }) => payload);
  // Where services have come or gone, the others have moved.
  const positions =
    payloads.length === before.all.length ? undefined : new Map(before.all.map(({ key }, position) => [key, position]));
  const findUnchanged = (position: number | undefined, payload: Uint8Array): ServiceHeader | undefined => {
    const known = position === undefined ? undefined : before.payloads[position];
    return known !== undefined && Buffer.compare(known, payload) === 0 ? before.all[position ?? 0] : undefined;
  };
  const all = payloads.map((payload, index) => {
    const unchanged = findUnchanged(index, payload);
    if (unchanged !== undefined) return unchanged;
    const head = decodeHeader(payload);
    return findUnchanged(positions?.get(head.key), payload) ?? head;
  });
  return { dump, all, payloads };
}

function decodeHeader(payload: Uint8Array): ServiceHeader {
  const entry = decodeService(payload);
  const { id } = entry.service;
  return { key: serviceKey(id), listedName: formatListedName(id), entry };
}

/** Of what of a service is seen without asking for its destinations. */
function countRereadsLeft(head: ServiceHeader, listed: string | undefined, before: CachedService | undefined): number {
  if (before === undefined) return 0;
  const isSame = listed !== undefined && listed === before.listed && head === before.head;
  return isSame ? Math.max(0, before.rereadsLeft - 1) : REREADS_AFTER_CHANGE;
}

export function decodeDestinations(dump: Dump, id: ServiceId): readonly DestinationEntry[] {
  const family = getServiceFamily(id);
  return decodeDump(dump).map(({ payload }) => decodeDestination(payload, family));
}

/**
 * Reads the whole IPVS table repeatedly, with a cache.
 *
 * The kernel cannot dump all destinations at once, and querying them for a thousand services takes thousands of system
 * calls. A service's destinations are therefore read only if its entry has changed in the service dump (which includes
 * counters) or in /proc/net/ip_vs. These two sources do not show persistence templates, or changes that another program
 * makes to thresholds and tunnels. To detect those, each read also refreshes a few services in turn.
 *
 * For an unchanged service or an unchanged table, the same object is returned again, so callers can skip comparing
 * them.
 */
import { setImmediate as yieldToEventLoop } from 'node:timers/promises';
import {
  type DestinationEntry,
  getServiceFamily,
  type ServiceEntry,
  type ServiceId,
  serviceKey,
} from '../../model/table/ipvs.ts';
import { decodeDestination, decodeService } from '../wire/ipvs-codec.ts';
import { formatListedName, type Listing } from './ipvs-proc-listing.ts';
import { type Dump, decodeDump } from './netlink-socket.ts';

/**
 * Limits for refreshing cached IPVS services that appear unchanged. Each read of the table queries a few of them in
 * rotation, aiming to cover all within `readings` reads. One read queries at most `services` of them, so a large table
 * takes longer.
 */
const FULL_REFRESH = { readings: 8, services: 50 } as const;
/**
 * After a service has changed, this many further reads of the table bypass the cache for its realservers. The kernel
 * updates its counters only every two seconds, so a realserver's counters can change later than the service's.
 */
const REREADS_AFTER_CHANGE = 6;
/** How many services have their destinations queried before the reader yields to the event loop. */
const DUMPS_PER_TICK = 50;

/**
 * The functions that query the kernel's IPVS table. Each dump function takes its previous result as `before`, and
 * returns that same object if nothing has changed.
 */
export interface TableSource {
  readonly services: (before: Dump | undefined) => Dump;
  readonly destinations: (id: ServiceId, before: Dump | undefined) => Dump;
  /**
   * Returns the parsed content of /proc/net/ip_vs. The result is the same object as long as the content is unchanged.
   */
  readonly listing: () => Listing;
}

/** One entry of the service dump: a service without its destinations. */
interface ServiceHeader {
  readonly key: string;
  readonly listedName: string;
  readonly entry: Omit<ServiceEntry, 'destinations'>;
}

interface ServiceHeaders {
  readonly dump: Dump | undefined;
  /** The decoded services, in the order of the kernel's dump. `payloads` contains the raw bytes of each service. */
  readonly all: readonly ServiceHeader[];
  readonly payloads: readonly Uint8Array[];
}

interface CachedService {
  readonly head: ServiceHeader;
  /** The service's text in /proc/net/ip_vs, or undefined if it is not listed. */
  listed: string | undefined;
  readonly dump: Dump;
  readonly entry: ServiceEntry;
  /** How many more reads of the table will fetch this service's realservers from the kernel instead of the cache. */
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

  /** Drops a service from the cache. Call this after changing the service. */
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
        // The text is a slice of the whole listing, so the equal older one would keep its listing in memory.
        before.listed = listed;
        entries.push(before.entry);
        continue;
      }
      if (dumpCount > 0 && dumpCount % DUMPS_PER_TICK === 0) await yieldToEventLoop();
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

/**
 * Decodes a dump of the IPVS services. For every service whose bytes are unchanged, the previously decoded object is
 * reused.
 */
function decodeHeaders(dump: Dump, before: ServiceHeaders): ServiceHeaders {
  if (dump === before.dump) return before;
  const payloads = decodeDump(dump).map(({ payload }) => payload);
  // If services were added or deleted, the remaining services have new positions in the dump, so find their old
  // positions by key.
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

/**
 * Returns how many more reads must query the destinations of a service. The count restarts if the service has changed
 * in the service dump or in /proc/net/ip_vs. Otherwise the count decreases by one.
 */
function countRereadsLeft(head: ServiceHeader, listed: string | undefined, before: CachedService | undefined): number {
  if (before === undefined) return 0;
  const isSame = listed !== undefined && listed === before.listed && head === before.head;
  return isSame ? Math.max(0, before.rereadsLeft - 1) : REREADS_AFTER_CHANGE;
}

export function decodeDestinations(dump: Dump, id: ServiceId): readonly DestinationEntry[] {
  const family = getServiceFamily(id);
  return decodeDump(dump).map(({ payload }) => decodeDestination(payload, family));
}

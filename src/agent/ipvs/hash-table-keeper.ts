/**
 * Keeps the tables of the hashing schedulers independent of a director's history (see table/hash-table-plan.ts). All
 * of them keep their order, and the mh tables of announced VIPs also their weights. The kernel does not show the hash
 * weight of a destination that has weight 0, so these are recorded in a file that lasts until the next boot.
 */

import { createHash } from 'node:crypto';
import { dictionary, weightSchema } from '../../model/config/field-schemas.ts';
import type { DesiredService } from '../../model/table/desired-table.ts';
import {
  compareDestinations,
  destinationKey,
  type HashWeights,
  type IpvsChange,
  type ServiceEntry,
  serviceKey,
} from '../../model/table/ipvs.ts';
import type { Ipvs } from '../kernel/ipvs.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { StateFile } from '../runtime/state-file.ts';
import { describeHashTable, planHashRepairs, planOrderRepair } from '../table/hash-table-plan.ts';

export interface HashTableKeeperOptions extends Runtime {
  readonly ipvs: Ipvs;
  readonly path: string;
  /** Runs `work` so that the kernel keeps the connections of a deleted destination. */
  readonly keepingConnections: <T>(work: () => Promise<T>) => Promise<T>;
}

/** Hash weights by service key and destination key. */
type SavedWeights = Readonly<Record<string, Readonly<Record<string, number>>>>;

interface HashedService {
  readonly name: string;
  readonly entry: ServiceEntry;
  readonly wanted: HashWeights;
}

const NO_WEIGHTS: HashWeights = new Map();

export class HashTableKeeper {
  readonly #options: HashTableKeeperOptions;
  readonly #file: StateFile<SavedWeights>;
  /** The hash weights of the destinations that have weight 0, by service key. */
  #known: Map<string, Map<string, number>>;
  #savedText: string;

  constructor(options: HashTableKeeperOptions) {
    this.#options = options;
    this.#file = new StateFile<SavedWeights>(options, {
      path: options.path,
      name: 'hash weights',
      schema: dictionary(dictionary(weightSchema)),
      entryDepth: 1,
      consequence: 'the agent sets the hash weights again',
    });
    const saved = this.#file.read() ?? {};
    this.#savedText = JSON.stringify(saved);
    this.#known = new Map(Object.entries(saved).map(([key, own]) => [key, new Map(Object.entries(own))]));
  }

  /**
   * Records what changes to the table will do to the hash weights.
   * @param entries - the table before the changes
   */
  recordChanges(
    desired: readonly DesiredService[],
    entries: readonly ServiceEntry[],
    changes: readonly IpvsChange[],
  ): void {
    const hashed = new Set(desired.flatMap(({ service, hashWeights }) => (hashWeights ? serviceKey(service.id) : [])));
    if (hashed.size === 0) return;
    const byKey = new Map(entries.map((entry) => [serviceKey(entry.service.id), entry]));
    for (const change of changes) {
      if (change.op !== 'new-destination' && change.op !== 'set-destination') continue;
      const [service, key] = [serviceKey(change.id), destinationKey(change.destination)];
      if (!hashed.has(service) || change.destination.weight > 0) continue;
      const before = byKey.get(service)?.destinations.find(({ destination }) => destinationKey(destination) === key);
      if (before?.destination.weight !== 0) this.#record(service, key, before?.destination.weight ?? 0);
    }
  }

  /** @returns the kernel's errors, or null if nothing had to change */
  async repair(desired: readonly DesiredService[], entries: readonly ServiceEntry[]): Promise<string[] | null> {
    const hashed = listHashedServices(desired, entries).filter(({ entry }) => !isPlain(entry));
    this.#known = new Map(hashed.map(({ entry }) => [serviceKey(entry.service.id), this.#selectKnown(entry)]));
    const repairs = hashed.flatMap(({ entry, wanted }) => {
      const service = serviceKey(entry.service.id);
      return planHashRepairs(entry, wanted, this.#known.get(service) ?? NO_WEIGHTS).map((one) => ({ ...one, service }));
    });
    const reordered = listOrderRepairs(desired, entries);
    const errors: string[] = [];
    const applyAll = async (): Promise<void> => {
      if (reordered.length > 0)
        errors.push(...(await this.#options.ipvs.apply(reordered)).flatMap((error) => error?.message ?? []));
      for (const { service, key, changes, hashWeight } of repairs) {
        const failures = (await this.#options.ipvs.apply(changes)).flatMap((error) => error?.message ?? []);
        errors.push(...failures);
        if (failures.length === 0) this.#record(service, key, hashWeight);
      }
    };
    const hasWork = repairs.length + reordered.length > 0;
    if (hasWork) await this.#options.keepingConnections(applyAll);
    this.#logOrder([...reordered, ...repairs.flatMap(({ changes }) => changes)]);
    this.#save();
    return hasWork ? errors : null;
  }

  /** Returns a function that gives a hash of the mh tables of the named services. */
  createDigester(
    desired: readonly DesiredService[],
    entries: readonly ServiceEntry[],
  ): (names: readonly string[]) => string {
    const byName = Map.groupBy(listHashedServices(desired, entries), ({ name }) => name);
    const describe = ({ entry }: HashedService): string => {
      const key = serviceKey(entry.service.id);
      return `${key} ${describeHashTable(entry, this.#known.get(key) ?? NO_WEIGHTS)}`;
    };
    return (names) => {
      const tables = names.flatMap((name) => byName.get(name) ?? []).map(describe);
      return createHash('sha256').update(tables.toSorted().join('\n')).digest('hex').slice(0, 8);
    };
  }

  #logOrder(changes: readonly IpvsChange[]): void {
    const moved = changes.flatMap((change) => (change.op === 'delete-destination' ? serviceKey(change.id) : []));
    const [first, ...others] = new Set(moved);
    if (first === undefined) return;
    const message = `IPVS: added ${moved.length} destinations of ${first}${others.length > 0 ? ` and ${others.length} more services` : ''} again, so that all directors have the same hash table`;
    this.#options.journal.log('info', 'ipvs.table_updated', message, { changes: moved.length });
  }

  #selectKnown({ service, destinations }: ServiceEntry): Map<string, number> {
    const unused = destinations.filter(({ destination }) => destination.weight === 0);
    const keys = new Set(unused.map(({ destination }) => destinationKey(destination)));
    return new Map([...(this.#known.get(serviceKey(service.id)) ?? [])].filter(([key]) => keys.has(key)));
  }

  #record(service: string, key: string, hashWeight: number): void {
    this.#known.getOrInsert(service, new Map()).set(key, hashWeight);
  }

  #save(): void {
    const saved = Object.fromEntries([...this.#known].map(([key, own]) => [key, Object.fromEntries(own)]));
    const text = JSON.stringify(saved);
    if (text !== this.#savedText) this.#file.write(saved);
    this.#savedText = text;
  }
}

/** The order that each list of destinations is known to have. An unchanged service keeps its list. */
const knownOrders = new WeakMap<ServiceEntry['destinations'], readonly string[]>();

function listOrderRepairs(desired: readonly DesiredService[], entries: readonly ServiceEntry[]): IpvsChange[] {
  const orders = new Map(
    desired.flatMap(({ service, hashOrder }) => (hashOrder ? [[serviceKey(service.id), hashOrder]] : [])),
  );
  return (orders.size === 0 ? [] : entries).flatMap((entry) => {
    const order = orders.get(serviceKey(entry.service.id));
    if (order === undefined || knownOrders.get(entry.destinations) === order) return [];
    const changes = planOrderRepair(entry, order);
    if (changes.length === 0) knownOrders.set(entry.destinations, order);
    return changes;
  });
}

function listHashedServices(desired: readonly DesiredService[], entries: readonly ServiceEntry[]): HashedService[] {
  const hashed = desired.filter(({ hashWeights }) => hashWeights !== undefined);
  const byKey = new Map(hashed.length === 0 ? [] : entries.map((entry) => [serviceKey(entry.service.id), entry]));
  return hashed.flatMap(({ name, service, hashWeights = NO_WEIGHTS }) => {
    const entry = byKey.get(serviceKey(service.id));
    return entry === undefined ? [] : [{ name, entry, wanted: hashWeights }];
  });
}

/** An unchanged service keeps its list of destinations, so most services need no new test. */
const isPlainList = new WeakMap<ServiceEntry['destinations'], boolean>();

/** Whether the destinations are in the canonical order and none has weight 0. */
function isPlain({ destinations }: ServiceEntry): boolean {
  const result =
    isPlainList.get(destinations) ??
    destinations.every(({ destination }, index) => {
      const older = destinations[index + 1]?.destination;
      return destination.weight > 0 && (older === undefined || compareDestinations(older, destination) < 0);
    });
  isPlainList.set(destinations, result);
  return result;
}

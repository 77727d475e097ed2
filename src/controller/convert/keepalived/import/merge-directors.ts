/** Merges the keepalived.conf files of several directors into one cluster, and reports where they conflict. */
import type { Address } from '../../../../model/address.ts';
import { areDraftsEqual, type Draft, type Entry, entry, map, value } from '../../editable-yaml-tree.ts';
import { formatOrigin, type ImportNotes } from './import-notes.ts';
import type { KeepalivedConfig } from './keepalived-config.ts';
import type { KeepalivedInstance } from './vrrp-instance-block.ts';

export interface ImportedDirector {
  readonly name: string;
  readonly keepalived: KeepalivedConfig;
}

/** A virtual router, with each director's `vrrp_instance` for it. */
export interface VirtualRouter {
  readonly name: string;
  readonly sides: readonly { readonly director: string; readonly instance: KeepalivedInstance }[];
}

/**
 * Groups the `vrrp_instance` blocks of all files into virtual routers, by VRID and address family. If one file has two
 * instances with the same VRID and family, the interface must match too.
 */
export function mergeVirtualRouters(directors: readonly ImportedDirector[]): VirtualRouter[] {
  const sides = directors.flatMap(({ name, keepalived }) =>
    keepalived.instances.map((instance) => ({ director: name, instance })),
  );
  const routers: VirtualRouter[] = [];
  const taken = new Set<string>();
  for (const side of sides) {
    const { instance, director } = side;
    const known = routers.find(
      (router) =>
        router.sides[0]?.instance.vrid === instance.vrid &&
        router.sides[0].instance.family === instance.family &&
        !router.sides.some((other) => other.director === director) &&
        isSameSegment(router.sides[0].instance, instance, directors),
    );
    if (known === undefined) routers.push({ name: claimUniqueName(instance.name, 'router', taken), sides: [side] });
    else (known.sides as (typeof side)[]).push(side);
  }
  return routers;
}

/**
 * Whether two `vrrp_instance` blocks with the same VRID are on the same network. Interface names may differ between
 * directors, so they are normally ignored. They are compared only if one director uses this VRID more than once.
 */
function isSameSegment(
  instance: KeepalivedInstance,
  other: KeepalivedInstance,
  directors: readonly ImportedDirector[],
): boolean {
  const hasDuplicateVrid = directors.some(
    ({ keepalived }) =>
      keepalived.instances.filter(({ vrid, family }) => vrid === instance.vrid && family === instance.family).length >
      1,
  );
  return !hasDuplicateVrid || instance.interface === other.interface;
}

/**
 * Fills in the source addresses that a pair's files leave out. With two directors that each have one unicast peer, that
 * peer is the other director.
 */
export function inferSourceAddresses(directors: readonly ImportedDirector[]): ImportedDirector[] {
  const sources = new Map<KeepalivedInstance, Address>();
  for (const { sides } of mergeVirtualRouters(directors)) {
    if (sides.length !== 2 || sides.some(({ instance }) => instance.peers.length !== 1)) continue;
    for (const [index, { instance }] of sides.entries()) {
      const peer = sides[1 - index]?.instance.peers[0];
      if (peer !== undefined && peer !== instance.peers[0]) sources.set(instance, peer);
    }
  }
  const addSource = (instance: KeepalivedInstance): KeepalivedInstance => ({
    ...instance,
    source: instance.source ?? sources.get(instance) ?? null,
  });
  return directors.map(({ name, keepalived }) => ({
    name,
    keepalived: { ...keepalived, instances: keepalived.instances.map(addSource) },
  }));
}

/** Returns an unused name made of letters, digits, `_` and `-`, and adds it to `taken`. */
export function claimUniqueName(preferredName: string, fallback: string, taken: Set<string>): string {
  const clean =
    preferredName
      .replaceAll(/[^A-Za-z0-9_-]/g, '-')
      .replace(/^[^A-Za-z0-9]+/, '')
      .slice(0, 56) || fallback;
  for (let count = 1; ; count++) {
    const name = count === 1 ? clean : `${clean}-${count}`;
    if (taken.has(name)) continue;
    taken.add(name);
    return name;
  }
}

export function findHighestPrioritySide({ sides }: VirtualRouter): VirtualRouter['sides'][number] | undefined {
  return [...sides].sort((a, b) => b.instance.priority - a.instance.priority)[0];
}

/**
 * Merges the topology entries from several files by key. `sides` has one list of entries per file. The first list is
 * used, and each difference from the other lists is reported.
 */
export function mergeEntries(sides: readonly (readonly Entry[])[], what: string, notes: ImportNotes): Entry[] {
  const [first = [], ...others] = sides;
  for (const other of others) {
    for (const mine of first) {
      const theirs = other.find(({ key }) => key === mine.key);
      if (theirs !== undefined && areDraftsEqual(mine.draft, theirs.draft)) continue;
      reportDifference(mine, theirs, what, notes);
    }
    for (const theirs of other.filter(({ key }) => !first.some((mine) => mine.key === key)))
      reportDifference(theirs, undefined, what, notes);
  }
  return [...first];
}

function reportDifference(current: Entry, other: Entry | undefined, what: string, notes: ImportNotes): void {
  if (current.at === null) return;
  const where = other?.at ? `differs from ${formatOrigin(other.at)}` : 'missing from the other file';
  // Only the director with the highest priority preempts, so a different `preempt` setting normally has no effect.
  notes.add(
    current.key === 'preempt' ? 'decide' : 'lost',
    current.at,
    `${current.key} of ${what}`,
    `${where}; the topology uses one value for both directors`,
  );
}

/** Maps the address of each realserver to its name. */
export type RealserverNames = ReadonlyMap<Address, string>;

/**
 * Assigns a name to each realserver. Names that the user gave are used first. The other realservers are named rs1, rs2
 * … in order of appearance.
 */
export function assignRealserverNames(
  directors: readonly ImportedDirector[],
  given: RealserverNames,
): Map<Address, string> {
  const names = new Map<Address, string>();
  const taken = new Set([...given.values(), ...directors.map(({ name }) => name)]);
  const all = directors.flatMap(({ keepalived }) => keepalived.services.flatMap(({ destinations }) => destinations));
  let count = 0;
  for (const { address } of all) {
    if (names.has(address)) continue;
    const name = given.get(address);
    if (name !== undefined) names.set(address, name);
    else {
      while (taken.has(`rs${++count}`));
      names.set(address, `rs${count}`);
    }
  }
  return names;
}

/** Merges the services of all keepalived.conf files. Services with the same VIPs and ports become one. */
export function mergeServices(
  directors: readonly ImportedDirector[],
  names: RealserverNames,
  notes: ImportNotes,
): Entry[] {
  const found = new Map<string, KeepalivedConfig['services'][number][]>();
  for (const { keepalived } of directors) {
    for (const service of keepalived.services) {
      const key = service.mark === null ? service.listen.join() : `mark ${service.mark}`;
      found.set(key, [...(found.get(key) ?? []), service]);
    }
  }
  const taken = new Set<string>();
  return [...found.values()].flatMap((copies) => {
    const [first] = copies;
    if (first === undefined) return [];
    const name = claimUniqueName(first.name, 'service', taken);
    if (directors.length > 1 && copies.length === 1)
      notes.add(
        'lost',
        first.at,
        `virtual_server (${name})`,
        'only one director has this service; the topology applies it to all directors',
      );
    const entriesPerFile = copies.map((service) => [
      ...service.parts,
      entry('realservers', buildRealserverList(service, names), service.at),
    ]);
    const parts = mergeEntries(entriesPerFile, name, notes);
    const order = ['mode', 'tunnel', 'scheduler', 'one_packet', 'persistence', 'realservers'];
    const rank = ({ key }: Entry): number => (order.indexOf(key) + order.length + 1) % (order.length + 1);
    const mark = first.mark === null ? null : entry('fwmark', first.mark, first.at);
    return [entry(name, map(buildListenEntry(first), mark, ...parts.sort((a, b) => rank(a) - rank(b))), first.at)];
  });
}

function buildListenEntry({ listen, mark, at }: KeepalivedConfig['services'][number]): Entry {
  const [only, ...more] = listen;
  const list: Draft = { kind: 'list', items: listen.map((listener) => ({ draft: value(listener), at })) };
  return entry(
    'listen',
    more.length === 0 && only !== undefined ? only : list,
    at,
    mark === null || only !== undefined ? null : MARK_COMMENT,
  );
}

const MARK_COMMENT = 'List the addresses and ports that your firewall marks. lvsctl then creates the marking rules.';

function buildRealserverList({ destinations }: KeepalivedConfig['services'][number], names: RealserverNames): Draft {
  return {
    kind: 'list',
    items: destinations.map(({ at, address, parts, checks }) => {
      const name = names.get(address) ?? address;
      const list: Draft = { kind: 'list', items: checks.map((draft) => ({ draft, at })) };
      const more = [...parts, ...(checks.length > 0 ? [entry('checks', list, at)] : [])];
      return { at, draft: more.length === 0 ? value(name) : map(entry('name', name, at), ...more) };
    }),
  };
}

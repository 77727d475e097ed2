/** Builds the `vrrp` and `sync_groups` sections. */

import type { Address } from '../../../../model/address.ts';
import { type Draft, type Entry, entry, map, values } from '../../editable-yaml-tree.ts';
import type { ImportNotes } from './import-notes.ts';
import { findHighestPrioritySide, type ImportedDirector, type VirtualRouter } from './merge-directors.ts';
import { mergeEntries, sortPerDirectorLast } from './merge-entries.ts';
import { keepNotifyName } from './notify-commands.ts';
import type { KeepalivedSyncGroup } from './sync-group-block.ts';
import { claimUniqueName } from './unique-name.ts';
import type { KeepalivedInstance } from './vrrp-instance-block.ts';
import type { VrrpSecrets } from './vrrp-secrets.ts';

interface SectionContext {
  readonly routers: readonly VirtualRouter[];
  /** The source addresses that the directors do not use by default. */
  readonly sources: ReadonlyMap<KeepalivedInstance, string>;
  readonly secrets: VrrpSecrets;
}

export function buildVrrpSection(context: SectionContext, notes: ImportNotes): Draft {
  return map(...context.routers.map((router) => buildInstanceEntry(router, context, notes)));
}

function buildInstanceEntry(
  router: VirtualRouter,
  { routers, sources, secrets }: SectionContext,
  notes: ImportNotes,
): Entry {
  const { name, sides } = router;
  const preferredSide = findHighestPrioritySide(router) ?? sides[0];
  const ordered = [...sides].sort((a, b) => (a === preferredSide ? -1 : b === preferredSide ? 1 : 0));
  const interfaces = buildInterfaceEntries(router, routers);
  const shared = mergeEntries(
    ordered.map(({ director, instance }) => ({
      director,
      entries: keepNotifyName(instance.shared, instance.name, name).toSpliced(
        1,
        0,
        ...(interfaces.get(director) ?? []),
      ),
    })),
    { section: 'vrrp', name: `vrrp_instance ${name}` },
    notes,
  );
  const at = preferredSide?.instance.at ?? null;
  const priority = map(...ordered.map(({ director, instance }) => entry(director, instance.priority, instance.at)));
  const peers = listUnmanagedPeers(router, notes);
  const source = ordered.flatMap(({ instance }) => sources.get(instance) ?? []);
  const parts = [
    ...shared,
    entry('priority', priority, at),
    ...(source.length === 0 ? [] : [entry('source', source.length === 1 ? (source[0] ?? '') : values(source, at), at)]),
    ...(peers.length === 0 ? [] : [entry('peers', values(peers, at), at, PEERS_COMMENT)]),
    ...secrets.buildEntries(router),
  ];
  return entry(name, map(...sortPerDirectorLast(parts)), at);
}

const PEERS_COMMENT =
  'DECIDE: these VRRP routers are not directors in this topology. To manage them, import their keepalived.conf too.';

/**
 * Builds the `interface` entry of each director. The entries are omitted if, on every director, the instance uses the
 * same interface as the first `vrrp_instance` in that director's file. The imported topology uses that interface by
 * default.
 */
function buildInterfaceEntries({ sides }: VirtualRouter, routers: readonly VirtualRouter[]): Map<string, Entry[]> {
  const findFirstInterface = (director: string) =>
    routers
      .flatMap((router) => router.sides.filter((side) => side.director === director))
      .find(({ instance }) => instance.interface !== null)?.instance.interface;
  const isFirst = sides.every(({ director, instance }) => findFirstInterface(director) === instance.interface);
  return new Map(
    sides.map(({ director, instance: { interface: name, at } }) => [
      director,
      isFirst || name === null ? [] : [entry('interface', name, at)],
    ]),
  );
}

function listUnmanagedPeers({ sides }: VirtualRouter, notes: ImportNotes): Address[] {
  const [first] = sides;
  if (first?.instance.transport !== 'unicast') return [];
  const own = new Set(sides.flatMap(({ instance }) => instance.source ?? []));
  const peers = [...new Set(sides.flatMap(({ instance }) => instance.peers))].filter((peer) => !own.has(peer));
  // If a director's file does not state its source address, one of the peers in the other file is that director.
  const count = sides.length > 1 ? sides.filter(({ instance }) => instance.source === null).length : 0;
  if (count > 0 && peers.length > count) {
    const reason = `${peers.slice(0, count).join(', ')} are assumed to be the directors; otherwise, correct \`peers\``;
    notes.add('decide', first.instance.at, 'unicast_peer', reason);
  }
  const unmanaged = peers.slice(count);
  for (const { director, instance } of sides)
    for (const peer of unmanaged.filter((address) => !instance.peers.includes(address)))
      notes.add(
        'lost',
        instance.at,
        'unicast_peer',
        `only other directors list ${peer}; ${director} will also advertise to it`,
      );
  return unmanaged;
}

/**
 * Builds the `sync_groups` section. Sync groups that have the same members are merged, even if their names differ
 * between the files.
 */
export function buildSyncGroupsSection(
  directors: readonly ImportedDirector[],
  routers: readonly VirtualRouter[],
  notes: ImportNotes,
): Entry[] {
  const found = new Map<string, (KeepalivedSyncGroup & { readonly director: string })[]>();
  for (const { name: director, keepalived } of directors) {
    for (const group of keepalived.groups) {
      const members = group.members.flatMap((member) => {
        const router = routers.find(({ sides }) =>
          sides.some((side) => side.director === director && side.instance.name === member),
        );
        if (router === undefined)
          notes.add(
            'lost',
            group.at,
            `${member} of vrrp_sync_group ${group.name}`,
            'this vrrp_instance is not defined',
          );
        return router?.name ?? [];
      });
      const key = [...members].sort().join();
      found.getOrInsert(key, []).push({ ...group, members, director });
    }
  }
  const taken = new Set<string>();
  const groups = [...found.values()].flatMap((copies) => {
    const [group] = copies;
    if (group === undefined || group.members.length === 0) return [];
    if (copies.length < directors.length)
      notes.add(
        'lost',
        group.at,
        `vrrp_sync_group ${group.name}`,
        'missing from the other file; the topology applies it to both directors',
      );
    const name = claimUniqueName(group.name, 'group', taken);
    const notify = mergeEntries(
      copies.map((copy) => ({ director: copy.director, entries: keepNotifyName(copy.notify, copy.name, name) })),
      { section: 'sync_groups', name: `vrrp_sync_group ${group.name}` },
      notes,
    );
    const members = entry('members', values(group.members, group.at), group.at);
    const draft = notify.length === 0 ? members.draft : map(members, ...notify);
    return [entry(name, draft, group.at)];
  });
  return groups.length === 0 ? [] : [entry('sync_groups', map(...groups))];
}

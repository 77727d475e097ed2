/** Builds the `vrrp` and `sync_groups` sections. */

import type { Address } from '../../../../model/address.ts';
import { type Draft, type Entry, entry, map, type Origin, values } from '../../editable-yaml-tree.ts';
import { escapeSecretSyntax } from './block-reader.ts';
import { formatOrigin, type ImportNotes } from './import-notes.ts';
import {
  claimUniqueName,
  findHighestPrioritySide,
  type ImportedDirector,
  type VirtualRouter,
} from './merge-directors.ts';
import { mergeEntries, sortPerDirectorLast } from './merge-entries.ts';
import type { KeepalivedSyncGroup } from './sync-group-block.ts';

export function buildVrrpSection(
  routers: readonly VirtualRouter[],
  secrets: 'reference' | 'text',
  notes: ImportNotes,
): Draft {
  return map(...routers.map((router) => buildInstanceEntry(router, routers, secrets, notes)));
}

function buildInstanceEntry(
  router: VirtualRouter,
  routers: readonly VirtualRouter[],
  secrets: 'reference' | 'text',
  notes: ImportNotes,
): Entry {
  const { name, sides } = router;
  const preferredSide = findHighestPrioritySide(router) ?? sides[0];
  const ordered = [...sides].sort((a, b) => (a === preferredSide ? -1 : b === preferredSide ? 1 : 0));
  const interfaces = buildInterfaceEntries(router, routers);
  const shared = mergeEntries(
    ordered.map(({ director, instance }) => ({
      director,
      entries: instance.shared.toSpliced(1, 0, ...(interfaces.get(director) ?? [])),
    })),
    { section: 'vrrp', name: `vrrp_instance ${name}` },
    notes,
  );
  const at = preferredSide?.instance.at ?? null;
  const priority = map(...ordered.map(({ director, instance }) => entry(director, instance.priority, instance.at)));
  const peers = listUnmanagedPeers(router, notes);
  const parts = [
    ...shared,
    entry('priority', priority, at),
    ...(peers.length === 0 ? [] : [entry('peers', values(peers, at), at, PEERS_COMMENT)]),
    ...buildAuthenticationEntry(router, secrets, notes),
    ...buildHmacEntry(router, secrets, notes),
  ];
  return entry(name, map(...sortPerDirectorLast(parts)), at);
}

const PEERS_COMMENT =
  'DECIDE: these VRRP peers are not directors in this topology. To manage them, import their keepalived.conf too.';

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

function buildAuthenticationEntry(
  { name, sides }: VirtualRouter,
  secrets: 'reference' | 'text',
  notes: ImportNotes,
): Entry[] {
  const found = sides.flatMap(({ instance }) => instance.authentication ?? []);
  const [first] = found;
  if (first === undefined) return [];
  const withTypes = found.map(({ at, type, text }) => ({ at, text: `${type} ${text}` }));
  reportSecretMismatch('authentication', sides.length, withTypes, notes);
  const pass = formatSecret(
    first,
    { secrets, what: 'auth_pass', variable: buildVariableName('VRRP_PASS', name) },
    notes,
  );
  const comment =
    secrets === 'text'
      ? null
      : `The auth_pass from ${formatOrigin(first.at)}. keepalived uses at most 8 bytes, and none from a # or ! on.`;
  const type = first.type === 'AH' ? entry('type', 'ah', first.at) : null;
  return [entry('authentication', map(entry('pass', pass, first.at), type), first.at, comment)];
}

function buildHmacEntry({ name, sides }: VirtualRouter, secrets: 'reference' | 'text', notes: ImportNotes): Entry[] {
  const found = sides.flatMap(({ instance }) => instance.signing ?? []);
  const [first] = found;
  if (first === undefined) return [];
  const { at, mode } = first;
  reportSecretMismatch('auth_hmac', sides.length, found, notes);
  const key = formatSecret(
    first,
    { secrets, what: 'auth_hmac key', variable: buildVariableName('VRRP_KEY', name) },
    notes,
  );
  const comment =
    secrets === 'text'
      ? null
      : `The active key from ${formatOrigin(at)}. Include its key ID: ${first.text.split(' ')[0]} hex:…`;
  return [entry('hmac', map(entry('key', key, at), entry('mode', mode, at)), at, comment)];
}

interface Secret {
  readonly at: Origin;
  readonly text: string;
}

function reportSecretMismatch(what: string, sides: number, found: readonly Secret[], notes: ImportNotes): void {
  const [first] = found;
  const other = found.find(({ text }) => text !== first?.text);
  const at = (other ?? first)?.at;
  if (at !== undefined && (other !== undefined || found.length < sides))
    notes.add('lost', at, what, "differs between the directors, so they reject each other's advertisements");
}

/**
 * Formats a secret for the topology. By default, the result is a reference to an environment variable and not the
 * secret itself.
 */
function formatSecret(
  { at, text }: Secret,
  {
    secrets,
    what,
    variable,
  }: { readonly secrets: 'reference' | 'text'; readonly what: string; readonly variable: string },
  notes: ImportNotes,
): string {
  if (secrets === 'text') return escapeSecretSyntax(text);
  notes.add(
    'decide',
    at,
    what,
    `the secret is not copied into the topology; set the environment variable ${variable} to it, or use another \${env:…}, \${file:…} or \${cmd:…} reference`,
  );
  return `\${env:${variable}}`;
}

function buildVariableName(prefix: string, router: string): string {
  return `${prefix}_${router.replaceAll(/[^A-Za-z0-9]/g, '_').toUpperCase()}`;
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
      found.set(key, [...(found.get(key) ?? []), { ...group, members, director }]);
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
    const notify = mergeEntries(
      copies.map((copy) => ({ director: copy.director, entries: copy.notify })),
      { section: 'sync_groups', name: `vrrp_sync_group ${group.name}` },
      notes,
    );
    const members = entry('members', values(group.members, group.at), group.at);
    const draft = notify.length === 0 ? members.draft : map(members, ...notify);
    return [entry(claimUniqueName(group.name, 'group', taken), draft, group.at)];
  });
  return groups.length === 0 ? [] : [entry('sync_groups', map(...groups))];
}

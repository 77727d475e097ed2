/**
 * Replaces each group that names hosts of the inventory with a list of realservers, and adds these to `realservers`.
 * Everything after this step, including the history, sees only real hosts. The caller reads the inventory.
 */

import { parseAddress } from '../../address.ts';
import { formatFlow } from '../describe/format-yaml.ts';
import type { Parsed } from '../parser/combinators.ts';
import { createNodeError, findClosestNode, type Raw, type RawMap, type RawScalar } from '../parser/yaml-node-tree.ts';
import { inventoryGroup } from '../schema/hosts.ts';
import { suggestName } from '../suggest-name.ts';
import { hasTooManyErrors, type Position, type RawProblem } from '../validation-problem.ts';

export interface SelectionProblem {
  readonly message: string;
  readonly suggestion?: string | null;
}

export interface SelectedHost {
  readonly name: string;
  readonly listVariables: () => readonly string[];
  /** Returns undefined if the host does not have the variable. `position` is absent if the source has no lines. */
  readonly read: (
    variable: string,
  ) => { readonly value: unknown; readonly position?: Position } | SelectionProblem | undefined;
}

/** @param inventory - the value of the topology's key `inventory` */
export type HostSelector = (
  pattern: string,
  inventory: string | undefined,
) => readonly SelectedHost[] | SelectionProblem;

interface Group {
  readonly raw: RawMap;
  readonly keys: Parsed<typeof inventoryGroup>;
  readonly findings: RawProblem[];
}

export interface ExpandedTopology {
  readonly root: Raw;
  readonly inventoryGroups: readonly string[];
}

export function expandInventoryGroups(
  root: Raw,
  select: HostSelector | undefined,
  findings: RawProblem[],
): ExpandedTopology {
  const [groups, listed, inventory] = ['groups', 'realservers', 'inventory'].map((key) =>
    root.kind === 'map' ? root.entries.get(key) : undefined,
  );
  if (root.kind !== 'map' || groups?.kind !== 'map') return { root, inventoryGroups: [] };
  const path = inventory?.kind === 'scalar' && inventory.value !== null ? inventory.source : undefined;
  const own = listed?.kind === 'map' ? listed.entries : new Map<string, Raw>();
  const hosts = new Map<string, RawMap>();
  const lists = new Map<string, Raw>();
  for (const [name, raw] of [...groups.entries].filter((entry): entry is [string, RawMap] => entry[1].kind === 'map')) {
    const keys = inventoryGroup.parse(raw, findings);
    const members = keys === undefined ? [] : listMembers({ raw, keys, findings }, select, path, own);
    for (const [host, entry] of members) hosts.set(host, combine(host, hosts.get(host), entry, findings));
    const items = members.map(([host]) => createScalar(host, raw.path, findClosestNode(raw, ['inventory']).position));
    lists.set(name, { ...raw, kind: 'list', items });
  }
  if (lists.size === 0) return { root, inventoryGroups: [] };
  const entries = new Map(root.entries).set('groups', { ...groups, entries: new Map([...groups.entries, ...lists]) });
  if (listed === undefined || listed.kind === 'map')
    entries.set('realservers', { ...(listed ?? groups), path: 'realservers', entries: addOwnEntries(hosts, own) });
  return { root: { ...root, entries }, inventoryGroups: [...lists.keys()] };
}

function listMembers(
  group: Group,
  select: HostSelector | undefined,
  path: string | undefined,
  own: ReadonlyMap<string, Raw>,
): (readonly [string, RawMap])[] {
  const { inventory, weight_from: weightFrom } = group.keys;
  const hosts = select?.(inventory, path) ?? { message: 'only a topology file can take hosts from an inventory' };
  if ('message' in hosts) return report(group, 'inventory', hosts);
  if (hosts.length === 0)
    report(group, 'inventory', { message: `the inventory has no host in '${inventory}'` }, 'warning');
  else if (weightFrom !== undefined && hosts.every((host) => host.read(weightFrom) === undefined)) {
    const suggestion = suggestName(weightFrom, new Set(hosts.flatMap((host) => host.listVariables())));
    report(group, 'weight_from', { message: `no host has the variable ${weightFrom}`, suggestion }, 'warning');
  }
  return hosts.flatMap((host) =>
    hasTooManyErrors(group.findings) ? [] : [[host.name, describeHost(host, group, own.get(host.name))] as const],
  );
}

/** Leaves out the keys that the topology sets for this host, so that the inventory need not have them. */
function describeHost(host: SelectedHost, group: Group, own: Raw | undefined): RawMap {
  const { raw, keys } = group;
  const path = `realservers.${host.name}`;
  const isOpen = (key: string): boolean => own?.kind !== 'map' || !own.entries.has(key);
  const entries = new Map([...(keys.defaults?.entries ?? [])].filter(([key]) => isOpen(key)));
  const addresses = isOpen('rip') ? keys.rip_from.flatMap((variable) => readAddresses(host, variable, group)) : [];
  const [first] = addresses;
  if (first !== undefined)
    entries.set('rip', addresses.length > 1 ? { ...first, kind: 'list', items: addresses } : first);
  const [weight] =
    (isOpen('weight') && keys.weight_from && readVariable(host, keys.weight_from, 'weight', group)) || [];
  if (weight !== undefined) entries.set('weight', weight);
  return { ...raw, path, entries };
}

function readAddresses(host: SelectedHost, variable: string, group: Group): readonly RawScalar[] {
  const found = readVariable(host, variable, 'rip', group);
  if (found !== undefined && (variable !== 'ansible_host' || found.every(({ source }) => parseAddress(source))))
    return found;
  // As in Ansible, the name of a host is its default address.
  if (found === undefined && variable === 'ansible_host' && parseAddress(host.name) !== undefined)
    return [createScalar(host.name, `realservers.${host.name}.rip`, group.raw.position)];
  const cause = found === undefined ? `has no variable ${variable}` : `has no IP address in ${variable}`;
  const message = `${host.name} ${cause}; set it in the inventory, or name another variable in \`rip_from\``;
  return report(group, 'rip_from', { message, suggestion: found ? null : suggestName(variable, host.listVariables()) });
}

/** Returns undefined if the host lacks the variable, and an empty list after an error. */
function readVariable(
  host: SelectedHost,
  variable: string,
  key: 'rip' | 'weight',
  group: Group,
): readonly RawScalar[] | undefined {
  const found = host.read(variable);
  if (found === undefined) return undefined;
  if ('message' in found) return report(group, `${key}_from`, found);
  const values: unknown[] = key === 'rip' && Array.isArray(found.value) ? found.value : [found.value];
  const usable = values.filter((value) => typeof value === 'string' || typeof value === 'number');
  const expected = key === 'rip' ? 'an address or a list of addresses' : 'a number';
  if (usable.length === 0 || usable.length < values.length)
    return report(group, `${key}_from`, { message: `the variable ${variable} of ${host.name} is not ${expected}` });
  const position = found.position ?? findClosestNode(group.raw, [`${key}_from`]).position;
  return usable.map((value) => createScalar(value, `realservers.${host.name}.${key}`, position));
}

/** A host may be in several groups, unless they give it different values. */
function combine(host: string, earlier: RawMap | undefined, later: RawMap, findings: RawProblem[]): RawMap {
  if (earlier === undefined) return later;
  for (const [key, value] of later.entries) {
    const before = earlier.entries.get(key);
    if (before === undefined || formatFlow(before) === formatFlow(value)) continue;
    const message = `an earlier group gives this host another \`${key}\``;
    findings.push(
      createNodeError(later, message, `the same value in both groups, or \`${key}\` in realservers.${host}`),
    );
  }
  return { ...earlier, entries: new Map([...earlier.entries, ...later.entries]) };
}

/** The hosts keep the order of the inventory, so that an entry of their own moves no client of a hashing scheduler. */
function addOwnEntries(hosts: ReadonlyMap<string, RawMap>, own: ReadonlyMap<string, Raw>): ReadonlyMap<string, Raw> {
  const merged = [...hosts].map(([name, host]): [string, Raw] => {
    const entry = own.get(name) ?? host;
    return [name, entry.kind === 'map' ? { ...entry, entries: new Map([...host.entries, ...entry.entries]) } : entry];
  });
  return new Map([...[...own].filter(([name]) => !hosts.has(name)), ...merged]);
}

function createScalar(value: string | number, path: string, position: Position): RawScalar {
  return { kind: 'scalar', value, source: String(value), path, position, keyPosition: null };
}

function report(
  { raw, findings }: Group,
  key: string,
  { message, suggestion = null }: SelectionProblem,
  severity: RawProblem['severity'] = 'error',
): [] {
  findings.push({ ...createNodeError(findClosestNode(raw, [key]), message, null, suggestion), severity });
  return [];
}

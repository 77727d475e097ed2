/**
 * Builds the final hosts from the parsed inventory by applying Ansible's variable precedence. From lowest to highest:
 * - group variables in the inventory, from `all` down to the deepest group
 * - group_vars/all
 * - group_vars of the other groups
 * - host variables in the inventory
 * - host_vars
 *
 * Between groups of equal depth, the higher ansible_group_priority wins. If the priorities are equal too, the group
 * whose name sorts last wins.
 */
import type { Problem } from '../../model/config/validation-problem.ts';
import { findBrokenReferences } from './connection-variables.ts';
import type { Inventory, InventoryHost } from './host.ts';
import type { Groups } from './host-pattern.ts';
import type { InventoryGroup, ParsedInventory } from './parsed-inventory.ts';
import type { VarsFiles } from './vars-files.ts';

export function assembleInventory(
  parsed: ParsedInventory,
  files: VarsFiles,
  file: string,
): { readonly inventory: Inventory } | { readonly problems: readonly Problem[] } {
  attachTopLevelGroups(parsed.groups);
  const loop = findGroupCycle(parsed.groups);
  if (loop !== null) return { problems: [loop] };
  fillUngrouped(parsed.groups);
  const members = resolveGroupMembers(parsed.groups);
  const groupsOfHosts = indexGroupsByHost(members);
  const depths = computeGroupDepths(parsed.groups);
  const rank = (name: string): [number, number] => [depths.get(name) ?? 0, parsed.groups.get(name)?.priority ?? 1];
  const byRank = (a: string, b: string): number =>
    rank(a)[0] - rank(b)[0] || rank(a)[1] - rank(b)[1] || (a < b ? -1 : 1);
  const hosts = (members.get('all') ?? []).map((name): InventoryHost => {
    const groups = [...(groupsOfHosts.get(name) ?? [])].sort(byRank);
    return { name, groups, vars: Object.fromEntries(collectHostVariables(name, groups, parsed, files)) };
  });
  const problems = [
    ...files.problems,
    ...hosts.flatMap(findBrokenReferences).map((message) => toFileProblem(file, message)),
  ];
  return problems.length > 0 ? { problems } : { inventory: { file, hosts, groups: members } };
}

/**
 * Creates an error report that refers to a whole file instead of one line. Some errors appear only after variables are
 * merged, so they have no line number.
 */
function toFileProblem(file: string, message: string): Problem {
  return { file, line: 1, column: 1, path: '', message, expected: null, suggestion: null, severity: 'error' };
}

function collectHostVariables(
  name: string,
  groups: readonly string[],
  parsed: ParsedInventory,
  files: VarsFiles,
): readonly (readonly [string, unknown])[] {
  const others = groups.filter((group) => group !== 'all');
  return [
    ...groups.flatMap((group) => [...(parsed.groups.get(group)?.vars ?? [])]),
    ...files.folders.flatMap((folder) => files.get('group_vars', folder, 'all')),
    ...files.folders.flatMap((folder) => others.flatMap((group) => files.get('group_vars', folder, group))),
    ...(parsed.hostVars.get(name) ?? []),
    ...files.folders.flatMap((folder) => files.get('host_vars', folder, name)),
  ];
}

/** Makes every group that has no parent a child of `all`. */
function attachTopLevelGroups(groups: ReadonlyMap<string, InventoryGroup>): void {
  const childNames = new Set([...groups.values()].flatMap(({ children }) => [...children.keys()]));
  for (const name of groups.keys()) {
    if (name !== 'all' && !childNames.has(name)) {
      groups.get('all')?.children.set(name, { file: '', line: 1, column: 1 });
    }
  }
}

/** Fills `ungrouped` with the hosts that belong to no group except `all`. */
function fillUngrouped(groups: ReadonlyMap<string, InventoryGroup>): void {
  const ungrouped = groups.get('ungrouped')?.hosts;
  const others = [...groups].filter(([name]) => name !== 'all' && name !== 'ungrouped');
  const grouped = new Set(others.flatMap(([, { hosts }]) => [...hosts]));
  for (const host of groups.get('all')?.hosts ?? []) ungrouped?.add(host);
  for (const host of grouped) ungrouped?.delete(host);
}

/** Returns the hosts of each group: its direct hosts first, then those of its child groups, level by level. */
function resolveGroupMembers(groups: ReadonlyMap<string, InventoryGroup>): Groups {
  return new Map(
    [...groups.keys()].map((name) => {
      const inside = new Set([name]);
      for (const group of inside) for (const child of groups.get(group)?.children.keys() ?? []) inside.add(child);
      return [name, [...new Set([...inside].flatMap((group) => [...(groups.get(group)?.hosts ?? [])]))]];
    }),
  );
}

function indexGroupsByHost(members: Groups): ReadonlyMap<string, readonly string[]> {
  const groups = new Map<string, string[]>();
  for (const [group, hosts] of members) {
    for (const host of hosts) {
      const known = groups.get(host);
      if (known === undefined) groups.set(host, [group]);
      else known.push(group);
    }
  }
  return groups;
}

/**
 * Returns the depth of each group, which is the length of the longest path from `all` to the group. The depth
 * determines variable precedence. The groups must not form a cycle.
 */
function computeGroupDepths(groups: ReadonlyMap<string, InventoryGroup>): ReadonlyMap<string, number> {
  const depths = new Map([['all', 0]]);
  for (const name of sortChildrenFirst(groups).reverse()) {
    for (const child of groups.get(name)?.children.keys() ?? []) {
      depths.set(child, Math.max(depths.get(child) ?? 0, (depths.get(name) ?? 0) + 1));
    }
  }
  return depths;
}

/** Sorts the groups topologically, with children before their parents. */
function sortChildrenFirst(groups: ReadonlyMap<string, InventoryGroup>): string[] {
  const done = new Set<string>();
  const visit = (name: string): void => {
    if (done.has(name)) return;
    for (const child of groups.get(name)?.children.keys() ?? []) visit(child);
    done.add(name);
  };
  for (const name of groups.keys()) visit(name);
  return [...done];
}

/**
 * Finds a group that directly or indirectly contains itself. Returns an error at the position of the entry that closes
 * the cycle, or null if there is no cycle.
 */
function findGroupCycle(groups: ReadonlyMap<string, InventoryGroup>): Problem | null {
  const done = new Set<string>();
  const visit = (name: string, ancestors: ReadonlySet<string>): Problem | null => {
    if (done.has(name)) return null;
    for (const [child, place] of groups.get(name)?.children ?? []) {
      if (child === name || ancestors.has(child)) {
        const message = `group '${child}' contains itself`;
        return { ...place, path: '', message, expected: null, suggestion: null, severity: 'error' };
      }
      const below = visit(child, new Set([...ancestors, name]));
      if (below !== null) return below;
    }
    done.add(name);
    return null;
  };
  for (const name of groups.keys()) {
    const loop = visit(name, new Set());
    if (loop !== null) return loop;
  }
  return null;
}

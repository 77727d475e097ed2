/**
 * Groups, hosts and variables as they were written → hosts with the variables that count. Weakest first, as in Ansible: the
 * inventory's groups from `all` down, group_vars/all, group_vars of the other groups, the host's line, host_vars. Of groups
 * equally deep the one with the higher ansible_group_priority wins, then the later name.
 */
import type { Problem } from '../../model/config/problem.ts';
import { brokenReferences } from './connection-variables.ts';
import type { Inventory, InventoryHost } from './host.ts';
import type { Groups } from './host-pattern.ts';
import type { Gathered, Group } from './parsed-inventory.ts';
import type { VarsFiles } from './vars-files.ts';

export function assemble(
  gathered: Gathered,
  files: VarsFiles,
  file: string,
): { readonly inventory: Inventory } | { readonly problems: readonly Problem[] } {
  adoptOrphans(gathered.groups);
  const loop = loopIn(gathered.groups);
  if (loop !== null) return { problems: [loop] };
  settleUngrouped(gathered.groups);
  const members = membersOf(gathered.groups);
  const groupsOfHosts = invert(members);
  const depths = depthsOf(gathered.groups);
  const rank = (name: string): [number, number] => [depths.get(name) ?? 0, gathered.groups.get(name)?.priority ?? 1];
  const byRank = (a: string, b: string): number =>
    rank(a)[0] - rank(b)[0] || rank(a)[1] - rank(b)[1] || (a < b ? -1 : 1);
  const hosts = (members.get('all') ?? []).map((name): InventoryHost => {
    const groups = [...(groupsOfHosts.get(name) ?? [])].sort(byRank);
    return { name, groups, vars: Object.fromEntries(variablesOf(name, groups, gathered, files)) };
  });
  const problems = [...files.problems, ...hosts.flatMap(brokenReferences).map((message) => about(file, message))];
  return problems.length > 0 ? { problems } : { inventory: { file, hosts, groups: members } };
}

/** Variables meet only here, so that there is no line to name. */
function about(file: string, message: string): Problem {
  return { file, line: 1, column: 1, path: '', message, expected: null, suggestion: null, severity: 'error' };
}

function variablesOf(
  name: string,
  groups: readonly string[],
  gathered: Gathered,
  files: VarsFiles,
): readonly (readonly [string, unknown])[] {
  const others = groups.filter((group) => group !== 'all');
  return [
    ...groups.flatMap((group) => [...(gathered.groups.get(group)?.vars ?? [])]),
    ...files.folders.flatMap((folder) => files.of('group_vars', folder, 'all')),
    ...files.folders.flatMap((folder) => others.flatMap((group) => files.of('group_vars', folder, group))),
    ...(gathered.hostVars.get(name) ?? []),
    ...files.folders.flatMap((folder) => files.of('host_vars', folder, name)),
  ];
}

/** Every group without a parent lies in `all`. */
function adoptOrphans(groups: ReadonlyMap<string, Group>): void {
  const adopted = new Set([...groups.values()].flatMap(({ children }) => [...children.keys()]));
  for (const name of groups.keys()) {
    if (name !== 'all' && !adopted.has(name)) {
      groups.get('all')?.children.set(name, { file: '', line: 1, column: 1 });
    }
  }
}

/** `ungrouped` holds the hosts that no group but `all` has. */
function settleUngrouped(groups: ReadonlyMap<string, Group>): void {
  const ungrouped = groups.get('ungrouped')?.hosts;
  const others = [...groups].filter(([name]) => name !== 'all' && name !== 'ungrouped');
  const grouped = new Set(others.flatMap(([, { hosts }]) => [...hosts]));
  for (const host of groups.get('all')?.hosts ?? []) ungrouped?.add(host);
  for (const host of grouped) ungrouped?.delete(host);
}

/** Each group's hosts, its own first, then those of the groups inside, level by level. */
function membersOf(groups: ReadonlyMap<string, Group>): Groups {
  return new Map(
    [...groups.keys()].map((name) => {
      const inside = new Set([name]);
      for (const group of inside) for (const child of groups.get(group)?.children.keys() ?? []) inside.add(child);
      return [name, [...new Set([...inside].flatMap((group) => [...(groups.get(group)?.hosts ?? [])]))]];
    }),
  );
}

function invert(members: Groups): ReadonlyMap<string, readonly string[]> {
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

/** Steps from `all` by the longest way, which is what precedence goes by. There is no loop any more. */
function depthsOf(groups: ReadonlyMap<string, Group>): ReadonlyMap<string, number> {
  const depths = new Map([['all', 0]]);
  for (const name of parentsFirst(groups).reverse()) {
    for (const child of groups.get(name)?.children.keys() ?? []) {
      depths.set(child, Math.max(depths.get(child) ?? 0, (depths.get(name) ?? 0) + 1));
    }
  }
  return depths;
}

/** Children before their parents; to be read backwards. */
function parentsFirst(groups: ReadonlyMap<string, Group>): string[] {
  const done = new Set<string>();
  const visit = (name: string): void => {
    if (done.has(name)) return;
    for (const child of groups.get(name)?.children.keys() ?? []) visit(child);
    done.add(name);
  };
  for (const name of groups.keys()) visit(name);
  return [...done];
}

/** A group that lies inside itself, at the place that makes it so. */
function loopIn(groups: ReadonlyMap<string, Group>): Problem | null {
  const done = new Set<string>();
  const visit = (name: string, above: ReadonlySet<string>): Problem | null => {
    if (done.has(name)) return null;
    for (const [child, place] of groups.get(name)?.children ?? []) {
      if (child === name || above.has(child)) {
        const message = `group '${child}' lies inside itself`;
        return { ...place, path: '', message, expected: null, suggestion: null, severity: 'error' };
      }
      const below = visit(child, new Set([...above, name]));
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

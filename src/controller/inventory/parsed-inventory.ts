/** What the files of an inventory say, gathered in the order in which they are read; {@link file://./assemble.ts} makes hosts of it. */
import type { Position } from '../../model/config/problem.ts';

export interface Place extends Position {
  readonly file: string;
}

export interface Group {
  readonly vars: Map<string, unknown>;
  readonly hosts: Set<string>;
  /** Each with the place that says so. */
  readonly children: Map<string, Place>;
  /** ansible_group_priority: of groups equally deep the higher one wins. */
  priority: number;
}

export interface Gathered {
  readonly groups: Map<string, Group>;
  readonly hostVars: Map<string, Map<string, unknown>>;
}

/** As Ansible begins: two groups that always are. */
export function nothingGathered(): Gathered {
  const gathered = { groups: new Map(), hostVars: new Map() };
  groupNamed('all', gathered).children.set('ungrouped', { file: '', line: 1, column: 1 });
  groupNamed('ungrouped', gathered);
  return gathered;
}

export function groupNamed(name: string, { groups }: Gathered): Group {
  const known = groups.get(name);
  if (known !== undefined) return known;
  const group: Group = { vars: new Map(), hosts: new Set(), children: new Map(), priority: 1 };
  groups.set(name, group);
  return group;
}

export function addHost(name: string, group: Group, vars: Iterable<[string, unknown]>, { hostVars }: Gathered): void {
  group.hosts.add(name);
  const known = hostVars.get(name) ?? new Map();
  for (const [key, value] of vars) known.set(key, value);
  hostVars.set(name, known);
}

/** ansible_group_priority is no variable of the hosts. */
export function setGroupVariable(group: Group, name: string, value: unknown): void {
  if (name === 'ansible_group_priority') group.priority = Number(value);
  else group.vars.set(name, value);
}

/** What the files of an inventory say, gathered in the order in which they are read; {@link file://./assemble.ts} makes hosts of it. */
import type { Position } from '../../model/config/problem.ts';

export interface FilePosition extends Position {
  readonly file: string;
}

export interface InventoryGroup {
  readonly vars: Map<string, unknown>;
  readonly hosts: Set<string>;
  /** Each with the place that says so. */
  readonly children: Map<string, FilePosition>;
  /** ansible_group_priority: of groups equally deep the higher one wins. */
  priority: number;
}

export interface ParsedInventory {
  readonly groups: Map<string, InventoryGroup>;
  readonly hostVars: Map<string, Map<string, unknown>>;
}

/** As Ansible begins: two groups that always are. */
export function createParsedInventory(): ParsedInventory {
  const parsed = { groups: new Map(), hostVars: new Map() };
  getOrCreateGroup('all', parsed).children.set('ungrouped', { file: '', line: 1, column: 1 });
  getOrCreateGroup('ungrouped', parsed);
  return parsed;
}

export function getOrCreateGroup(name: string, { groups }: ParsedInventory): InventoryGroup {
  const existing = groups.get(name);
  if (existing !== undefined) return existing;
  const group: InventoryGroup = { vars: new Map(), hosts: new Set(), children: new Map(), priority: 1 };
  groups.set(name, group);
  return group;
}

export function addHost(
  name: string,
  group: InventoryGroup,
  vars: Iterable<[string, unknown]>,
  { hostVars }: ParsedInventory,
): void {
  group.hosts.add(name);
  const existing = hostVars.get(name) ?? new Map();
  for (const [key, value] of vars) existing.set(key, value);
  hostVars.set(name, existing);
}

/** ansible_group_priority is no variable of the hosts. */
export function setGroupVariable(group: InventoryGroup, name: string, value: unknown): void {
  if (name === 'ansible_group_priority') group.priority = Number(value);
  else group.vars.set(name, value);
}

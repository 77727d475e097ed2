/**
 * The groups, hosts and variables collected while inventory files are parsed, before variable precedence is applied.
 */
import type { Position } from '../../model/config/validation-problem.ts';

export interface FilePosition extends Position {
  readonly file: string;
}

export interface InventoryGroup {
  readonly vars: Map<string, unknown>;
  readonly hosts: Set<string>;
  /** The child groups by name, each with the file position where the child group is declared. */
  readonly children: Map<string, FilePosition>;
  /**
   * The value of ansible_group_priority. If two groups of equal depth define a variable, the group with the higher
   * priority wins.
   */
  priority: number;
}

export interface ParsedInventory {
  readonly groups: Map<string, InventoryGroup>;
  readonly hostVars: Map<string, Map<string, unknown>>;
}

/** Creates an inventory with only Ansible's two implicit groups, `all` and `ungrouped`. */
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

/**
 * Sets a variable of a group. `ansible_group_priority` is a special case: it is stored as the group's priority, so
 * hosts do not inherit it as a variable.
 */
export function setGroupVariable(group: InventoryGroup, name: string, value: unknown): void {
  if (name === 'ansible_group_priority') group.priority = Number(value);
  else group.vars.set(name, value);
}

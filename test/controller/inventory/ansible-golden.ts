/** Compares a loaded inventory with the output of `ansible-inventory -i X --list > X.json`. */
import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import type { Inventory } from '../../../src/controller/inventory/host.ts';

interface Listed {
  readonly hosts?: readonly string[];
  readonly children?: readonly string[];
}

/** Expects the same host variables and the same members in each group. */
export function expectSameAsAnsible({ hosts, groups }: Inventory, file: string): void {
  const { _meta: meta, ...listed } = JSON.parse(readFileSync(file, 'utf8'));
  const known = hosts.filter(({ vars }) => Object.keys(vars).length > 0);
  expect(Object.fromEntries(known.map(({ name, vars }) => [name, vars]))).toEqual(meta.hostvars);
  const listMembers = (name: string): string[] => {
    const { hosts: own = [], children = [] }: Listed = listed[name] ?? {};
    return [...own, ...children.flatMap(listMembers)];
  };
  const members = Object.keys(listed).map((name) => [name, [...new Set(listMembers(name))].sort()]);
  expect(members).toEqual(members.map(([name]) => [name, [...(groups.get(String(name)) ?? [])].sort()]));
}

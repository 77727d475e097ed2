/** Converts the `use_vmac` statement of a `vrrp_instance`. */

import type { Family } from '../../../../model/address.ts';
import { virtualInterfaceName } from '../../../../model/config/parser/network-values.ts';
import type { ImportNotes } from './import-notes.ts';
import { reportIgnored } from './numbers.ts';
import { formatStatement, type Statement } from './statement-parser.ts';
import { checkText } from './text-values.ts';

/**
 * Returns the interface name after `use_vmac [[name] NAME] [MAC] [netlink_notify_msg] [group GROUP]`, if there is one.
 * @param earlier - the name in an earlier `use_vmac` of the instance
 */
export function parseVirtualInterfaceName(
  statement: Statement,
  earlier: string | undefined,
  notes: ImportNotes,
): string | undefined {
  const addLoss = (why: string): void => notes.add('lost', statement.at, formatStatement(statement), why);
  const rest = statement.words.slice(1);
  let name: string | undefined;
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    if (word.includes(':')) addLoss('lvsctl always uses the standard virtual MAC address');
    else if (word === 'group') addLoss(`lvsctl does not put the interface into the group ${rest.shift()}`);
    else if (word !== 'netlink_notify_msg') name ??= word === 'name' ? rest.shift() : word;
  }
  if (name === undefined) return earlier;
  if (earlier !== undefined) return reportIgnored(statement, 'it uses only the first name', notes) ?? earlier;
  return checkText(virtualInterfaceName, name, statement, notes) ? name : undefined;
}

export const MAX_NAME_LENGTH = 15;

/** Chooses an interface name as keepalived does (create_vmac_name in vrrp.c): PREFIX.VRID, PREFIX1.VRID and so on. */
export function chooseVirtualInterfaceName(
  prefix: string,
  vrid: number,
  family: Family,
  taken: ReadonlySet<string>,
): string {
  const numbers = ['', ...(family === 6 ? [6] : []), ...Array.from({ length: taken.size }, (_, index) => index + 1)];
  const names = numbers.map((number) => {
    const suffix = `${number}.${vrid}`;
    return `${prefix.slice(0, MAX_NAME_LENGTH - suffix.length)}${suffix}`;
  });
  return names.find((name) => !taken.has(name)) ?? '';
}

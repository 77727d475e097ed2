/**
 * Parses what a virtual_server listens on: an address and port, a firewall mark, or a virtual_server_group with address
 * ranges.
 */

import {
  type Address,
  addressFromBytes,
  addressToBytes,
  type Family,
  getFamily,
  parseAddress,
} from '../../../../model/address.ts';
import { UINT_MAX } from '../../../../model/config/keywords/keyword-row.ts';
import { getBlockStatements, toAddress } from './block-reader.ts';
import type { ImportNotes } from './import-notes.ts';
import { reportIgnored, toInteger, toPort } from './numbers.ts';
import { formatStatement, type Statement } from './statement-parser.ts';

export interface KeepalivedListener {
  /** The address that the virtual_server listens on, or null if it uses a firewall mark. */
  readonly address: Address | null;
  /** The port that the virtual_server listens on. 0 means any port. */
  readonly port: number;
  readonly mark: number | null;
  /** The address family that a group states for a mark. */
  readonly family?: Family;
}

/**
 * The maximum number of addresses in a range. A range is expanded into a list of addresses, and a longer list would be
 * unreadable.
 */
const MAX_RANGE_SIZE = 256;

export function parseServerGroup(statement: Statement, notes: ImportNotes): KeepalivedListener[] {
  return getBlockStatements(statement).flatMap((line) => parseListener(line, line.words, true, notes));
}

export function resolveListeners(
  statement: Statement,
  groups: ReadonlyMap<string, readonly KeepalivedListener[]>,
  notes: ImportNotes,
): readonly KeepalivedListener[] {
  const [, first = '', second = ''] = statement.words;
  if (first !== 'group') return parseListener(statement, statement.words.slice(1), false, notes);
  const group = groups.get(second);
  const cause = group === undefined ? 'is not defined' : 'has no valid address';
  if (!group?.length)
    notes.add('lost', statement.at, formatStatement(statement), `virtual_server_group ${second} ${cause}`);
  return group ?? [];
}

/** Returns the addresses of `listen` entries in topology syntax. */
export function listListenAddresses(listen: readonly string[]): Address[] {
  return listen.flatMap((text) => parseAddress(text.slice(0, text.lastIndexOf(':')).replace(/^\[|\]$/g, '')) ?? []);
}

function parseListener(
  statement: Statement,
  words: readonly string[],
  isInGroup: boolean,
  notes: ImportNotes,
): KeepalivedListener[] {
  const [first = '', second, family] = words;
  const found =
    first === 'fwmark' ? parseMark(second, isInGroup ? family : undefined) : parseAddresses(first, second, isInGroup);
  if (found === null) reportIgnored(statement, 'the range is empty or the prefix has host bits', notes);
  else if (typeof found === 'string') notes.add('lost', statement.at, formatStatement(statement), found);
  else if (!isInGroup && first.includes('-'))
    notes.add('decide', statement.at, formatStatement(statement), RANGE_OUTSIDE_GROUP_REASON);
  return Array.isArray(found) ? found : [];
}

const RANGE_OUTSIDE_GROUP_REASON = 'outside a group, keepalived also uses only the first address of a range';

function parseMark(word = '', family?: string): KeepalivedListener[] | string {
  const mark = toInteger(word, { range: [1, UINT_MAX] });
  if (mark === undefined) return 'expected a mark above 0';
  if (family === undefined) return [{ address: null, port: 0, mark }];
  if (!/^inet6?$/.test(family)) return 'expected inet or inet6 after the mark';
  return [{ address: null, port: 0, mark, family: family === 'inet' ? 4 : 6 }];
}

function parseAddresses(
  text: string,
  portWord: string | undefined,
  allowsRange: boolean,
): KeepalivedListener[] | string | null {
  const [first, port] = [toAddress(text), toPort(portWord)];
  if (first === undefined) return 'expected an IP address';
  if (port === undefined) return 'expected a port';
  const addresses = allowsRange ? parseAddressRange(first, text) : [first];
  return Array.isArray(addresses) ? addresses.map((address) => ({ address, port, mark: null })) : addresses;
}

/**
 * Parses an address `A`, a range `A-B`, a range `A-N` or a prefix `A/BITS`. In `A-N`, the last address is A with its
 * last number replaced by N. Returns null if keepalived skips the range, or a message if it cannot be imported.
 */
function parseAddressRange(from: Address, text: string): Address[] | string | null {
  const [host = '', rest = ''] = text.split(/[-/]/, 2);
  if (rest === '') return [from];
  const start = addressToBigInt(from);
  if (text.includes('/')) return expandPrefix(from, (getFamily(from) === 4 ? 32 : 128) - Number(rest));
  const end = parseAddress(rest) ?? parseAddress(host.replace(/[0-9a-fA-F]+$/, rest));
  if (end === undefined || getFamily(end) !== getFamily(from)) return 'expected an address range';
  const count = addressToBigInt(end) - start + 1n;
  if (count < (parseAddress(rest) === undefined ? 2n : 1n)) return null;
  return count <= BigInt(MAX_RANGE_SIZE) ? expandRange(from, Number(count)) : RANGE_SIZE_REASON;
}

const RANGE_SIZE_REASON = `the range must contain 1 to ${MAX_RANGE_SIZE} addresses, because each address becomes a separate entry in the topology`;

function expandPrefix(from: Address, hostBits: number): Address[] | string | null {
  if (!Number.isInteger(hostBits) || hostBits < 0 || hostBits > 8) return RANGE_SIZE_REASON;
  return addressToBigInt(from) % BigInt(1 << hostBits) === 0n ? expandRange(from, 1 << hostBits) : null;
}

function expandRange(from: Address, count: number): Address[] {
  const start = addressToBigInt(from);
  return Array.from({ length: count }, (_, index) =>
    bigIntToAddress(start + BigInt(index), getFamily(from) === 4 ? 4 : 16),
  );
}

function addressToBigInt(address: Address): bigint {
  return addressToBytes(address).reduce((sum, byte) => sum * 256n + BigInt(byte), 0n);
}

function bigIntToAddress(number: bigint, length: number): Address {
  const bytes = Array.from({ length }, (_, index) => Number((number >> BigInt(8 * (length - 1 - index))) & 255n));
  return addressFromBytes(Uint8Array.from(bytes));
}

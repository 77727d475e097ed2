/**
 * Parses what a virtual_server listens on: an address and port, a firewall mark, or a virtual_server_group with address
 * ranges.
 */
import { type Address, addressFromBytes, addressToBytes, getFamily, parseAddress } from '../../../../model/address.ts';
import { getBlockStatements } from './block-reader.ts';
import type { ImportNotes } from './import-notes.ts';
import { formatStatement, type Statement } from './statement-parser.ts';

export interface KeepalivedListener {
  /** The address that the virtual_server listens on, or null if it uses a firewall mark. */
  readonly address: Address | null;
  /** The port that the virtual_server listens on. 0 means any port. */
  readonly port: number;
  readonly mark: number | null;
}

/**
 * The maximum number of addresses in a range. A range is expanded into a list of addresses, and a longer list would be
 * unreadable.
 */
const MAX_RANGE_SIZE = 256;

export function parseServerGroup(statement: Statement, notes: ImportNotes): KeepalivedListener[] {
  return getBlockStatements(statement).flatMap((line) => parseListener(line, line.words, notes));
}

export function resolveListeners(
  statement: Statement,
  groups: ReadonlyMap<string, readonly KeepalivedListener[]>,
  notes: ImportNotes,
): readonly KeepalivedListener[] {
  const [, first = '', second = ''] = statement.words;
  if (first !== 'group') return parseListener(statement, statement.words.slice(1), notes);
  const group = groups.get(second);
  if (group === undefined)
    notes.add('lost', statement.at, formatStatement(statement), `virtual_server_group ${second} is not defined`);
  return group ?? [];
}

/** Returns the addresses of `listen` entries in topology syntax. */
export function listListenAddresses(listen: readonly string[]): Address[] {
  return listen.flatMap((text) => parseAddress(text.slice(0, text.lastIndexOf(':')).replace(/^\[|\]$/g, '')) ?? []);
}

function parseListener(statement: Statement, words: readonly string[], notes: ImportNotes): KeepalivedListener[] {
  const [first = '', second] = words;
  if (first === 'fwmark') {
    const mark = Number(second);
    if (Number.isSafeInteger(mark) && mark > 0) return [{ address: null, port: 0, mark }];
  }
  const addresses = parseAddressRange(first);
  const port = second === undefined ? 0 : Number(second);
  if (typeof addresses !== 'string' && Number.isInteger(port) && port >= 0 && port <= 65_535)
    return addresses.map((address) => ({ address, port, mark: null }));
  const reason = typeof addresses === 'string' ? addresses : 'expected a port';
  notes.add('lost', statement.at, formatStatement(statement), reason);
  return [];
}

/**
 * Parses an address `A`, a range `A-B`, a range `A-N` or a prefix `A/BITS`. In `A-N`, the last address is A with its
 * last number replaced by N. Returns an error message if the range is invalid.
 */
function parseAddressRange(text: string): readonly Address[] | string {
  const [host = '', rest = ''] = text.split(/[-/]/, 2);
  const from = parseAddress(host);
  if (from === undefined) return 'expected an IP address';
  if (rest === '') return [from];
  const start = addressToBigInt(from);
  const total = getFamily(from) === 4 ? 32 : 128;
  if (text.includes('/')) {
    const bits = total - Number(rest);
    return Number.isInteger(bits) && bits >= 0 && bits <= 8 ? expandRange(from, 1 << bits) : RANGE_SIZE_REASON;
  }
  const end = parseAddress(rest) ?? parseAddress(host.replace(/[0-9a-fA-F]+$/, rest));
  if (end === undefined || getFamily(end) !== getFamily(from)) return 'expected an address range';
  const count = addressToBigInt(end) - start + 1n;
  return count > 0n && count <= BigInt(MAX_RANGE_SIZE) ? expandRange(from, Number(count)) : RANGE_SIZE_REASON;
}

const RANGE_SIZE_REASON = `the range must contain 1 to ${MAX_RANGE_SIZE} addresses, because each address becomes a separate entry in the topology`;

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

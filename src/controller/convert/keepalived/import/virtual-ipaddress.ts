/** Converts one line of a `virtual_ipaddress` block. */

import {
  type Address,
  addressFromBytes,
  addressToBytes,
  getFamily,
  getHostPrefix,
  isInNetwork,
  isLinkLocal,
  parseAddress,
} from '../../../../model/address.ts';
import { addressLabel } from '../../../../model/config/schema/vip.ts';
import type { HostAddress } from '../../../host/facts/network.ts';
import { type Draft, entry, map } from '../../editable-yaml-tree.ts';
import { escapeSecretSyntax } from './block-reader.ts';
import type { ImportNotes } from './import-notes.ts';
import { clamp, toInteger } from './numbers.ts';
import { formatStatement, type Statement } from './statement-parser.ts';
import { checkText } from './text-values.ts';

export interface VipContext {
  /** The interface of the instance, to which keepalived adds a VIP without `dev`. */
  readonly interface: string | undefined;
  /** The addresses of the director, or an empty list if they are unknown. */
  readonly addresses: readonly HostAddress[];
}

/** Parses `ADDRESS[/BITS] [brd …] [dev …] [scope …] [label …] [no_track]`. */
export function parseVip(
  line: Statement,
  context: VipContext,
  notes: ImportNotes,
): { draft: Draft; address: Address } | undefined {
  const [addressText = '', ...rest] = line.words;
  const [host = '', bits] = addressText.split('/');
  const address = parseAddress(host);
  if (address === undefined) {
    notes.add('lost', line.at, formatStatement(line), 'expected an IP address');
    return undefined;
  }
  const addLoss = (why: string): void => notes.add('lost', line.at, `virtual_ipaddress ${formatStatement(line)}`, why);
  const hostPrefix = getHostPrefix(address);
  const given = toInteger(bits ?? '', { range: [0, hostPrefix] }) ?? hostPrefix;
  const prefix = given || hostPrefix;
  if (given === 0) addLoss(`keepalived reads the prefix as /0; the topology has /${prefix}`);
  else if (bits !== undefined && bits !== String(prefix))
    notes.add('decide', line.at, formatStatement(line), `the prefix is imported as /${prefix}, as keepalived reads it`);
  const text = prefix === hostPrefix ? address : `${address}/${prefix}`;
  const options = readOptions(line, notes);
  const fault = explainSkippedVip(address, rest, options);
  if (fault !== undefined) {
    addLoss(`keepalived also skips this VIP, because ${fault}`);
    return undefined;
  }
  const settings = [...options].flatMap(([key, word = '']) => {
    const converted = convertOption(key, word, { address, prefix, line }, notes);
    return converted === undefined ? [] : entry(key, converted, line.at);
  });
  if (/\bdev lo\b/.test(rest.join(' ')))
    notes.add(
      'decide',
      line.at,
      formatStatement(line),
      'lvsctl sets arp_ignore=1, so a director does not answer ARP for a VIP on lo',
    );
  if (context.interface !== undefined && !rest.includes('dev') && isInOtherSubnet(address, context))
    settings.push(entry('interface', context.interface, line.at));
  if (settings.length === 0) return { address, draft: { kind: 'value', value: text } };
  return { address, draft: map(entry('address', text, line.at), ...settings) };
}

/** Maps topology keys to the words in the line. The word is undefined if the line ends after the keyword. */
type VipOptions = ReadonlyMap<string, string | undefined>;

function readOptions(line: Statement, notes: ImportNotes): VipOptions {
  const options = new Map<string, string | undefined>();
  const rest = line.words.slice(1);
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    const key = Object.hasOwn(VIP_KEYS, word) ? VIP_KEYS[word] : undefined;
    if (key !== undefined) options.set(key, rest.shift());
    else if (word === 'no_track') options.set(word, '');
    else if (UNSUPPORTED_OPTION.test(word))
      notes.add('lost', line.at, formatStatement(line), `the option ${word} is not supported by lvsctl`);
    else notes.add('decide', line.at, formatStatement(line), 'keepalived also ignores the unknown words in this line');
  }
  return options;
}

/** The rules are those of alloc_ipaddress in vrrp_ipaddress.c. */
function explainSkippedVip(address: Address, words: readonly string[], options: VipOptions): string | undefined {
  if (words.indexOf('dev') !== words.lastIndexOf('dev')) return 'the line has `dev` twice';
  if ([...options.values()].includes(undefined)) return 'the last option has no value';
  if ((options.get('label') ?? '').length > 15) return 'the label has more than 15 characters';
  const broadcast = options.get('broadcast');
  if (broadcast === undefined) return undefined;
  if (getFamily(address) === 6) return 'IPv6 has no broadcast address';
  return /^[+-]$/.test(broadcast) || parseAddress(broadcast)?.includes('.')
    ? undefined
    : 'the broadcast address is invalid';
}

function convertOption(
  key: string,
  word: string,
  { address, prefix, line }: { readonly address: Address; readonly prefix: number; readonly line: Statement },
  notes: ImportNotes,
): string | true | undefined {
  const addNote = (kind: 'harmless' | 'lost', why: string): undefined =>
    void notes.add(kind, line.at, formatStatement(line), why);
  if (key === 'no_track') return true;
  if (getFamily(address) === 6 && key !== 'interface' && word !== 'global')
    return addNote('harmless', `keepalived also ignores the ${key} of an IPv6 address`);
  if (key === 'scope' && !/^(global|link|host)$/.test(word))
    return addNote('lost', `lvsctl does not support the scope ${word}`);
  if (key === 'label' && !checkText(addressLabel, word, line, notes)) return undefined;
  if (key !== 'broadcast' || !/^[+-]$/.test(word)) return escapeSecretSyntax(word);
  if (prefix > 30) return addNote('harmless', `keepalived also sets no broadcast address with the prefix /${prefix}`);
  return fillHostBits(address, prefix, word === '+');
}

/** As in `ip address`, `brd +` sets all host bits, and `brd -` clears them. */
function fillHostBits(address: Address, prefix: number, isSet: boolean): Address {
  const bytes = addressToBytes(address).map((byte, index) => {
    const hostBits = 0xff >> clamp(prefix - 8 * index, [0, 8]);
    return isSet ? byte | hostBits : byte & ~hostBits;
  });
  return addressFromBytes(bytes);
}

const UNSUPPORTED_OPTION = /^(peer|home|-nodad|mngtmpaddr|noprefixroute|autojoin|preferred_lft|track_group|use_vmac)$/;

/** By default, lvsctl adds a VIP to the interface whose subnet contains it. */
function isInOtherSubnet(vip: Address, { interface: own, addresses }: VipContext): boolean {
  return addresses.some(
    ({ device, address, prefixLength }) =>
      device !== own && address !== vip && !isLinkLocal(vip) && isInNetwork(vip, address, prefixLength),
  );
}

const VIP_KEYS: Readonly<Record<string, string>> = {
  dev: 'interface',
  label: 'label',
  scope: 'scope',
  brd: 'broadcast',
  broadcast: 'broadcast',
};

/** Converts one line of a `virtual_ipaddress` block. */
import { type Address, getHostPrefix, isInNetwork, isLinkLocal, parseAddress } from '../../../../model/address.ts';
import type { HostAddress } from '../../../host/facts/network.ts';
import { type Draft, type Entry, entry, map } from '../../editable-yaml-tree.ts';
import { escapeSecretSyntax } from './block-reader.ts';
import type { ImportNotes } from './import-notes.ts';
import { toInteger } from './numbers.ts';
import { formatStatement, type Statement } from './statement-parser.ts';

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
  const hostPrefix = getHostPrefix(address);
  const prefix = toInteger(bits ?? '', { range: [0, hostPrefix] }) ?? hostPrefix;
  if (bits !== undefined && bits !== String(prefix))
    notes.add('decide', line.at, formatStatement(line), `the prefix is imported as /${prefix}, as keepalived reads it`);
  const text = prefix === hostPrefix ? address : `${address}/${prefix}`;
  const settings = parseOptions(line, notes);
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

function parseOptions(line: Statement, notes: ImportNotes): Entry[] {
  const settings: Entry[] = [];
  const rest = line.words.slice(1);
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    const key = Object.hasOwn(VIP_KEYS, word) ? VIP_KEYS[word] : undefined;
    if (key === 'scope' && !/^(global|link|host)$/.test(rest[0] ?? ''))
      notes.add('lost', line.at, formatStatement(line), `lvsctl does not support the scope ${rest.shift()}`);
    else if (key !== undefined) settings.push(entry(key, escapeSecretSyntax(rest.shift() ?? ''), line.at));
    else if (word === 'no_track') settings.push(entry(word, true, line.at));
    else if (UNSUPPORTED_OPTION.test(word))
      notes.add('lost', line.at, formatStatement(line), `the option ${word} is not supported by lvsctl`);
    else notes.add('decide', line.at, formatStatement(line), 'keepalived also ignores the unknown words in this line');
  }
  return settings;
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

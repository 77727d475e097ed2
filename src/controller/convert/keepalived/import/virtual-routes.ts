/** Converts one line of a `virtual_routes` block (alloc_route in keepalived's vrrp_iproute.c). */

import { getFamily, parseAddress } from '../../../../model/address.ts';
import { ROUTE_KEYWORDS } from '../../../../model/config/keywords/keyword-table.ts';
import { entry, type Item, map } from '../../editable-yaml-tree.ts';
import { escapeSecretSyntax } from './block-reader.ts';
import type { ImportNotes } from './import-notes.ts';
import { formatStatement, type Statement } from './statement-parser.ts';

const FLAGS = ['blackhole', 'onlink', 'no_track'];
const VALUE_KEYS = new Map(
  ROUTE_KEYWORDS.keys.flatMap(({ key, keywords }) => (FLAGS.includes(key) ? [] : keywords.map((word) => [word, key]))),
);
/** Words that change nothing: lvsctl takes the family from the addresses, and also puts a new route first. */
const FILLERS = ['to', 'unicast', 'inet', 'inet6', 'add', 'prepend'];
const DEFAULT_NAMES = ['default', 'default6', 'any', 'all'];
/** Without one of these, the route would apply to other packets or send them elsewhere. */
const ESSENTIAL_OPTIONS = 'from tos dsfield encap vrf nexthop throw local broadcast anycast multicast nat'.split(' ');

/** The names in iproute2's rt_tables and rt_scopes that every host has. Another name becomes an open question. */
const STANDARD_NAMES = new Map<string, string | number>(
  Object.entries({
    'table main': 254,
    'table default': 253,
    'table local': 255,
    'scope universe': 'global',
    'scope 0': 'global',
    'scope 253': 'link',
    'scope 254': 'host',
  }),
);

const PROTOCOL_REASON =
  "the route gets lvsctl's own protocol number, which matters only to a routing daemon that filters by it";

type Settings = Map<string, string | number | boolean>;

export function parseRoute(line: Statement, notes: ImportNotes): Item | undefined {
  const { at, words } = line;
  const addLoss = (why: string): void => notes.add('lost', at, `virtual_routes ${formatStatement(line)}`, why);
  const { settings, unsupported } = readWords(words);
  const protocol = settings.get('protocol');
  if (protocol !== undefined) notes.add('decide', at, `protocol ${protocol}`, PROTOCOL_REASON);
  const essential = unsupported.find((word) => ESSENTIAL_OPTIONS.includes(word));
  if (essential !== undefined || !settings.has('destination')) {
    addLoss(essential === undefined ? 'expected a destination' : `lvsctl does not support a route with ${essential}`);
    return undefined;
  }
  const isIpv6 = words.some(
    (word) => word === 'inet6' || word === 'default6' || parseAddress(word.split('/')[0] ?? '')?.includes(':'),
  );
  if (DEFAULT_NAMES.includes(String(settings.get('destination'))))
    settings.set('destination', isIpv6 ? '::/0' : '0.0.0.0/0');
  const fault = explainUnusableRoute(settings);
  if (fault !== undefined) {
    addLoss(`keepalived cannot add this route either, because ${fault}`);
    return undefined;
  }
  if (unsupported.length > 0)
    addLoss(`the route is imported without \`${unsupported.join(' ')}\`, which lvsctl does not support`);
  // The kernel ignores the scope of an IPv6 route.
  if (isIpv6) settings.delete('scope');
  if (!settings.has('interface')) settings.delete('no_track');
  const entries = ROUTE_KEYWORDS.declared.flatMap((key) => {
    const found = settings.get(key);
    return found === undefined ? [] : entry(key, found, at);
  });
  return { at, draft: map(...entries) };
}

function explainUnusableRoute(settings: Settings): string | undefined {
  const words = ['via', 'source'].flatMap((key) => settings.get(key) ?? []).map(String);
  const invalid = words.find((word) => parseAddress(word) === undefined);
  if (invalid !== undefined) return `'${invalid}' is not an IP address`;
  const [network = ''] = String(settings.get('destination')).split('/');
  const families = new Set([network, ...words].flatMap((word) => parseAddress(word) ?? []).map(getFamily));
  if (families.size > 1) return 'it mixes IPv4 and IPv6';
  return ['via', 'interface', 'blackhole'].some((key) => settings.has(key))
    ? undefined
    : 'it has no `via` and no `dev`';
}

function readWords(words: readonly string[]): { settings: Settings; unsupported: string[] } {
  const settings: Settings = new Map();
  const unsupported: string[] = [];
  const rest = words.filter((word) => !FILLERS.includes(word));
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    const key = /^proto(col)?$/.test(word) ? 'protocol' : VALUE_KEYS.get(word);
    if (key !== undefined) settings.set(key, convertValue(key, rest.shift() ?? ''));
    else if (FLAGS.includes(word)) settings.set(word, true);
    else if (isDestination(word) && !settings.has('destination')) settings.set('destination', escapeSecretSyntax(word));
    else unsupported.push(word);
    // These types also discard packets, but answer with an ICMP error.
    if (word === 'unreachable' || word === 'prohibit') settings.set('blackhole', true);
  }
  return { settings, unsupported };
}

function isDestination(word: string): boolean {
  return DEFAULT_NAMES.includes(word) || parseAddress(word.split('/')[0] ?? '') !== undefined;
}

function convertValue(key: string, word: string): string | number {
  const isNumber = (key === 'metric' || key === 'table') && /^(\d+|0x[\da-f]+)$/i.test(word);
  return STANDARD_NAMES.get(`${key} ${word}`) ?? (isNumber ? Number(word) : escapeSecretSyntax(word));
}

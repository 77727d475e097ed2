/**
 * Matches Ansible host patterns such as `web:db:&eu:!web3`. Colons or commas separate the terms. A term is one of:
 * - a host, a group or `all`
 * - a glob (`web*`, `db[12]`) or `~regex`
 * - a subscript (`web[0]`, `web[-1]`, or `web[0:3]` with both ends included)
 * - `@name`, a set of hosts that the caller supplies, such as `@failed`
 *
 * The order of the terms does not affect precedence: plain terms are combined first, then `&` intersects and `!`
 * excludes. Unlike in Ansible, an unknown name is an error, so that a typo is not silently ignored.
 */
import { suggestName } from '../../model/config/suggest-name.ts';

/** Maps each group to its hosts, in order. The group `all` contains every host. */
export type Groups = ReadonlyMap<string, readonly string[]>;

export interface PatternProblem {
  /** The invalid term of the pattern, as written. */
  readonly part: string;
  /** The error message, which includes the term. */
  readonly message: string;
  readonly suggestion: string | null;
}

export const EMPTY_PATTERN_MESSAGE = 'the host pattern is empty; name a host or a group';

/** Whether a pattern has only blanks and separators. */
export function isEmptyPattern(pattern: string): boolean {
  return /^[\s,:]*$/.test(pattern);
}

export type HostMatch = { readonly hosts: readonly string[] } | { readonly problems: readonly PatternProblem[] };

/**
 * Finds the hosts that match an Ansible host pattern.
 * @param sets the host sets that `@name` can refer to
 * @returns the matching hosts without duplicates, in the order of the pattern and its groups. An empty result is not an
 * error if every term is valid.
 */
export function matchHosts(pattern: string, groups: Groups, sets: Groups = new Map()): HostMatch {
  const known: KnownNames = { groups, hosts: groups.get('all') ?? [], sets };
  const parts = splitPattern(pattern, known).map((part) => ({ ...part, found: findHosts(part.text, known) }));
  // An unset shell variable leaves `""` or `",!web3"`, which must not select all hosts.
  if (isEmptyPattern(pattern) || (/^\s*[,:]/.test(pattern) && parts.every(({ sign }) => sign !== '')))
    return { problems: [{ part: '', message: EMPTY_PATTERN_MESSAGE, suggestion: null }] };
  const problems = parts.flatMap(({ text, sign, found }) =>
    'message' in found && !(sign === '!' && found.isGlob) ? [{ part: text, ...omitGlobFlag(found) }] : [],
  );
  if (problems.length > 0) return { problems };
  const hostsWithSign = (sign: string) =>
    parts.filter((part) => part.sign === sign).map(({ found }) => ('hosts' in found ? found.hosts : []));
  const includedHosts = parts.some(({ sign }) => sign === '') ? hostsWithSign('').flat() : known.hosts;
  const required = hostsWithSign('&').map((hosts) => new Set(hosts));
  const excluded = new Set(hostsWithSign('!').flat());
  const hosts = [...new Set(includedHosts)].filter(
    (host) => !excluded.has(host) && required.every((allowed) => allowed.has(host)),
  );
  return { hosts };
}

/** Builds the group index that {@link matchHosts} needs. Every host is added to `all`. */
export function indexHostsByGroup(
  hosts: readonly { readonly name: string; readonly groups: readonly string[] }[],
): Groups {
  const groups = new Map<string, string[]>([['all', []]]);
  for (const host of hosts) {
    for (const group of new Set(['all', ...host.groups])) {
      const members = groups.get(group);
      if (members === undefined) groups.set(group, [host.name]);
      else members.push(host.name);
    }
  }
  return groups;
}

interface KnownNames {
  readonly groups: Groups;
  readonly hosts: readonly string[];
  readonly sets: Groups;
}

interface PatternTerm {
  readonly sign: '' | '&' | '!';
  readonly text: string;
}

type TermMatch =
  | { readonly hosts: readonly string[] }
  | { readonly message: string; readonly suggestion: string | null; readonly isGlob?: boolean };

function omitGlobFlag({ message, suggestion }: { message: string; suggestion: string | null }) {
  return { message, suggestion };
}

/**
 * Splits an Ansible host pattern into terms at commas and colons. A colon does not split in these places:
 * - inside brackets
 * - in a host name that is an IPv6 address
 * - in a `~regex` term, if the pattern uses commas as separators
 */
function splitPattern(pattern: string, known: KnownNames): PatternTerm[] {
  const hasCommas = pattern.includes(',');
  const isSingleTerm = (text: string) =>
    known.hosts.includes(text.replace(/^[&!]/, '')) || (hasCommas && text.includes('~'));
  return pattern
    .split(',')
    .map((piece) => piece.trim())
    .flatMap((piece) => (isSingleTerm(piece) ? [piece] : (piece.match(/(?:[^\s:[\]]|\[[^\]]*\]?|\])+/g) ?? [])))
    .map((piece) => {
      const sign = piece.startsWith('&') ? '&' : piece.startsWith('!') ? '!' : '';
      return { sign, text: piece.slice(sign.length) };
    });
}

const SUBSCRIPT = /^([^~].*)\[(?:(-?\d{1,9})|(\d{0,9}):(-?\d{0,9}))\]$/;

function findHosts(text: string, known: KnownNames): TermMatch {
  if (text.startsWith('@')) return findSet(text, known);
  const [, base, index, first, last] = SUBSCRIPT.exec(text) ?? [];
  if (base === undefined || known.hosts.includes(text)) return findNames(text, known);
  const found = findNames(base, known);
  if (!('hosts' in found)) return found;
  const { hosts } = found;
  if (index === undefined) return { hosts: hosts.slice(Number(first), toSliceEnd(last, hosts.length)) };
  const host = hosts.at(Number(index));
  if (host !== undefined) return { hosts: [host] };
  const count = hosts.length === 1 ? '1 host' : `${hosts.length} hosts`;
  return { message: `'${text}' is out of range: '${base}' has ${count}, and indexes start at 0`, suggestion: null };
}

/** Converts the inclusive end of a subscript to an exclusive index. An omitted end means the end of the list. */
function toSliceEnd(last: string | undefined, length: number): number {
  if (last === undefined || last === '') return length;
  return Number(last) < 0 ? length + Number(last) + 1 : Number(last) + 1;
}

function findSet(text: string, { sets }: KnownNames): TermMatch {
  const hosts = sets.get(text.slice(1));
  if (hosts !== undefined) return { hosts };
  const names = [...sets.keys()].map((name) => `@${name}`);
  const hint = names.length === 0 ? '' : `; available: ${names.join(', ')}`;
  return { message: `unknown host set '${text}'${hint}`, suggestion: suggestName(text, names) };
}

function findNames(text: string, known: KnownNames): TermMatch {
  const members = known.groups.get(text);
  if (members !== undefined) return { hosts: members };
  if (text === '*') return { hosts: known.hosts };
  if (known.hosts.includes(text)) return { hosts: [text] };
  const isRegex = text.startsWith('~');
  if (!isRegex && !/[*?[]/.test(text)) return reportUnknownName(text, known);
  const pattern = isRegex ? compileRegex(text.slice(1)) : compileGlob(text);
  if (pattern === undefined) return { message: `'${text}' is not a valid regular expression`, suggestion: null };
  const groups = [...known.groups].filter(([name]) => pattern.test(name));
  const hosts = [...groups.flatMap(([, inside]) => inside), ...known.hosts.filter((name) => pattern.test(name))];
  if (hosts.length > 0 || groups.length > 0) return { hosts: [...new Set(hosts)] };
  return { message: `'${text}' does not match any host or group`, suggestion: null, isGlob: true };
}

function reportUnknownName(text: string, { groups, hosts }: KnownNames): TermMatch {
  if (['localhost', '127.0.0.1', '::1'].includes(text)) {
    const hint = 'to use this machine as a host, add it with ansible_connection: local';
    return { message: `'${text}' is not in the inventory: ${hint}`, suggestion: null };
  }
  return {
    message: `unknown host or group '${text}'`,
    suggestion: suggestName(text, [...groups.keys(), ...hosts]),
  };
}

/**
 * Compiles the regex of a `~regex` term. As with Python's `re.match`, the regex is anchored at the start but not at the
 * end.
 */
function compileRegex(text: string): RegExp | undefined {
  try {
    return new RegExp(`^(?:${text.replaceAll('(?P<', '(?<')})`);
  } catch {
    return undefined;
  }
}

/**
 * Converts a glob to a regex. Supports the syntax of Python's `fnmatch`: `*`, `?`, `[abc]`, `[!a-c]`. An unclosed
 * bracket is a literal character.
 */
function compileGlob(text: string): RegExp | undefined {
  const source = text.replace(/\[(!?)(\]?[^\]]*)\]|[\s\S]/g, (piece, not?: string, inside?: string) => {
    if (inside !== undefined) return `[${not ? '^' : ''}${inside.replace(/[\\\][^]/g, '\\$&')}]`;
    return piece === '*' ? '.*' : piece === '?' ? '.' : RegExp.escape(piece);
  });
  try {
    return new RegExp(`^${source}$`, 's');
  } catch {
    return undefined;
  }
}

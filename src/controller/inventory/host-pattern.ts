/**
 * Host patterns as Ansible reads them: `web:db:&eu:!web3`, also with commas; names, groups, globs (`web*`, `db[12]`),
 * `~regex`, `web[0]`, `web[-1]`, `web[0:3]` (both ends included), `all`, and `@name` for a set that the caller knows,
 * such as `@failed`. Whatever the order, what is wanted comes first, `&` narrows it, `!` takes away. Unlike Ansible, a
 * name that nothing has is an error: a typing error must not end in silence.
 */
import { suggestName } from '../../model/config/suggest-name.ts';

/** Group → its hosts in order. `all` holds every host. */
export type Groups = ReadonlyMap<string, readonly string[]>;

export interface PatternProblem {
  /** The part of the pattern that is wrong, as written. */
  readonly part: string;
  /** What is wrong with it, the part included. */
  readonly message: string;
  readonly suggestion: string | null;
}

export type HostMatch = { readonly hosts: readonly string[] } | { readonly problems: readonly PatternProblem[] };

/**
 * @param sets what `@name` stands for.
 * @returns the hosts, each once, in the order in which the pattern and its groups name them; none is no error when the
 * parts are right by themselves.
 */
export function matchHosts(pattern: string, groups: Groups, sets: Groups = new Map()): HostMatch {
  const known: KnownNames = { groups, hosts: groups.get('all') ?? [], sets };
  const parts = splitPattern(pattern, known).map((part) => ({ ...part, found: findHosts(part.text, known) }));
  const problems = parts.flatMap(({ text, sign, found }) =>
    'message' in found && !(sign === '!' && found.isGlob) ? [{ part: text, ...omitGlobFlag(found) }] : [],
  );
  if (problems.length > 0) return { problems };
  const hostsWithSign = (sign: string) =>
    parts.filter((part) => part.sign === sign).map(({ found }) => ('hosts' in found ? found.hosts : []));
  const wanted = parts.some(({ sign }) => sign === '') ? hostsWithSign('').flat() : known.hosts;
  const required = hostsWithSign('&').map((hosts) => new Set(hosts));
  const excluded = new Set(hostsWithSign('!').flat());
  const hosts = [...new Set(wanted)].filter(
    (host) => !excluded.has(host) && required.every((allowed) => allowed.has(host)),
  );
  return { hosts };
}

/** The groups of hosts that name theirs, as {@link matchHosts} wants them; every host is in `all`. */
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

/** A colon separates unless it stands in brackets, in an IPv6 address that is a host, or in a regex of a comma list. */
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
  return { message: `'${text}' lies outside of '${base}', which has ${count}; counting begins at 0`, suggestion: null };
}

/** The last one is included; nothing stands for the end. */
function toSliceEnd(last: string | undefined, length: number): number {
  if (last === undefined || last === '') return length;
  return Number(last) < 0 ? length + Number(last) + 1 : Number(last) + 1;
}

function findSet(text: string, { sets }: KnownNames): TermMatch {
  const hosts = sets.get(text.slice(1));
  if (hosts !== undefined) return { hosts };
  const names = [...sets.keys()].map((name) => `@${name}`);
  const hint = names.length === 0 ? '' : `; there is ${names.join(', ')}`;
  return { message: `'${text}' names no set of hosts${hint}`, suggestion: suggestName(text, names) };
}

function findNames(text: string, known: KnownNames): TermMatch {
  const members = known.groups.get(text);
  if (members !== undefined) return { hosts: members };
  if (text === '*') return { hosts: known.hosts };
  if (known.hosts.includes(text)) return { hosts: [text] };
  const isRegex = text.startsWith('~');
  if (!isRegex && !/[*?[]/.test(text)) return reportUnknownName(text, known);
  const pattern = isRegex ? compileRegex(text.slice(1)) : compileGlob(text);
  if (pattern === undefined) return { message: `'${text}' is no regular expression`, suggestion: null };
  const groups = [...known.groups].filter(([name]) => pattern.test(name));
  const hosts = [...groups.flatMap(([, inside]) => inside), ...known.hosts.filter((name) => pattern.test(name))];
  if (hosts.length > 0 || groups.length > 0) return { hosts: [...new Set(hosts)] };
  return { message: `'${text}' matches no host and no group`, suggestion: null, isGlob: true };
}

function reportUnknownName(text: string, { groups, hosts }: KnownNames): TermMatch {
  if (['localhost', '127.0.0.1', '::1'].includes(text)) {
    const hint = 'this machine is a host when the inventory has it, with ansible_connection: local';
    return { message: `'${text}' is not in the inventory: ${hint}`, suggestion: null };
  }
  return {
    message: `no host or group is called '${text}'`,
    suggestion: suggestName(text, [...groups.keys(), ...hosts]),
  };
}

/** As Python's `re.match`: from the beginning, not necessarily to the end. */
function compileRegex(text: string): RegExp | undefined {
  try {
    return new RegExp(`^(?:${text.replaceAll('(?P<', '(?<')})`);
  } catch {
    return undefined;
  }
}

/** As Python's `fnmatch`: `*`, `?`, `[abc]`, `[!a-c]`; a bracket that is not closed is a letter. */
function compileGlob(text: string): RegExp | undefined {
  const source = text.replace(/\[(!?)(\]?[^\]]*)\]|[\s\S]/g, (piece, not?: string, inside?: string) => {
    if (inside !== undefined) return `[${not ? '^' : ''}${inside.replace(/[\\\][^]/g, '\\$&')}]`;
    return piece === '*' ? '.*' : piece === '?' ? '.' : piece.replace(/[\\^$.|+()[\]{}/]/g, '\\$&');
  });
  try {
    return new RegExp(`^${source}$`, 's');
  } catch {
    return undefined;
  }
}

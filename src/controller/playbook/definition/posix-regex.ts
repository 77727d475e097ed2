/**
 * Python's regular expressions → POSIX extended ones, which grep and sed on the host know: lineinfile and wait_for look at files
 * there, and no Python is. What has no counterpart (looking ahead or behind) is refused before anything runs.
 */

export interface PosixRegex {
  readonly pattern: string;
  readonly ignoresCase: boolean;
  /** Python's group, by number and by name → the group here: `(?:…)` is one, too. */
  readonly groups: ReadonlyMap<string, number>;
  /** Has `*?` or its like: what it matches is found all the same, but not how much of it. */
  readonly isLazy: boolean;
}

const TOKEN =
  /\\([\s\S])|\[(\^?)(\]?(?:\\[\s\S]|[^\]\\])*)\]|\(\?P<(\w+)>|(\(\?:)|(\(\??)|([*+?]|\{\d+(?:,\d*)?\}|\{,\d+\})(\??)|([\s\S])/g;

const CLASSES: Readonly<Record<string, string>> = {
  d: '[0-9]',
  D: '[^0-9]',
  s: '[[:space:]]',
  S: '[^[:space:]]',
  w: '[[:alnum:]_]',
  W: '[^[:alnum:]_]',
  b: '\\b',
  A: '^',
  Z: '$',
  t: '\t',
};
const INSIDE: Readonly<Record<string, string>> = { d: '0-9', s: '[:space:]', w: '[:alnum:]_', t: '\t' };

/** A string instead: why it cannot be used. */
export function posixRegex(python: string): PosixRegex | string {
  const [, flags = '', body = ''] = /^(?:\(\?([ims]+)\))?([\s\S]*)$/.exec(python) ?? [];
  if (regexProblem(body)) return 'this is no regular expression';
  const groups = new Map<string, number>();
  const state = { own: 0, python: 0, isLazy: false };
  let pattern = '';
  for (const token of body.matchAll(TOKEN)) {
    const part = partOf(token, groups, state);
    if (part === null) return `'${token[0]}' in a regular expression is not known to the hosts`;
    pattern += part;
  }
  return { pattern, ignoresCase: flags.includes('i'), groups, isLazy: state.isLazy };
}

function regexProblem(body: string): boolean {
  try {
    new RegExp(body.replaceAll('(?P<', '(?<'));
    return false;
  } catch {
    return true;
  }
}

interface Counted {
  own: number;
  python: number;
  isLazy: boolean;
}

function partOf(token: RegExpExecArray, groups: Map<string, number>, counted: Counted): string | null {
  const [whole, escaped, isNot, inside, name, plainGroup, group, count, lazy] = token;
  if (escaped !== undefined) return escapedPart(escaped, groups);
  if (inside !== undefined) return bracket(isNot === '^', inside);
  if (name !== undefined || plainGroup !== undefined || group === '(') {
    counted.own += 1;
    if (plainGroup === undefined) groups.set(String(++counted.python), counted.own);
    if (name !== undefined) groups.set(name, counted.own);
    return '(';
  }
  if (group !== undefined) return null;
  if (count !== undefined) {
    if (lazy !== '') counted.isLazy = true;
    return count.replace('{,', '{0,');
  }
  return whole === '{' ? '\\{' : whole;
}

function escapedPart(one: string, groups: ReadonlyMap<string, number>): string | null {
  if (/[1-9]/.test(one)) return groups.has(one) ? `\\${groups.get(one)}` : null;
  if (/\w/.test(one)) return CLASSES[one] ?? null;
  return /[.[\]()*+?{}|^$\\]/.test(one) ? `\\${one}` : one;
}

/** `]` comes first there, `^` not first, `-` last, and a backslash is only itself. */
function bracket(isNot: boolean, inside: string): string | null {
  const parts = [...inside.matchAll(/\\([\s\S])|[\s\S]/g)].map(([whole, escaped]) =>
    insidePart(escaped ?? whole, escaped),
  );
  if (parts.includes(null)) return null;
  const text = parts.filter((part) => part !== ']' && part !== DASH).join('');
  const [, carets = '', middle = '', dash = ''] = /^(\^*)([\s\S]*?)(-?)$/.exec(text) ?? [];
  const first = parts.includes(']') ? ']' : '';
  const last = dash !== '' || parts.includes(DASH) ? '-' : '';
  if (!isNot && carets !== '' && first + middle + last === '') return '\\^';
  return `[${isNot ? '^' : ''}${first}${middle}${carets}${last}]`;
}

/** One that was escaped, and so is no range. */
const DASH = '\\-';

function insidePart(one: string, escaped: string | undefined): string | null {
  if (escaped === '-') return DASH;
  return escaped !== undefined && /\w/.test(escaped) ? (INSIDE[escaped] ?? null) : one;
}

/** grep's options beside -E, and its pattern. What was not checked before (`{{ }}`) matches as it is. */
export function grepped(python: string): readonly [options: string, pattern: string] {
  const regex = posixRegex(python);
  return typeof regex === 'string' ? ['', python] : [regex.ignoresCase ? 'i' : '', regex.pattern];
}

/** No pattern and no line holds it. */
const BORDER = '\u0001';

/**
 * A command for sed that puts `template` between two newlines in place of what `python` matches; `\1` and `\g<name>` are groups.
 */
export function replacement(python: string, template: string): { readonly sed: string } | { readonly problem: string } {
  const regex = posixRegex(python);
  if (typeof regex === 'string') return { problem: regex };
  if (regex.isLazy) return { problem: `'${python}' has groups of the least length (*?), which sed does not know` };
  let missing: string | null = null;
  const text = template.replace(/\\(?:([1-9])|g<(\w+)>|([\s\S]))|[&\n]/g, (whole, index, name, other) => {
    if (other !== undefined) return { n: '\\n', t: '\t', '\\': '\\\\' }[String(other)] ?? `\\\\${other}`;
    if (index === undefined && name === undefined) return whole === '&' ? '\\&' : '\\n';
    const group = regex.groups.get(index ?? name);
    if (group === undefined || group > 9) missing = whole;
    return `\\${group}`;
  });
  if (missing !== null) return { problem: `'${missing}' is no group of '${python}', or none that sed knows` };
  return { sed: `s${BORDER}${regex.pattern}${BORDER}\\n${text}\\n${BORDER}${regex.ignoresCase ? 'I' : ''}` };
}

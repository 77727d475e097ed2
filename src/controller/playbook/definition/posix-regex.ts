/**
 * Translates Python regular expressions to POSIX extended ones. lineinfile and wait_for search files with grep and sed,
 * because hosts need not have Python. Syntax without a POSIX equivalent (lookahead, lookbehind) is rejected before the
 * playbook runs.
 */

export interface PosixRegex {
  readonly pattern: string;
  readonly ignoresCase: boolean;
  /**
   * Maps Python group numbers and names to POSIX group numbers. The numbers can differ, because a non-capturing group
   * `(?:…)` becomes a capturing group in POSIX.
   */
  readonly groups: ReadonlyMap<string, number>;
  /**
   * Whether the Python regex has a lazy quantifier such as `*?`, which POSIX lacks. The translated regex then matches
   * the same lines, but the matched text can be longer.
   */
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
const BRACKET_CLASSES: Readonly<Record<string, string>> = { d: '0-9', s: '[:space:]', w: '[:alnum:]_', t: '\t' };

/** Returns the translated regex, or an error message if it cannot be translated. */
export function toPosixRegex(python: string): PosixRegex | string {
  const [, flags = '', body = ''] = /^(?:\(\?([ims]+)\))?([\s\S]*)$/.exec(python) ?? [];
  if (isInvalidRegex(body)) return 'invalid regular expression';
  const groups = new Map<string, number>();
  const state = { own: 0, python: 0, isLazy: false };
  let pattern = '';
  for (const token of body.matchAll(TOKEN)) {
    const part = translateToken(token, groups, state);
    if (part === null) return `'${token[0]}' is not supported by grep and sed on the hosts`;
    pattern += part;
  }
  return { pattern, ignoresCase: flags.includes('i'), groups, isLazy: state.isLazy };
}

function isInvalidRegex(body: string): boolean {
  try {
    new RegExp(body.replaceAll('(?P<', '(?<'));
    return false;
  } catch {
    return true;
  }
}

interface GroupCounters {
  own: number;
  python: number;
  isLazy: boolean;
}

function translateToken(token: RegExpExecArray, groups: Map<string, number>, counters: GroupCounters): string | null {
  const [whole, escaped, isNegated, inside, name, plainGroup, group, count, lazy] = token;
  if (escaped !== undefined) return translateEscape(escaped, groups);
  if (inside !== undefined) return translateBracket(isNegated === '^', inside);
  if (name !== undefined || plainGroup !== undefined || group === '(') {
    counters.own += 1;
    if (plainGroup === undefined) groups.set(String(++counters.python), counters.own);
    if (name !== undefined) groups.set(name, counters.own);
    return '(';
  }
  if (group !== undefined) return null;
  if (count !== undefined) {
    if (lazy !== '') counters.isLazy = true;
    return count.replace('{,', '{0,');
  }
  return whole === '{' ? '\\{' : whole;
}

function translateEscape(item: string, groups: ReadonlyMap<string, number>): string | null {
  if (/[1-9]/.test(item)) return groups.has(item) ? `\\${groups.get(item)}` : null;
  if (/\w/.test(item)) return CLASSES[item] ?? null;
  return /[.[\]()*+?{}|^$\\]/.test(item) ? `\\${item}` : item;
}

/**
 * Translates a Python character class to a POSIX bracket expression. The characters are reordered, because in POSIX a
 * literal `]` must be first, a literal `^` must not be first, and a literal `-` must be last. A backslash has no
 * special meaning there.
 */
function translateBracket(isNegated: boolean, inside: string): string | null {
  const parts = [...inside.matchAll(/\\([\s\S])|[\s\S]/g)].map(([whole, escaped]) =>
    translateBracketItem(escaped ?? whole, escaped),
  );
  if (parts.includes(null)) return null;
  const text = parts.filter((part) => part !== ']' && part !== DASH).join('');
  const [, carets = '', middle = '', dash = ''] = /^(\^*)([\s\S]*?)(-?)$/.exec(text) ?? [];
  const first = parts.includes(']') ? ']' : '';
  const last = dash !== '' || parts.includes(DASH) ? '-' : '';
  if (!isNegated && carets !== '' && first + middle + last === '') return '\\^';
  return `[${isNegated ? '^' : ''}${first}${middle}${carets}${last}]`;
}

/** Marks an escaped dash, which is a literal character and not a range. */
const DASH = '\\-';

function translateBracketItem(item: string, escaped: string | undefined): string | null {
  if (escaped === '-') return DASH;
  return escaped !== undefined && /\w/.test(escaped) ? (BRACKET_CLASSES[escaped] ?? null) : item;
}

/**
 * Converts a Python regex to the additional options and the pattern for `grep -E`. A regex that cannot be translated is
 * passed to grep unchanged.
 */
export function toGrepArguments(python: string): readonly [options: string, pattern: string] {
  const regex = toPosixRegex(python);
  return typeof regex === 'string' ? ['', python] : [regex.ignoresCase ? 'i' : '', regex.pattern];
}

/** The delimiter for sed's `s` command. This control character does not occur in patterns or lines. */
const SED_DELIMITER = '\u0001';

/**
 * Builds the sed command for the `backrefs` option of lineinfile. It replaces the match of the Python regex `python`
 * with `template`, in which `\1` and `\g<name>` refer to groups. The replacement is put between two newlines, so that
 * the caller can cut off the rest of the line.
 */
export function toSedReplacement(
  python: string,
  template: string,
): { readonly sed: string } | { readonly problem: string } {
  const regex = toPosixRegex(python);
  if (typeof regex === 'string') return { problem: regex };
  if (regex.isLazy) return { problem: `'${python}' uses a lazy quantifier such as *?, which sed does not support` };
  let missing: string | null = null;
  const text = template.replace(/\\(?:([1-9])|g<(\w+)>|([\s\S]))|[&\n]/g, (whole, index, name, other) => {
    if (other !== undefined) return { n: '\\n', t: '\t', '\\': '\\\\' }[String(other)] ?? `\\\\${other}`;
    if (index === undefined && name === undefined) return whole === '&' ? '\\&' : '\\n';
    const group = regex.groups.get(index ?? name);
    if (group === undefined || group > 9) missing = whole;
    return `\\${group}`;
  });
  if (missing !== null)
    return {
      problem: `cannot use the back-reference '${missing}': it must refer to one of the first 9 capture groups of the regular expression '${python}'`,
    };
  return {
    sed: `s${SED_DELIMITER}${regex.pattern}${SED_DELIMITER}\\n${text}\\n${SED_DELIMITER}${regex.ignoresCase ? 'I' : ''}`,
  };
}

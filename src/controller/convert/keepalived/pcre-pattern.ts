/**
 * Converts between keepalived's regular expressions (pcre2pattern(3)) and JavaScript's.
 *
 * keepalived searches each piece of a response as it arrives (check_regex in check_http.c). The first piece can include
 * the headers. It always expects more data (PCRE2_PARTIAL_HARD), so an anchor never matches at the end of the body.
 */

/** An escape, a character class, or any other character. */
const PCRE_TOKEN = /\\.|\[\^?\]?(?:\[:\^?\w+:\]|\\.|[^\]\\])*\]|./gs;
const JAVASCRIPT_TOKEN = /\\.|\[(?:\\.|[^\]\\])*\]|./gs;

/** In PCRE, `$` also matches before a line break at the end of the text. */
const END_OR_FINAL_LINE_BREAK = '(?=\\n?$)';
/** The PCRE pattern for the start of the body, whether or not the body arrives together with the headers. */
const BODY_START = '(?:^|\\r\\n\\r\\n)';

const FLAGS: Readonly<Record<string, string>> = { caseless: 'i', multiline: 'm', dotall: 's' };

const POSIX_CLASSES: Readonly<Record<string, string>> = {
  alnum: 'A-Za-z0-9',
  alpha: 'A-Za-z',
  blank: ' \\t',
  digit: '0-9',
  graph: '!-~',
  lower: 'a-z',
  print: ' -~',
  punct: '!-/:-@\\[-`{-~',
  space: '\\s',
  upper: 'A-Z',
  word: '\\w',
  xdigit: '0-9A-Fa-f',
};

export interface ConvertedPattern {
  readonly pattern: string;
  /** The syntax or option that has no equivalent, if there is one. */
  readonly untranslatable: string | undefined;
}

/** @param options - the words after `regex_options` */
export function convertFromPcre(source: string, options: readonly string[]): ConvertedPattern {
  const [prefix = '', inlineFlags = ''] = /^\(\?([ims]+)\)/.exec(source) ?? [];
  const flags = [...new Set([...inlineFlags, ...options.flatMap((option) => FLAGS[option] ?? [])])].join('');
  const isMultiline = flags.includes('m') || hasMultilineGroup(source);
  const replacements: Readonly<Record<string, string>> = {
    $: isMultiline || options.includes('dollar_endonly') ? '$' : END_OR_FINAL_LINE_BREAK,
    '\\A': isMultiline ? '(?<![\\s\\S])' : '^',
    '\\z': isMultiline ? '(?![\\s\\S])' : '$',
    '\\Z': isMultiline ? '(?=\\n?(?![\\s\\S]))' : END_OR_FINAL_LINE_BREAK,
    '\\h': '[ \\t]',
    '\\R': '(?:\\r\\n|[\\n\\r])',
  };
  const pattern = source
    .slice(prefix.length)
    .replaceAll(BODY_START, '^')
    .replaceAll(PCRE_TOKEN, (token) => replacements[token] ?? (/^\[./.test(token) ? convertClass(token) : token));
  const [syntax] = /\\[aeghovzACEGHKNQRVXZ]|\\x\{|\[:\^?\w+:\]/.exec(withoutEscapedSyntax(pattern)) ?? [];
  const option = options.find((word) => !Object.hasOwn(FLAGS, word) && word !== 'dollar_endonly');
  return { pattern: flags === '' ? pattern : `(?${flags}:${pattern})`, untranslatable: syntax ?? option };
}

function convertClass(token: string): string {
  return token
    .replace(/^(\[\^?)\]/, '$1\\]')
    .replaceAll(/\[:([a-z]+):\]/g, (whole, name: string) => POSIX_CLASSES[name] ?? whole);
}

export function convertToPcre(source: string): ConvertedPattern {
  const [syntax] = /\\[upPv]|\[\^?\]/.exec(withoutEscapedSyntax(source)) ?? [];
  const untranslatable = syntax ?? (hasEndAnchor(source) ? '$' : undefined);
  if (hasMultilineGroup(source)) return { pattern: source, untranslatable };
  const pattern = source.replaceAll(JAVASCRIPT_TOKEN, (token) => (token === '^' ? BODY_START : token));
  return { pattern, untranslatable };
}

export function hasEndAnchor(source: string): boolean {
  return !hasMultilineGroup(source) && (source.match(JAVASCRIPT_TOKEN)?.includes('$') ?? false);
}

function hasMultilineGroup(source: string): boolean {
  return /\(\?[is]*m[is]*:/.test(source);
}

function withoutEscapedSyntax(source: string): string {
  return source.replaceAll(/\\[\\[]/g, '');
}

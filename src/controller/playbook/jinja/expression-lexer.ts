/** Splits a Jinja expression into tokens with their offsets. */
import { TemplateError } from './template-error.ts';

export interface Token {
  readonly kind: 'name' | 'number' | 'string' | 'sign' | 'end';
  /** The text of the token. For a string literal, this is the value with its escape sequences decoded. */
  readonly text: string;
  readonly offset: number;
}

const TOKEN =
  /\s+|([A-Za-z_]\w*)|(\d+(?:_\d+)*(?:\.\d+(?:[eE][+-]?\d+)?|[eE][+-]?\d+)?)|'((?:[^'\\]|\\[\s\S])*)'|"((?:[^"\\]|\\[\s\S])*)"|(\*\*|\/\/|[=!<>]=|[-+*/%~|.,:()[\]{}<>=])/y;

/**
 * Splits a Jinja expression into tokens.
 * @param from the offset of `text` in the template, which is added to the token offsets
 */
export function tokenizeExpression(text: string, from = 0): Token[] {
  const tokens: Token[] = [];
  TOKEN.lastIndex = 0;
  while (TOKEN.lastIndex < text.length) {
    const at = TOKEN.lastIndex;
    const match = TOKEN.exec(text);
    if (match === null) throw new TemplateError(describeBadCharacter(text[at] ?? ''), from + at);
    const offset = from + at;
    const [, name, number, single, double, sign] = match;
    const quoted = single ?? double;
    if (name !== undefined) tokens.push({ kind: 'name', text: name, offset });
    else if (number !== undefined) tokens.push({ kind: 'number', text: number.replaceAll('_', ''), offset });
    else if (quoted !== undefined) tokens.push({ kind: 'string', text: unescapeString(quoted), offset });
    else if (sign !== undefined) tokens.push({ kind: 'sign', text: sign, offset });
  }
  return [...tokens, { kind: 'end', text: '', offset: from + text.length }];
}

function describeBadCharacter(character: string): string {
  return /['"]/.test(character) ? 'missing closing quote' : `unexpected character '${character}' in the expression`;
}

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r', '0': '\0', a: '\x07', b: '\b', f: '\f' };

/**
 * Decodes escape sequences like Python. Unknown sequences such as `\d` stay unchanged, because regular expressions need
 * them.
 */
function unescapeString(text: string): string {
  return text.replace(/\\(?:x([\da-fA-F]{2})|u([\da-fA-F]{4})|([\s\S]))/g, (all, hex, unicode, item) => {
    const code: string | undefined = hex ?? unicode;
    if (code !== undefined) return String.fromCharCode(Number.parseInt(code, 16));
    if (item === '\n') return '';
    return '\\\'"'.includes(item) ? item : (ESCAPES[item] ?? all);
  });
}

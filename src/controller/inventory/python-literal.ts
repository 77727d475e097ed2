/**
 * Parses values in INI inventories. As in Ansible, a value is converted if Python's `ast.literal_eval` accepts it. Any
 * other value stays a string. For example, `True`, `5`, `['a', 'b']` and `{'x': 1}` are converted, while `true`, `yes`,
 * `0644` and `10.0.0.1` stay strings.
 */

import { createDict, type ExactNumber, toExactNumber } from '../../model/config/parser/ansible-values.ts';

const MAX_DEPTH = 32;
const NUMBER =
  /[-+]?(?:0[xX][0-9a-fA-F]+|0[oO][0-7]+|0[bB][01]+|(?:\d[\d_]*\.?[\d_]*|\.\d[\d_]*)(?:[eE][-+]?\d+)?)(?![\w.])/y;
const STRING = /[bBuUrR]?(?:'((?:[^'\\\n]|\\[\s\S])*)'|"((?:[^"\\\n]|\\[\s\S])*)")/y;
const CONSTANTS: Readonly<Record<string, boolean | null>> = { True: true, False: false, None: null };

/** Thrown when the text is not a Python literal. This error is always caught within this file. */
class NotALiteralError extends Error {}

export function parseIniValue(text: string): unknown {
  const parser = new LiteralParser(text.trim());
  try {
    const value = parser.valueOrTuple();
    return parser.isAtEnd() ? value : text;
  } catch (error) {
    if (error instanceof NotALiteralError) return text;
    throw error;
  }
}

class LiteralParser {
  readonly #text: string;
  #position = 0;

  constructor(text: string) {
    this.#text = text;
  }

  /** Returns true if the rest of the input is empty or contains only whitespace and a comment. */
  isAtEnd(): boolean {
    return /^\s*(?:#.*)?$/.test(this.#text.slice(this.#position));
  }

  /** At the top level, a tuple needs no parentheses: `80,443`. */
  valueOrTuple(): unknown {
    const items = [this.value(0)];
    if (!this.#accept(',')) return items[0];
    while (!this.isAtEnd()) {
      items.push(this.value(1));
      if (!this.#accept(',')) break;
    }
    return items;
  }

  value(depth: number): unknown {
    if (depth > MAX_DEPTH) throw new NotALiteralError();
    if (this.#accept('[')) return this.#parseItems(']', depth);
    if (this.#accept('(')) return this.#parseItems(')', depth);
    if (this.#accept('{')) return this.#parseMapping(depth);
    const text = this.#match(STRING);
    if (text !== null) return this.#parseStrings(text);
    const word = this.#match(/(?:True|False|None)(?!\w)/y)?.[0];
    if (word !== undefined) return CONSTANTS[word];
    return parseNumber(this.#match(NUMBER)?.[0]);
  }

  /** Parses one or more adjacent string literals and concatenates them, as Python does. */
  #parseStrings(first: RegExpExecArray): string {
    let all = '';
    for (let match: RegExpExecArray | null = first; match !== null; match = this.#match(STRING)) {
      const isRaw = /^r/i.test(match[0]);
      const inside = match[1] ?? match[2] ?? '';
      all += isRaw ? inside : unescapeString(inside);
    }
    return all;
  }

  #parseItems(end: string, depth: number): unknown {
    const items: unknown[] = [];
    let hasComma = false;
    while (!this.#accept(end)) {
      if (items.length > 0 && !hasComma) throw new NotALiteralError();
      items.push(this.value(depth + 1));
      hasComma = this.#accept(',');
    }
    return end === ')' && items.length === 1 && !hasComma ? items[0] : items;
  }

  #parseMapping(depth: number): unknown {
    const entries: [unknown, unknown][] = [];
    let hasComma = true;
    while (!this.#accept('}')) {
      if (!hasComma) throw new NotALiteralError();
      const key = this.value(depth + 1);
      if (!this.#accept(':')) throw new NotALiteralError();
      entries.push([key, this.value(depth + 1)]);
      hasComma = this.#accept(',');
    }
    return createDict(entries);
  }

  #accept(sign: string): boolean {
    this.#match(/\s*/y);
    if (!this.#text.startsWith(sign, this.#position)) return false;
    this.#position += sign.length;
    return true;
  }

  #match(pattern: RegExp): RegExpExecArray | null {
    const start = /\s*/y;
    start.lastIndex = this.#position;
    pattern.lastIndex = this.#position + (start.exec(this.#text)?.[0].length ?? 0);
    const found = pattern.exec(this.#text);
    if (found !== null) this.#position = pattern.lastIndex;
    return found;
  }
}

function parseNumber(text: string | undefined): number | ExactNumber {
  const digits = text?.replaceAll('_', '');
  // Reject integers with a leading zero, such as 0644. Python rejects them too, because they could be mistaken for
  // octal numbers.
  if (digits === undefined || /^[-+]?0\d*[1-9]\d*$/.test(digits)) throw new NotALiteralError();
  const value = Number(digits.replace(/^[-+]/, ''));
  if (Number.isNaN(value)) throw new NotALiteralError();
  return toExactNumber(digits.startsWith('-') ? -value : value, digits);
}

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r', '\n': '', 0: '\0' };

function unescapeString(text: string): string {
  return text.replace(/\\(?:x([0-9a-fA-F]{2})|u([0-9a-fA-F]{4})|([\s\S]))/g, (all, byte, unit, letter) => {
    if (letter === undefined) return String.fromCharCode(Number.parseInt(byte ?? unit, 16));
    return ESCAPES[letter] ?? (/['"\\]/.test(letter) ? letter : all);
  });
}

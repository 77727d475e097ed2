/**
 * Values of INI inventories: Ansible takes what Python's `ast.literal_eval` understands as that value, and anything else as
 * text. So `True`, `5`, `['a', 'b']` and `{'x': 1}` have types; `true`, `yes`, `0644` and `10.0.0.1` are texts.
 */

const DEEPEST = 32;
const NUMBER =
  /[-+]?(?:0[xX][0-9a-fA-F]+|0[oO][0-7]+|0[bB][01]+|(?:\d[\d_]*\.?[\d_]*|\.\d[\d_]*)(?:[eE][-+]?\d+)?)(?![\w.])/y;
const STRING = /[bBuUrR]?(?:'((?:[^'\\\n]|\\[\s\S])*)'|"((?:[^"\\\n]|\\[\s\S])*)")/y;
const NAMES: Readonly<Record<string, boolean | null>> = { True: true, False: false, None: null };

/** Thrown inside this file alone: the text is no literal. */
class NoLiteral extends Error {}

export function iniValue(text: string): unknown {
  const reader = new Reader(text.trim());
  try {
    const value = reader.value(0);
    return reader.isAtEnd() ? value : text;
  } catch (error) {
    if (error instanceof NoLiteral) return text;
    throw error;
  }
}

/** A cursor over the text. */
class Reader {
  readonly #text: string;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  /** A comment may follow. */
  isAtEnd(): boolean {
    return /^\s*(?:#.*)?$/.test(this.#text.slice(this.#at));
  }

  value(depth: number): unknown {
    if (depth > DEEPEST) throw new NoLiteral();
    if (this.#takes('[')) return this.#items(']', depth);
    if (this.#takes('(')) return this.#items(')', depth);
    if (this.#takes('{')) return this.#mapping(depth);
    const text = this.#match(STRING);
    if (text !== null) return this.#strings(text);
    const word = this.#match(/(?:True|False|None)(?!\w)/y)?.[0];
    if (word !== undefined) return NAMES[word];
    return numberOf(this.#match(NUMBER)?.[0]);
  }

  /** Texts beside one another are one. */
  #strings(first: RegExpExecArray): string {
    let all = '';
    for (let one: RegExpExecArray | null = first; one !== null; one = this.#match(STRING)) {
      const isRaw = /^r/i.test(one[0]);
      const inside = one[1] ?? one[2] ?? '';
      all += isRaw ? inside : unescaped(inside);
    }
    return all;
  }

  #items(end: string, depth: number): unknown {
    const items: unknown[] = [];
    let hasComma = false;
    while (!this.#takes(end)) {
      if (items.length > 0 && !hasComma) throw new NoLiteral();
      items.push(this.value(depth + 1));
      hasComma = this.#takes(',');
    }
    return end === ')' && items.length === 1 && !hasComma ? items[0] : items;
  }

  #mapping(depth: number): unknown {
    const entries: [string, unknown][] = [];
    let hasComma = true;
    while (!this.#takes('}')) {
      if (!hasComma) throw new NoLiteral();
      const key = this.value(depth + 1);
      if (!this.#takes(':')) throw new NoLiteral();
      entries.push([String(key), this.value(depth + 1)]);
      hasComma = this.#takes(',');
    }
    return Object.fromEntries(entries);
  }

  #takes(sign: string): boolean {
    this.#match(/\s*/y);
    if (!this.#text.startsWith(sign, this.#at)) return false;
    this.#at += sign.length;
    return true;
  }

  #match(pattern: RegExp): RegExpExecArray | null {
    const start = /\s*/y;
    start.lastIndex = this.#at;
    pattern.lastIndex = this.#at + (start.exec(this.#text)?.[0].length ?? 0);
    const found = pattern.exec(this.#text);
    if (found !== null) this.#at = pattern.lastIndex;
    return found;
  }
}

function numberOf(text: string | undefined): number {
  const digits = text?.replaceAll('_', '');
  // Python refuses 0644, so that nobody takes it for octal.
  if (digits === undefined || /^[-+]?0\d*[1-9]\d*$/.test(digits)) throw new NoLiteral();
  const value = Number(digits.replace(/^[-+]/, ''));
  if (Number.isNaN(value)) throw new NoLiteral();
  return digits.startsWith('-') ? -value : value;
}

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r', '\n': '', 0: '\0' };

function unescaped(text: string): string {
  return text.replace(/\\(?:x([0-9a-fA-F]{2})|u([0-9a-fA-F]{4})|([\s\S]))/g, (all, byte, unit, letter) => {
    if (letter === undefined) return String.fromCharCode(Number.parseInt(byte ?? unit, 16));
    return ESCAPES[letter] ?? (/['"\\]/.test(letter) ? letter : all);
  });
}

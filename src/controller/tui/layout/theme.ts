/**
 * How things look: sixteen-colour codes only, which follow the terminal's own theme, light or dark, and beside every colour a word or
 * a sign, so that nothing is lost without colours.
 */

export type Tone = 'good' | 'bad' | 'attention' | 'dim' | 'strong' | 'head' | 'plain';

export interface Theme {
  readonly hasColor: boolean;
  paint(tone: Tone, text: string): string;
  /** The line on which the keys act; it has a sign of its own, too. */
  selected(text: string): string;
  readonly sign: Symbols;
}

export interface Symbols {
  readonly master: string;
  readonly backup: string;
  readonly fault: string;
  readonly unknown: string;
  readonly alarm: string;
  readonly selected: string;
  readonly marked: string;
  readonly up: string;
  readonly down: string;
  readonly more: string;
  readonly to: string;
  readonly rule: string;
  /** Eight heights, the lowest first. */
  readonly bars: readonly string[];
}

const UNICODE: Symbols = {
  master: '●',
  backup: '○',
  fault: '✗',
  unknown: '?',
  alarm: '▲',
  selected: '▶',
  marked: '✓',
  up: '▲',
  down: '▼',
  more: '…',
  to: '→',
  rule: '─',
  bars: [...'▁▂▃▄▅▆▇█'],
};

const ASCII: Symbols = {
  master: '*',
  backup: 'o',
  fault: 'x',
  unknown: '?',
  alarm: '!',
  selected: '>',
  marked: '+',
  up: '^',
  down: 'v',
  more: '~',
  to: '->',
  rule: '-',
  bars: [...'__..--^^'],
};

/** Select Graphic Rendition (ECMA-48 8.3.117): on and off. */
const CODES: Readonly<Record<Exclude<Tone, 'plain'>, readonly [string, string]>> = {
  good: ['32', '39'],
  bad: ['1;31', '22;39'],
  attention: ['33', '39'],
  dim: ['2', '22'],
  strong: ['1', '22'],
  head: ['1;4', '22;24'],
};

export function createTheme({ color, ascii }: { readonly color: boolean; readonly ascii: boolean }): Theme {
  const applyCodes = ([on, off]: readonly [string, string], text: string): string =>
    color && text !== '' ? `\x1b[${on}m${text}\x1b[${off}m` : text;
  return {
    hasColor: color,
    paint: (tone, text) => (tone === 'plain' ? text : applyCodes(CODES[tone], text)),
    selected: (text) => applyCodes(['7', '27'], text),
    sign: ascii ? ASCII : UNICODE,
  };
}

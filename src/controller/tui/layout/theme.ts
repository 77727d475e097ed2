/**
 * Colours and symbols of the UI. Uses only the 16 basic colours, which follow the terminal's light or dark theme. Every
 * colour comes with a word or symbol, so the UI also works without colour.
 */

export type Tone =
  'good' | 'bad' | 'attention' | 'dim' | 'strong' | 'head' | 'title' | 'accent' | 'secondAccent' | 'plain';

export interface Theme {
  readonly hasColor: boolean;
  paint(tone: Tone, text: string): string;
  /**
   * Highlights the text of the selected line. A symbol also marks that line, so the selection is visible without
   * colour.
   */
  selected(text: string): string;
  readonly symbols: Symbols;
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
  /** Sparkline bars in eight heights, lowest first. */
  readonly bars: readonly string[];
  /** The cells of an area graph, from the least filled to the full one. */
  readonly graph: readonly string[];
  readonly meter: Readonly<Record<'full' | 'empty' | 'mark', string>>;
  readonly frame: Readonly<Record<'side' | 'topLeft' | 'topRight' | 'bottomLeft' | 'bottomRight', string>>;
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
  graph: [...'⣀⣤⣶⣿'],
  meter: { full: '■', empty: '·', mark: '┃' },
  frame: { side: '│', topLeft: '╭', topRight: '╮', bottomLeft: '╰', bottomRight: '╯' },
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
  graph: [...'_.:#'],
  meter: { full: '#', empty: '.', mark: '|' },
  frame: { side: '|', topLeft: '+', topRight: '+', bottomLeft: '+', bottomRight: '+' },
};

/** The codes that switch each style on and off (Select Graphic Rendition, ECMA-48 8.3.117). */
const CODES: Readonly<Record<Exclude<Tone, 'plain'>, readonly [string, string]>> = {
  good: ['32', '39'],
  bad: ['1;31', '22;39'],
  attention: ['33', '39'],
  dim: ['2', '22'],
  strong: ['1', '22'],
  head: ['1;4', '22;24'],
  title: ['1;36', '22;39'],
  accent: ['36', '39'],
  secondAccent: ['35', '39'],
};

// biome-ignore lint/suspicious/noControlCharactersInRegex: the pattern must match control characters
const STYLE_CODE = /\x1b\[[\d;]*m/g;

export function removeStyles(text: string): string {
  return text.replace(STYLE_CODE, '');
}

export function createTheme({ color, ascii }: { readonly color: boolean; readonly ascii: boolean }): Theme {
  const applyCodes = ([on, off]: readonly [string, string], text: string): string =>
    color && text !== '' ? `\x1b[${on}m${text}\x1b[${off}m` : text;
  return {
    hasColor: color,
    paint: (tone, text) => (tone === 'plain' ? text : applyCodes(CODES[tone], text)),
    selected: (text) => applyCodes(['7', '27'], text),
    symbols: ascii ? ASCII : UNICODE,
  };
}

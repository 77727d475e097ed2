/** Semantic text colours. Uses only the 16 basic colours, which follow the terminal's light or dark theme. */

/** Each function returns its text unchanged if colour is disabled. */
export interface Style {
  added(text: string): string;
  changed(text: string): string;
  removed(text: string): string;
  good(text: string): string;
  bad(text: string): string;
  attention(text: string): string;
  dim(text: string): string;
  bold(text: string): string;
}

/** Select Graphic Rendition (ECMA-48 8.3.117): on and off codes. */
const CODES = {
  added: [32, 39],
  changed: [33, 39],
  removed: [31, 39],
  good: [32, 39],
  bad: [31, 39],
  attention: [33, 39],
  dim: [2, 22],
  bold: [1, 22],
} as const satisfies Record<keyof Style, readonly [number, number]>;

export function createStyle(color: boolean): Style {
  const paint =
    ([on, off]: readonly [number, number]) =>
    (text: string): string =>
      color && text !== '' ? `\x1b[${on}m${text}\x1b[${off}m` : text;
  return {
    added: paint(CODES.added),
    changed: paint(CODES.changed),
    removed: paint(CODES.removed),
    good: paint(CODES.good),
    bad: paint(CODES.bad),
    attention: paint(CODES.attention),
    dim: paint(CODES.dim),
    bold: paint(CODES.bold),
  };
}

/** Colour is used only on a terminal, and is disabled by --no-color or a non-empty NO_COLOR (no-color.org). */
export function shouldUseColor(
  isTty: boolean,
  allowed: boolean,
  env: Readonly<Record<string, string | undefined>>,
): boolean {
  return isTty && allowed && !env['NO_COLOR'] && env['TERM'] !== 'dumb';
}

/** The locale determines the terminal's encoding (see locale(7)). If none is set, the C locale applies. */
export function isUtf8Locale(env: Readonly<Record<string, string | undefined>>): boolean {
  return /utf-?8/i.test(env['LC_ALL'] || env['LC_CTYPE'] || env['LANG'] || '');
}

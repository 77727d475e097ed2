/**
 * Text colours, named after their meaning. Uses only the 16 basic colours, which follow the terminal's light or dark
 * theme.
 */
import { styleText } from 'node:util';

/**
 * Functions that colour text according to its meaning. Each function returns the text unchanged if colour is disabled.
 */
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

export function createStyle(color: boolean): Style {
  const paint =
    (format: Parameters<typeof styleText>[0]) =>
    (text: string): string =>
      color && text !== '' ? styleText(format, text, { validateStream: false }) : text;
  return {
    added: paint('green'),
    changed: paint('yellow'),
    removed: paint('red'),
    good: paint('green'),
    bad: paint('red'),
    attention: paint('yellow'),
    dim: paint('dim'),
    bold: paint('bold'),
  };
}

/**
 * Returns true if output should be coloured. Colour is used only on a terminal. The --no-color option or a non-empty
 * NO_COLOR variable (no-color.org) disables colour.
 */
export function shouldUseColor(
  isTty: boolean,
  allowed: boolean,
  env: Readonly<Record<string, string | undefined>>,
): boolean {
  return isTty && allowed && !env['NO_COLOR'] && env['TERM'] !== 'dumb';
}

/**
 * Whether the terminal uses UTF-8, according to the locale (see locale(7)). If no locale is set, the C locale applies.
 */
export function isUtf8Locale(env: Readonly<Record<string, string | undefined>>): boolean {
  return /utf-?8/i.test(env['LC_ALL'] || env['LC_CTYPE'] || env['LANG'] || '');
}

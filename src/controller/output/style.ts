/** Text colours, named after their meaning. The 16 basic colours follow the terminal's theme. */
import { styleText } from 'node:util';

/** Each function returns the text unchanged if colour is disabled. */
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

/** Only a terminal gets colour, unless --no-color or a non-empty NO_COLOR (no-color.org) forbids it. */
export function shouldUseColor(
  isTty: boolean,
  allowed: boolean,
  env: Readonly<Record<string, string | undefined>>,
): boolean {
  return isTty && allowed && !env['NO_COLOR'] && env['TERM'] !== 'dumb';
}

/** Without a locale, the C locale applies (locale(7)). */
export function isUtf8Locale(env: Readonly<Record<string, string | undefined>>): boolean {
  return /utf-?8/i.test(env['LC_ALL'] || env['LC_CTYPE'] || env['LANG'] || '');
}

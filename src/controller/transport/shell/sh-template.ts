/**
 * A template tag for shell text that quotes every interpolated value:
 *
 * sh`[ -e ${path} ] || mkdir -p -- ${path}`
 *
 * Backslashes are passed to the shell unchanged, as with String.raw.
 */
import { quoteProgram } from './quote.ts';

/** Safely quoted shell text. Create it only with `sh`. */
export interface ShellText {
  readonly shell: string;
}

/**
 * A value that can be interpolated into an `sh` template. A word or a list of words is quoted. ShellText is inserted
 * unchanged. null and undefined insert nothing.
 */
export type ShellValue = string | number | readonly string[] | ShellText | null | undefined;

/**
 * Builds shell text from a template literal, and quotes the interpolated values.
 * @throws UnquotableError if a value contains a NUL byte
 */
export function sh(parts: TemplateStringsArray, ...values: readonly ShellValue[]): ShellText {
  const text = parts.raw.map((part, index) => part + (index < values.length ? renderValue(values[index]) : ''));
  return { shell: text.join('') };
}

/** Joins shell texts with newlines and skips nulls. */
export function joinShellLines(...texts: readonly (ShellText | null)[]): ShellText {
  return { shell: texts.flatMap((text) => (text === null ? [] : [text.shell])).join('\n') };
}

function renderValue(value: ShellValue): string {
  if (value === null || value === undefined) return '';
  if (typeof value === 'string') return quoteProgram(value);
  if (typeof value === 'number') return String(value);
  return 'shell' in value ? value.shell : value.map(quoteProgram).join(' ');
}

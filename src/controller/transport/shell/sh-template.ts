/**
 * Text for sh, written as a template in which every value is quoted by construction:
 *
 *     sh`[ -e ${path} ] || mkdir -p -- ${path}`
 *
 * Backslashes are the shell's own, as in String.raw.
 */
import { quoteProgram } from './quote.ts';

/** Text that a shell may run; only `sh` makes it. */
export interface ShellText {
  readonly shell: string;
}

/** A word, several words, or text that is one already and stands as it is; null and undefined: nothing. */
export type ShellValue = string | number | readonly string[] | ShellText | null | undefined;

/** @throws UnquotableError for NUL bytes. */
export function sh(parts: TemplateStringsArray, ...values: readonly ShellValue[]): ShellText {
  const text = parts.raw.map((part, index) => part + (index < values.length ? renderValue(values[index]) : ''));
  return { shell: text.join('') };
}

/** Several texts, one after the other. */
export function joinShellLines(...texts: readonly (ShellText | null)[]): ShellText {
  return { shell: texts.flatMap((text) => (text === null ? [] : [text.shell])).join('\n') };
}

function renderValue(value: ShellValue): string {
  if (value === null || value === undefined) return '';
  if (typeof value === 'string') return quoteProgram(value);
  if (typeof value === 'number') return String(value);
  return 'shell' in value ? value.shell : value.map(quoteProgram).join(' ');
}

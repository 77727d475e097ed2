/** Live values below /proc/sys. */
import type { FileContents } from './file-contents.ts';

const ROOT = '/proc/sys/';

/** sysctl(8): in a dotted key, a dot within a name is written as a slash; in a path it is the other way round. */
export function toSysctlPath(key: string): string {
  return `${ROOT}${swapDotsAndSlashes(key)}`;
}

function swapDotsAndSlashes(text: string): string {
  return text.replaceAll(/[./]/g, (letter) => (letter === '.' ? '/' : '.'));
}

/** Single spaces between the words of a value, as it is written in a topology. */
export function normalizeSysctlValue(value: string): string {
  return value.trim().split(/\s+/).join(' ');
}

/** By key; those that do not exist are missing. */
export function parseSysctls(texts: FileContents): Record<string, string> {
  return Object.fromEntries(
    Object.entries(texts).flatMap(([path, text]) =>
      path.startsWith(ROOT) ? [[swapDotsAndSlashes(path.slice(ROOT.length)), normalizeSysctlValue(text)]] : [],
    ),
  );
}

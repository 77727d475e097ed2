/** Reads current sysctl values from /proc/sys. */
import type { FileContents } from './file-contents.ts';

const ROOT = '/proc/sys/';

/** Converts a key to its path. A dot inside a name is a slash in the key, and a dot in the path (sysctl(8)). */
export function toSysctlPath(key: string): string {
  return `${ROOT}${swapDotsAndSlashes(key)}`;
}

function swapDotsAndSlashes(text: string): string {
  return text.replaceAll(/[./]/g, (letter) => (letter === '.' ? '/' : '.'));
}

/** Collapses whitespace to single spaces, as in the topology. */
export function normalizeSysctlValue(value: string): string {
  return value.trim().split(/\s+/).join(' ');
}

/** Returns the values by key. Keys that do not exist on the host are omitted. */
export function parseSysctls(texts: FileContents): Record<string, string> {
  return Object.fromEntries(
    Object.entries(texts).flatMap(([path, text]) =>
      path.startsWith(ROOT) ? [[swapDotsAndSlashes(path.slice(ROOT.length)), normalizeSysctlValue(text)]] : [],
    ),
  );
}

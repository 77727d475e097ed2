/** Reads current sysctl values from /proc/sys. */
import { normalizeSysctlValue, swapDotsAndSlashes } from '../../../model/sysctl-conf.ts';
import type { FileContents } from './file-contents.ts';

const ROOT = '/proc/sys/';

/** A dot inside a name, such as `eth0.100`, is a slash in the key but a dot in the path (sysctl(8)). */
export function toSysctlPath(key: string): string {
  return `${ROOT}${swapDotsAndSlashes(key)}`;
}

/** Returns the values by key. Keys that do not exist on the host are omitted. */
export function parseSysctls(texts: FileContents): Record<string, string> {
  return Object.fromEntries(
    Object.entries(texts).flatMap(([path, text]) =>
      path.startsWith(ROOT) ? [[swapDotsAndSlashes(path.slice(ROOT.length)), normalizeSysctlValue(text)]] : [],
    ),
  );
}

/** Extracts the cause of a failure from a program's stderr. */

/** Messages from strerror(3). A line that contains one of them is taken as the cause, even if more output follows. */
const SYSTEM_ERROR =
  /No space left on device|Disk quota exceeded|Read-only file system|Input\/output error|Cannot allocate memory|Permission denied|Operation not permitted/;

/** Returns the first line with a system error, or else the last line. */
export function extractErrorCause(stderr: string): string {
  const lines = stderr
    .trim()
    .split('\n')
    .map((line) => line.trim());
  return lines.find((line) => SYSTEM_ERROR.test(line)) ?? lines.at(-1) ?? '';
}

/** Returns a hint for a system error, or null if there is none. */
export function suggestRemedy(cause: string): string | null {
  if (/No space left on device|Disk quota exceeded/.test(cause))
    return 'Free some disk space on the host, then run the command again.';
  if (/Read-only file system|Input\/output error/.test(cause)) return 'Check dmesg on the host for disk errors.';
  if (/Cannot allocate memory/.test(cause)) return 'Free some memory on the host, then run the command again.';
  return null;
}

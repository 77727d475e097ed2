/** Extracts the cause of a failure from a program's stderr. */

/**
 * Matches common system error messages from strerror(3). A line of stderr that contains such a message is taken as the
 * cause of the failure, even if more output follows.
 */
const SYSTEM_ERROR =
  /No space left on device|Disk quota exceeded|Read-only file system|Input\/output error|Cannot allocate memory|Permission denied|Operation not permitted/;

/**
 * Returns the line of stderr that best explains a failure: the first line with a system error, or else the last line.
 */
export function extractErrorCause(stderr: string): string {
  const lines = stderr
    .trim()
    .split('\n')
    .map((line) => line.trim());
  return lines.find((line) => SYSTEM_ERROR.test(line)) ?? lines.at(-1) ?? '';
}

/**
 * Returns advice on how to fix a system error such as a full disk. Returns null if no advice is known for the error.
 */
export function suggestRemedy(cause: string): string | null {
  if (/No space left on device|Disk quota exceeded/.test(cause))
    return 'Free some disk space on the host, then run the command again.';
  if (/Read-only file system|Input\/output error/.test(cause)) return 'Check dmesg on the host for disk errors.';
  if (/Cannot allocate memory/.test(cause)) return 'Free some memory on the host, then run the command again.';
  return null;
}

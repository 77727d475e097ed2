/**
 * The file in /etc/sysctl.d. It holds the values for the next boot and records the original values, so that they can be
 * restored when a setting is no longer needed.
 */
import { RECORD_MARK } from './managed-file.ts';

/** Maps each key to its original value, or to null if the key did not exist (the module was not loaded). */
export type OriginalSysctls = Readonly<Record<string, string | null>>;

/**
 * @param transient - sysctls of interfaces that exist only while the agent runs; no original value is recorded for them
 */
export function renderSysctlFile(
  sysctls: Readonly<Record<string, string>>,
  originals: OriginalSysctls,
  transient: Readonly<Record<string, string>> = {},
): string {
  const keys = Object.keys(sysctls);
  const records = keys.map((key) => {
    const before = originals[key];
    return before == null ? `${RECORD_MARK} was ${key}` : `${RECORD_MARK} was ${key} ${before}`;
  });
  // With a leading minus sign, a key that does not exist yet (its module loads later) is not an error (sysctl.d(5)).
  const settings = Object.entries({ ...transient, ...sysctls }).map(([key, value]) => `-${key} = ${value}`);
  return `${[...records, ...settings].join('\n')}\n`;
}

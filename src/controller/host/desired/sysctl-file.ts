/**
 * Generates lvsctl's file in /etc/sysctl.d. The file contains the values for the next boot. It also lists the original
 * values, so that lvsctl can restore a value when a setting is no longer needed.
 */
import { RECORD_MARK } from './managed-file.ts';

/**
 * Maps each sysctl key to the value that it had before lvsctl changed it. The value is null if the key did not exist,
 * because its module was not loaded.
 */
export type OriginalSysctls = Readonly<Record<string, string | null>>;

/**
 * Returns the content of lvsctl's sysctl.d file.
 * @param transient - sysctls of interfaces that exist only while the agent runs; no original value is saved for them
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

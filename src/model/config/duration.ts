/**
 * Parses durations such as `5s`. This module is separate from the YAML parser, because the agent parses durations but
 * does not load the YAML library.
 */

const MS_PER_UNIT: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };
export const DURATION_PATTERN = /^(\d{1,12}(?:\.\d{1,3})?)(ms|s|m|h|d)$/;

/** Converts `250ms`, `1s`, `1.5s`, `5m`, `2h` or `14d` to milliseconds. Returns undefined for invalid input. */
export function parseDuration(text: string): number | undefined {
  const [, amount, unit] = DURATION_PATTERN.exec(text) ?? [];
  const factor = unit === undefined ? undefined : MS_PER_UNIT[unit];
  if (amount === undefined || factor === undefined) return undefined;
  const ms = Math.round(Number(amount) * factor * 1000) / 1000;
  return Number.isInteger(ms) ? ms : undefined;
}

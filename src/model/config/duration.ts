/** Parses and formats durations such as `5s`. */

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

/** Formats milliseconds with the largest unit that gives a whole number, such as `10m`. */
export function formatDuration(ms: number): string {
  if (ms === 0) return '0s';
  const [unit, size] = Object.entries(MS_PER_UNIT).findLast(([, unitMs]) => ms % unitMs === 0) ?? ['ms', 1];
  return `${ms / size}${unit}`;
}

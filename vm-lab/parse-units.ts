/** Parses the durations (`50ms`, `3s`, `2m`) and percentages (`10%`) of the lab's command line. */
import { LabError } from './lab-error.ts';

const UNIT_MS: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000 };

/**
 * Parses a duration such as `50ms` and returns it in milliseconds.
 * @throws LabError unless the text is a number followed by a unit
 */
export function parseDurationMs(text: string): number {
  const [, amount = '', unit = ''] = /^(\d+(?:\.\d+)?)(ms|s|m)$/.exec(text) ?? [];
  const factor = UNIT_MS[unit];
  if (factor === undefined)
    throw new LabError(`invalid duration ${JSON.stringify(text)}: expected a value such as 50ms, 3s or 2m`, {
      code: 5,
    });
  return Number(amount) * factor;
}

/**
 * Parses a percentage such as `10%`.
 * @throws LabError unless the text is between 0% and 100%
 */
export function parsePercent(text: string): number {
  const [, amount] = /^(\d+(?:\.\d+)?)%$/.exec(text) ?? [];
  const percent = Number(amount);
  if (!(percent <= 100))
    throw new LabError(`invalid packet loss ${JSON.stringify(text)}: expected a value from 0% to 100%`, { code: 5 });
  return percent;
}

/** Parses the options of the benchmarks that take only numbers, `--json` and `--help`. */
import { parseArgs } from 'node:util';

/** @param defaults - every numeric option with its default value */
export function parseNumericOptions<Name extends string>(
  args: readonly string[],
  defaults: Readonly<Record<Name, number>>,
): { readonly numbers: Readonly<Record<Name, number>>; readonly json: boolean; readonly help: boolean } {
  const names = Object.keys(defaults) as Name[];
  const options = Object.fromEntries(names.map((name) => [name, { type: 'string' as const }]));
  const flag = { type: 'boolean' } as const;
  const parsed = parseArgs({ args: [...args], options: { ...options, json: flag, help: flag }, strict: true });
  const values: Readonly<Record<string, string | boolean | undefined>> = parsed.values;
  const numbers = Object.fromEntries(names.map((name) => [name, parseCount(values[name], defaults[name], name)]));
  const isSet = (name: string): boolean => values[name] === true;
  return { numbers: numbers as Record<Name, number>, json: isSet('json'), help: isSet('help') };
}

/**
 * Like {@link parseNumericOptions}, but prints the usage and exits: with code 0 for `--help`, and code 5 for invalid
 * options.
 */
export function parseOptionsOrExit<Name extends string>(
  args: readonly string[],
  defaults: Readonly<Record<Name, number>>,
  usage: string,
) {
  try {
    const options = parseNumericOptions(args, defaults);
    if (!options.help) return options;
    console.log(usage);
    return process.exit(0);
  } catch (error) {
    console.error(`${error instanceof Error ? error.message : error}\n${usage}`);
    return process.exit(5);
  }
}

function parseCount(value: string | boolean | undefined, fallback: number, name: string): number {
  if (typeof value !== 'string') return fallback;
  if (!/^\d{1,6}$/.test(value)) throw new Error(`--${name}: expected a whole number, not ${value}`);
  return Number(value);
}

/** What filters and tests are: functions of a value and what stands in their brackets. */
import { textOf } from './python-values.ts';

/** What stands in the brackets. */
export interface Passed {
  readonly args: readonly unknown[];
  readonly named: Readonly<Record<string, unknown>>;
}

export type Filter = (value: unknown, passed: Passed) => unknown;
export type Filters = Readonly<Record<string, Filter>>;

/** The argument by its place or its name. */
export function passed({ args, named }: Passed, index: number, name: string, otherwise: unknown = undefined): unknown {
  if (index < args.length) return args[index];
  return Object.hasOwn(named, name) ? named[name] : otherwise;
}

export function passedText(from: Passed, index: number, name: string, otherwise = ''): string {
  const value = passed(from, index, name);
  return value === undefined ? otherwise : textOf(value);
}

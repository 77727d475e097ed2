/** What filters and tests are: functions of a value and what stands in their brackets. */
import { toText } from './python-values.ts';

/** What stands in the brackets. */
export interface CallArguments {
  readonly args: readonly unknown[];
  readonly named: Readonly<Record<string, unknown>>;
}

export type Filter = (value: unknown, args: CallArguments) => unknown;
export type Filters = Readonly<Record<string, Filter>>;

/** The argument by its place or its name. */
export function getArgument(
  { args, named }: CallArguments,
  index: number,
  name: string,
  fallback: unknown = undefined,
): unknown {
  if (index < args.length) return args[index];
  return Object.hasOwn(named, name) ? named[name] : fallback;
}

export function getTextArgument(call: CallArguments, index: number, name: string, fallback = ''): string {
  const value = getArgument(call, index, name);
  return value === undefined ? fallback : toText(value);
}

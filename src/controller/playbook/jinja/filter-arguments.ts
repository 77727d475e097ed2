/** The signature of Jinja filters and tests, and accessors for their arguments. */
import { toText } from './python-values.ts';

/** The positional and keyword arguments of a call. */
export interface CallArguments {
  readonly args: readonly unknown[];
  readonly named: Readonly<Record<string, unknown>>;
}

export type Filter = (value: unknown, args: CallArguments) => unknown;
export type Filters = Readonly<Record<string, Filter>>;

/** Returns an argument that may be passed by position or by name. */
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

/**
 * Declares the parameters of filters, tests, methods and functions, and binds the arguments of a call to them. An
 * argument that is not declared is an error, so none is ever ignored.
 */
import type { Dict } from '../../../model/config/parser/ansible-values.ts';
import { TemplateError } from './template-error.ts';
import { spendCharacters, spendItems, spendSteps } from './work-limits.ts';

export interface CallArguments {
  readonly args: readonly unknown[];
  readonly named: Dict;
}

/**
 * `parameters` has the names in Python's order, separated by spaces. `name?` is optional. `*` takes the remaining
 * positional arguments as a list, and `**` takes the remaining keyword arguments as a mapping. `run` receives the
 * arguments in the same order, with undefined for an omitted one.
 */
export type Builtin<Value = unknown> = readonly [
  parameters: string,
  run: (value: Value, ...args: readonly unknown[]) => unknown,
];
export type Builtins<Value = unknown> = Readonly<Record<string, Builtin<Value>>>;

/** @throws TemplateError if the arguments do not fit the parameters */
export function bindArguments(name: string, parameters: string, { args, named }: CallArguments): unknown[] {
  const declared = parameters === '' ? [] : parameters.split(' ');
  const names = declared.map((parameter) => parameter.replace('?', ''));
  const extra = Object.entries(named).filter(([key]) => !names.includes(key));
  const restAt = names.findIndex((parameter) => parameter.startsWith('*'));
  const positions = restAt === -1 ? names.length : restAt;
  if (args.length > positions && !names.includes('*'))
    throw new TemplateError(`${name} supports ${positions} positional arguments, not ${args.length}`);
  if (extra.length > 0 && !names.includes('**'))
    throw new TemplateError(`${name} does not support the argument '${extra[0]?.[0]}'`);
  return names.map((parameter, at) => {
    if (parameter.startsWith('*')) return parameter === '*' ? args.slice(at) : Object.fromEntries(extra);
    if (at < positions && at < args.length) return args[at];
    if (Object.hasOwn(named, parameter)) return named[parameter];
    if (declared[at] === parameter) throw new TemplateError(`${name} requires the argument '${parameter}'`);
    return undefined;
  });
}

export function callBuiltin<Value>(
  name: string,
  [parameters, run]: Builtin<Value>,
  value: Value,
  call: CallArguments,
): unknown {
  spendSteps(typeof value === 'string' ? 6 + value.length / 64 : 6);
  const result = run(value, ...bindArguments(name, parameters, call));
  if (typeof result === 'string' && result !== value) spendCharacters(result.length);
  else if (Array.isArray(result) && result !== value) spendItems(result.length);
  return result;
}

export function findBuiltin<Value>(table: Builtins<Value>, name: string): Builtin<Value> | undefined {
  return Object.hasOwn(table, name) ? table[name] : undefined;
}

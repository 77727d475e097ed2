/** An expression's tree → its value. Names are looked up when they are needed, so that what is not used need not exist. */

import type { Call, Expression } from './expression-parser.ts';
import type { Passed } from './filter-arguments.ts';
import { FILTERS } from './filter-registry.ts';
import { TESTS } from './is-tests.ts';
import { methodOf } from './python-methods.ts';
import {
  compare,
  given,
  isDict,
  isEqual,
  isIn,
  itemOf,
  itemsOf,
  repr,
  textOf,
  truth,
  Undefined,
} from './python-values.ts';
import { TemplateError } from './template-error.ts';

/** undefined: there is no such variable. */
export type Scope = (name: string) => unknown;

/** A function of templates, as a value: a macro, `lookup`. */
export interface Callable {
  readonly call: (passed: Passed) => unknown;
}

export function evaluate(expression: Expression, scope: Scope): unknown {
  try {
    return treeValue(expression, scope);
  } catch (error) {
    if (error instanceof TemplateError && error.offset !== null) throw error;
    if (error instanceof TemplateError) throw new TemplateError(error.message, expression.offset);
    throw error;
  }
}

function treeValue(expression: Expression, scope: Scope): unknown {
  switch (expression.kind) {
    case 'value':
      return expression.value;
    case 'name': {
      const value = scope(expression.name);
      return value === undefined ? new Undefined(`'${expression.name}'`) : value;
    }
    case 'list':
      return expression.items.map((item) => given(evaluate(item, scope)));
    case 'dict':
      return Object.fromEntries(
        expression.pairs.map(([key, value]) => [textOf(evaluate(key, scope)), given(evaluate(value, scope))]),
      );
    case 'not':
      return !truth(evaluate(expression.of, scope));
    case 'minus':
      return -numberOf(evaluate(expression.of, scope));
    case 'if':
      if (truth(evaluate(expression.when, scope))) return evaluate(expression.yes, scope);
      return expression.otherwise === null
        ? new Undefined('what follows a missing else', true)
        : evaluate(expression.otherwise, scope);
    case 'binary':
      return binary(expression, scope);
    case 'item':
      return itemOf(evaluate(expression.of, scope), given(evaluate(expression.key, scope)));
    case 'slice':
      return slice(expression, scope);
    case 'call':
      return call(expression, scope);
    case 'filter':
      return FILTERS[expression.name]?.(evaluate(expression.of, scope), passedOf(expression, scope));
    case 'test':
      return TESTS[expression.name]?.(evaluate(expression.of, scope), passedOf(expression, scope));
  }
}

function passedOf({ args, named }: Call, scope: Scope): Passed {
  return {
    args: args.map((arg) => evaluate(arg, scope)),
    named: Object.fromEntries(named.map(([name, arg]) => [name, evaluate(arg, scope)])),
  };
}

type Of<Kind> = Extract<Expression, { readonly kind: Kind }>;

function call(expression: Of<'call'>, scope: Scope): unknown {
  const { of } = expression;
  if (of.kind === 'item' && of.key.kind === 'value') {
    const owner = evaluate(of.of, scope);
    const method = methodOf(given(owner), String(of.key.value));
    if (method !== undefined) return method(...passedOf(expression, scope).args.map(given));
  }
  const callable = evaluate(of, scope);
  if (isCallable(callable)) return callable.call(passedOf(expression, scope));
  const name = of.kind === 'item' && of.key.kind === 'value' ? `.${of.key.value}` : of.kind === 'name' ? of.name : 'it';
  throw new TemplateError(`${name}() is no function that is known here`);
}

function isCallable(value: unknown): value is Callable {
  return isDict(value) && typeof value['call'] === 'function';
}

function slice({ of, parts }: Of<'slice'>, scope: Scope): unknown {
  const value = given(evaluate(of, scope));
  const [from, to, step] = parts.map((part) => (part === null ? undefined : numberOf(evaluate(part, scope))));
  const items = typeof value === 'string' ? [...value] : itemsOf(value);
  const cut = step === -1 ? items.toReversed() : items.slice(from, to).filter((_one, at) => at % (step || 1) === 0);
  return typeof value === 'string' ? cut.join('') : cut;
}

function binary({ sign, left, right }: Of<'binary'>, scope: Scope): unknown {
  const first = evaluate(left, scope);
  if (sign === 'or') return truth(first) ? first : evaluate(right, scope);
  if (sign === 'and') return truth(first) ? evaluate(right, scope) : first;
  return combined(sign, given(first), given(evaluate(right, scope)));
}

function combined(sign: string, left: unknown, right: unknown): unknown {
  switch (sign) {
    case '==':
      return isEqual(left, right);
    case '!=':
      return !isEqual(left, right);
    case '<':
      return compare(left, right) < 0;
    case '>':
      return compare(left, right) > 0;
    case '<=':
      return compare(left, right) <= 0;
    case '>=':
      return compare(left, right) >= 0;
    case 'in':
      return isIn(left, right);
    case '~':
      return textOf(left) + textOf(right);
    default:
      return calculated(sign, left, right);
  }
}

const LONGEST = 10_000_000;

function calculated(sign: string, left: unknown, right: unknown): unknown {
  if (sign === '+' && typeof left === 'string' && typeof right === 'string') return left + right;
  if (sign === '+' && Array.isArray(left) && Array.isArray(right)) return [...left, ...right];
  if (sign === '%' && typeof left === 'string') return FILTERS['format']?.(left, { args: [right].flat(), named: {} });
  if (sign === '*' && typeof left === 'string' && typeof right === 'number') return repeated(left, right);
  if (typeof left === 'string' || typeof right === 'string') {
    throw new TemplateError(
      `${repr(left)} ${sign} ${repr(right)}: texts do not calculate; use | int, or ~ to join them`,
    );
  }
  return SUMS[sign]?.(numberOf(left), numberOf(right));
}

const SUMS: Readonly<Record<string, (a: number, b: number) => number>> = {
  '+': (a, b) => a + b,
  '-': (a, b) => a - b,
  '*': (a, b) => a * b,
  '**': (a, b) => a ** b,
  '/': (a, b) => a / divisor(b),
  '//': (a, b) => Math.floor(a / divisor(b)),
  // As in Python, of the divisor's sign.
  '%': (a, b) => a - b * Math.floor(a / divisor(b)),
};

function divisor(value: number): number {
  if (value === 0) throw new TemplateError('division by zero');
  return value;
}

function repeated(text: string, times: number): string {
  if (text.length * times > LONGEST) throw new TemplateError('the text would be too long');
  return text.repeat(Math.max(0, Math.trunc(times)));
}

function numberOf(value: unknown): number {
  given(value);
  if (typeof value === 'number' || typeof value === 'boolean') return Number(value);
  throw new TemplateError(`${repr(value)} is no number`);
}

/**
 * Evaluates a parsed Jinja expression. A variable is looked up only when its value is needed, so a variable in a branch
 * that is not evaluated may be undefined.
 */

import type { Call, Expression } from './expression-parser.ts';
import type { CallArguments } from './filter-arguments.ts';
import { FILTERS } from './filter-registry.ts';
import { TESTS } from './jinja-test-functions.ts';
import { findMethod } from './python-methods.ts';
import {
  compare,
  getItem,
  isDict,
  isEqual,
  isIn,
  isTruthy,
  repr,
  requireDefined,
  toItems,
  toText,
  Undefined,
} from './python-values.ts';
import { TemplateError } from './template-error.ts';

/** Looks up a variable. Returns undefined if it does not exist. */
export type Scope = (name: string) => unknown;

/** A function that templates can call, such as a macro or `lookup`. */
export interface Callable {
  readonly call: (args: CallArguments) => unknown;
}

export function evaluate(expression: Expression, scope: Scope): unknown {
  try {
    return evaluateNode(expression, scope);
  } catch (error) {
    if (error instanceof TemplateError && error.offset !== null) throw error;
    if (error instanceof TemplateError) throw new TemplateError(error.message, expression.offset);
    throw error;
  }
}

function evaluateNode(expression: Expression, scope: Scope): unknown {
  switch (expression.kind) {
    case 'value':
      return expression.value;
    case 'name': {
      const value = scope(expression.name);
      return value === undefined ? new Undefined(`'${expression.name}'`) : value;
    }
    case 'list':
      return expression.items.map((item) => requireDefined(evaluate(item, scope)));
    case 'dict':
      return Object.fromEntries(
        expression.pairs.map(([key, value]) => [toText(evaluate(key, scope)), requireDefined(evaluate(value, scope))]),
      );
    case 'not':
      return !isTruthy(evaluate(expression.operand, scope));
    case 'minus':
      return -toNumber(evaluate(expression.operand, scope));
    case 'if':
      if (isTruthy(evaluate(expression.when, scope))) return evaluate(expression.yes, scope);
      return expression.otherwise === null
        ? new Undefined("the result of an 'if' without 'else'", true)
        : evaluate(expression.otherwise, scope);
    case 'binary':
      return evaluateBinary(expression, scope);
    case 'item':
      return getItem(evaluate(expression.operand, scope), requireDefined(evaluate(expression.key, scope)));
    case 'slice':
      return evaluateSlice(expression, scope);
    case 'call':
      return evaluateCall(expression, scope);
    case 'filter':
      return FILTERS[expression.name]?.(evaluate(expression.operand, scope), evaluateArguments(expression, scope));
    case 'test':
      return TESTS[expression.name]?.(evaluate(expression.operand, scope), evaluateArguments(expression, scope));
  }
}

function evaluateArguments({ args, named }: Call, scope: Scope): CallArguments {
  return {
    args: args.map((arg) => evaluate(arg, scope)),
    named: Object.fromEntries(named.map(([name, arg]) => [name, evaluate(arg, scope)])),
  };
}

type ExpressionOfKind<Kind> = Extract<Expression, { readonly kind: Kind }>;

function evaluateCall(expression: ExpressionOfKind<'call'>, scope: Scope): unknown {
  const { operand } = expression;
  if (operand.kind === 'item' && operand.key.kind === 'value') {
    const owner = evaluate(operand.operand, scope);
    const method = findMethod(requireDefined(owner), String(operand.key.value));
    if (method !== undefined) return method(...evaluateArguments(expression, scope).args.map(requireDefined));
  }
  const callable = evaluate(operand, scope);
  if (isCallable(callable)) return callable.call(evaluateArguments(expression, scope));
  const name =
    operand.kind === 'item' && operand.key.kind === 'value'
      ? `.${operand.key.value}`
      : operand.kind === 'name'
        ? operand.name
        : 'expression';
  throw new TemplateError(`unknown function ${name}()`);
}

function isCallable(value: unknown): value is Callable {
  return isDict(value) && typeof value['call'] === 'function';
}

function evaluateSlice({ operand, parts }: ExpressionOfKind<'slice'>, scope: Scope): unknown {
  const value = requireDefined(evaluate(operand, scope));
  const [from, to, step] = parts.map((part) => (part === null ? undefined : toNumber(evaluate(part, scope))));
  const items = typeof value === 'string' ? [...value] : toItems(value);
  const cut = step === -1 ? items.toReversed() : items.slice(from, to).filter((_item, at) => at % (step || 1) === 0);
  return typeof value === 'string' ? cut.join('') : cut;
}

function evaluateBinary({ sign, left, right }: ExpressionOfKind<'binary'>, scope: Scope): unknown {
  const first = evaluate(left, scope);
  if (sign === 'or') return isTruthy(first) ? first : evaluate(right, scope);
  if (sign === 'and') return isTruthy(first) ? evaluate(right, scope) : first;
  return applyOperator(sign, requireDefined(first), requireDefined(evaluate(right, scope)));
}

function applyOperator(sign: string, left: unknown, right: unknown): unknown {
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
      return toText(left) + toText(right);
    default:
      return applyArithmetic(sign, left, right);
  }
}

const MAX_STRING_LENGTH = 10_000_000;

function applyArithmetic(sign: string, left: unknown, right: unknown): unknown {
  if (sign === '+' && typeof left === 'string' && typeof right === 'string') return left + right;
  if (sign === '+' && Array.isArray(left) && Array.isArray(right)) return [...left, ...right];
  if (sign === '%' && typeof left === 'string') return FILTERS['format']?.(left, { args: [right].flat(), named: {} });
  if (sign === '*' && typeof left === 'string' && typeof right === 'number') return repeatString(left, right);
  if (typeof left === 'string' || typeof right === 'string') {
    throw new TemplateError(
      `${repr(left)} ${sign} ${repr(right)}: cannot do arithmetic on a string; convert it with | int, or concatenate with ~`,
    );
  }
  return ARITHMETIC[sign]?.(toNumber(left), toNumber(right));
}

const ARITHMETIC: Readonly<Record<string, (a: number, b: number) => number>> = {
  '+': (a, b) => a + b,
  '-': (a, b) => a - b,
  '*': (a, b) => a * b,
  '**': (a, b) => a ** b,
  '/': (a, b) => a / requireNonZero(b),
  '//': (a, b) => Math.floor(a / requireNonZero(b)),
  // The modulo operator. As in Python, the result has the sign of the divisor.
  '%': (a, b) => a - b * Math.floor(a / requireNonZero(b)),
};

function requireNonZero(value: number): number {
  if (value === 0) throw new TemplateError('division by zero');
  return value;
}

function repeatString(text: string, times: number): string {
  if (text.length * times > MAX_STRING_LENGTH) throw new TemplateError('the resulting string is too long');
  return text.repeat(Math.max(0, Math.trunc(times)));
}

function toNumber(value: unknown): number {
  requireDefined(value);
  if (typeof value === 'number' || typeof value === 'boolean') return Number(value);
  throw new TemplateError(`${repr(value)} is not a number`);
}

/** Python's arithmetic: integers have any size, and a float stays a float even if it has no fraction. */

import { createFloat, createInteger, ExactNumber } from '../../../model/config/parser/ansible-values.ts';
import { describeLimit } from '../../../model/input-limits.ts';
import { PLAYBOOK_LIMITS } from '../playbook-limits.ts';
import { describeValue, isNumeric, unwrapNumber } from './python-values.ts';
import { TemplateError } from './template-error.ts';
import { spendSteps } from './work-limits.ts';

export function isFloat(value: unknown): boolean {
  if (value instanceof ExactNumber) return typeof value.value === 'number';
  return typeof value === 'number' && !Number.isInteger(value);
}

export function isInteger(value: unknown): boolean {
  return isNumeric(value) && typeof value !== 'boolean' && !isFloat(value);
}

export function toNumber(value: unknown): number {
  if (!isNumeric(value)) throw new TemplateError(`${describeValue(value)} is not a number`);
  return Number(value);
}

/** Returns an argument that Python requires to be an integer, such as an index or a width. */
export function toIndex(value: unknown): number {
  if (!isNumeric(value) || isFloat(value)) throw new TemplateError(`${describeValue(value)} is not an integer`);
  return Number(value);
}

/** Converts a number to an integer, and rounds toward zero. */
export function toBigInt(value: unknown): bigint {
  const number = isNumeric(value) ? unwrapNumber(value) : toNumber(value);
  if (typeof number === 'bigint') return number;
  if (!Number.isFinite(number)) throw new TemplateError(`cannot convert ${describeValue(value)} to an integer`);
  return BigInt(Math.trunc(number));
}

const FLOAT_OPERATORS: Readonly<Record<string, (a: number, b: number) => number>> = {
  '+': (a, b) => a + b,
  '-': (a, b) => a - b,
  '*': (a, b) => a * b,
  '**': (a, b) => a ** b,
  '/': (a, b) => a / b,
  '//': (a, b) => Math.round((a - floorModulo(a, b)) / b),
  '%': floorModulo,
};

const INTEGER_OPERATORS: Readonly<Record<string, (a: bigint, b: bigint) => bigint>> = {
  '+': (a, b) => a + b,
  '-': (a, b) => a - b,
  '*': (a, b) => a * b,
  '**': (a, b) => a ** b,
  '//': (a, b) => (a - (((a % b) + b) % b)) / b,
  '%': (a, b) => ((a % b) + b) % b,
};

/** As in Python, the result has the sign of the divisor. */
function floorModulo(a: number, b: number): number {
  const rest = a % b;
  return rest !== 0 && rest < 0 !== b < 0 ? rest + b : rest + 0;
}

export function calculate(sign: string, left: unknown, right: unknown): unknown {
  const [a, b] = [toNumber(left), toNumber(right)];
  const isDivision = ['/', '//', '%'].includes(sign) ? b === 0 : sign === '**' && a === 0 && b < 0;
  if (isDivision) throw new TemplateError('division by zero');
  const estimate = FLOAT_OPERATORS[sign]?.(a, b) ?? Number.NaN;
  if (isFloat(left) || isFloat(right) || sign === '/' || (sign === '**' && b < 0)) return createFloat(estimate);
  if (sign !== '**' && [a, b, estimate].every(Number.isSafeInteger)) return estimate + 0;
  const [x, y] = [toBigInt(left), toBigInt(right)];
  checkDigits(sign === '**' ? estimateDigits(x) * b : estimateDigits(x) + (sign === '*' ? estimateDigits(y) : 0));
  return createInteger(INTEGER_OPERATORS[sign]?.(x, y) ?? 0n);
}

function estimateDigits(value: bigint): number {
  const digits = Math.log10(Math.max(1, Math.abs(Number(value))));
  return Number.isFinite(digits) ? digits : value.toString(16).length * Math.log10(16);
}

function checkDigits(digits: number): void {
  const limit = PLAYBOOK_LIMITS.integerDigits;
  if (digits > limit) throw new TemplateError(`the integer has ${describeLimit(limit, 'digits')}`);
  spendSteps(Math.ceil(digits) || 1);
}

const BASE_PREFIXES: Readonly<Record<number, string>> = { 2: '0b', 8: '0o', 16: '0x' };

/** Parses text like Python's `int(text, base)`. Returns null if the text is not an integer. */
export function parseInteger(text: string, base: number): unknown {
  const [, sign, written] = /^([-+]?)([\da-z]\w*)$/.exec(text.trim().toLowerCase()) ?? [];
  if (written === undefined || /__|_$/.test(written)) return null;
  const radix = base || ({ '0b': 2, '0o': 8, '0x': 16 }[written.slice(0, 2)] ?? 10);
  const prefix = BASE_PREFIXES[radix] ?? '';
  const digits = written.slice(written.startsWith(prefix) ? prefix.length : 0).replaceAll('_', '');
  checkDigits(digits.length);
  const values = [...digits].map((digit) => Number.parseInt(digit, radix));
  if (values.length === 0 || values.some(Number.isNaN)) return null;
  const value = values.reduce((sum, digit) => sum * BigInt(radix) + BigInt(digit), 0n);
  return createInteger(sign === '-' ? -value : value);
}

/** Parses text like Python's `float(text)`. Returns null if the text is not a number. */
export function parseFloatText(text: string): number | null {
  const plain = text.trim().replace(/(?<=\d)_(?=\d)/g, '');
  if (/^[-+]?inf(?:inity)?$/i.test(plain)) return plain.startsWith('-') ? -Infinity : Infinity;
  return /^[-+]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[-+]?\d+)?$/i.test(plain) ? Number(plain) : null;
}

/** Formats a number with a fixed number of decimals. Unlike `toFixed`, Python rounds a tie to the even digit. */
export function formatFixed(value: number, decimals: number): string {
  if (decimals > 50) throw new TemplateError(`a precision of ${decimals} is not supported; the maximum is 50`);
  if (!Number.isFinite(value)) return describeValue(value);
  if (Math.abs(value) >= 1e21) return `${BigInt(value)}${(0).toFixed(decimals).slice(1)}`;
  const exact = value.toFixed(100);
  const cut = exact.length - 100 + decimals;
  const truncated = exact.slice(0, cut).replace(/\.$/, '');
  return /^50*$/.test(exact.slice(cut)) && /[02468]$/.test(truncated) ? truncated : value.toFixed(decimals);
}

/** Implements Jinja's `round` filter. */
export function roundNumber(value: unknown, precision: number, method: unknown): unknown {
  const [number, factor] = [toNumber(value), 10 ** precision];
  if (method === 'ceil' || method === 'floor') return createFloat(Math[method](number * factor) / factor + 0);
  if (method !== 'common') throw new TemplateError("the method of round must be 'common', 'ceil' or 'floor'");
  if (precision >= 0) return isFloat(value) ? createFloat(Number(formatFixed(number, precision))) : value;
  const rounded = Number(formatFixed(number / 10 ** -precision, 0)) * 10 ** -precision;
  return isFloat(value) ? createFloat(rounded) : rounded;
}

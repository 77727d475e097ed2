/**
 * Reads numbers and switches as keepalived does (lib/parser.c). Most keywords accept a number that is followed by other
 * characters, and all of them ignore a number outside their range.
 */

import { formatDuration } from '../../../../model/config/duration.ts';
import { INT_MAX, type NumberRule, type Range } from '../../../../model/config/keywords/keyword-row.ts';
import type { ImportNotes } from './import-notes.ts';
import { formatStatement, type Statement } from './statement-parser.ts';
import { toSwitch } from './switches.ts';

export const PORT: NumberRule = { range: [1, 65_535] };

/** Returns the number that keepalived reads from a word, or undefined if it rejects the word. */
export function toInteger(word: string, { range, isStrict }: NumberRule): number | undefined {
  // strtol(3) returns 0 if the word has no digits.
  const digits = /^[+-]?\d+/.exec(word)?.[0];
  const number = Number(digits ?? 0) || 0;
  return word !== '' && (digits === word || !isStrict) && isInRange(number, range) ? number : undefined;
}

/** Returns 0 for any port, or undefined if the port is invalid. */
export function toPort(word = '0'): number | undefined {
  return /^0*$/.test(word) ? 0 : toInteger(word, PORT);
}

/** Returns undefined if the statement has no effect. */
export function readInteger(statement: Statement, rule: NumberRule, notes: ImportNotes, index = 1): number | undefined {
  const word = statement.words[index] ?? '';
  const number = toInteger(word, rule);
  if (number === undefined) return reportInvalid(statement, rule, String, notes);
  if (!/^[+-]?\d+$/.test(word)) reportReading(statement, word, String(number), notes);
  return limitToSupported(statement, number, rule, String, notes);
}

/** Reads a whole number of seconds, and returns milliseconds. The rule is in seconds. */
export function readWholeSeconds(statement: Statement, rule: NumberRule, notes: ImportNotes): number | undefined {
  const seconds = readInteger(statement, rule, notes);
  return seconds === undefined ? undefined : seconds * 1000;
}

/** Reads seconds with a fraction, and returns milliseconds. The rule is in seconds. */
export function readSeconds(statement: Statement, rule: NumberRule, notes: ImportNotes): number | undefined {
  const word = statement.words[1] ?? '';
  const seconds = toMicroseconds(word) / 1e6;
  const format = (amount: number): string => formatDuration(toMs(amount));
  if (!isInRange(seconds, rule.range)) {
    const fallback = reportInvalid(statement, rule, format, notes);
    return fallback === undefined ? undefined : toMs(fallback);
  }
  if (/^\+?\d*\.?\d*$/.test(word)) return toMs(limitToSupported(statement, seconds, rule, format, notes));
  const reading = `${Math.round(seconds * 1e6)} microseconds`;
  if (rule.supported === undefined || seconds >= rule.supported[0]) {
    reportReading(statement, word, reading, notes);
    return toMs(seconds);
  }
  const meant = clamp(Number.parseFloat(word), rule.supported);
  const reason = `keepalived reads '${word}' as ${reading}, which is too short for lvsctl; the topology has ${format(meant)}`;
  notes.add('lost', statement.at, formatStatement(statement), reason);
  return toMs(meant);
}

/** keepalived removes the decimal point, appends zeros and then reads an integer. `5s` is therefore 5 microseconds. */
function toMicroseconds(word: string): number {
  if (word === '' || word.startsWith('-')) return Number.NaN;
  const [whole = '', fraction = ''] = word.split(/\.(.*)/s);
  return Number(/^\+?\d+/.exec(whole + fraction.slice(0, 6).padEnd(6, '0'))?.[0] ?? 0);
}

export function readSwitch(statement: Statement, notes: ImportNotes): boolean | undefined {
  const isOn = toSwitch(statement);
  if (isOn === undefined) reportIgnored(statement, 'it expects on or off, in small letters', notes);
  return isOn;
}

/** Reports a statement that has no effect in keepalived, although its author probably meant it to have one. */
export function reportIgnored(statement: Statement, cause: string, notes: ImportNotes): undefined {
  notes.add('decide', statement.at, formatStatement(statement), `keepalived also ignores this, because ${cause}`);
}

function reportInvalid(
  statement: Statement,
  { range: [min, max], fallback }: NumberRule,
  format: (amount: number) => string,
  notes: ImportNotes,
): number | undefined {
  const effect = fallback === undefined ? 'ignores' : `uses ${format(fallback)} in place of`;
  const expected = max >= INT_MAX ? `at least ${min}` : `${min} to ${max}`;
  const reason = `keepalived also ${effect} this invalid number; it expects ${min > 0 && min < 0.001 ? 'a number above 0' : expected}`;
  notes.add('decide', statement.at, formatStatement(statement), reason);
  return fallback;
}

function reportReading(statement: Statement, word: string, reading: string, notes: ImportNotes): void {
  notes.add(
    'decide',
    statement.at,
    formatStatement(statement),
    `'${word}' is imported as ${reading}, as keepalived reads it`,
  );
}

function limitToSupported(
  statement: Statement,
  number: number,
  { range, supported = range }: NumberRule,
  format: (amount: number) => string,
  notes: ImportNotes,
): number {
  const limited = clamp(number, supported);
  const reason = `lvsctl supports ${format(supported[0])} to ${format(supported[1])}, so the topology has ${format(limited)}`;
  if (limited !== number) notes.add('lost', statement.at, formatStatement(statement), reason);
  return limited;
}

export function clamp(number: number, [min, max]: Range): number {
  return Math.min(max, Math.max(min, number));
}

function isInRange(number: number, [min, max]: Range): boolean {
  return number >= min && number <= max;
}

function toMs(seconds: number): number {
  return Math.round(seconds * 1000);
}

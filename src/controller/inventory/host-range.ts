/** Expands host ranges in Ansible inventories: `web[01:50].example.com`, `db[a:f]`, `n[0:10:2]`. */

import { describeLimit, INPUT_LIMITS } from '../../model/input-limits.ts';

const RANGE = /\[([^[\]]*)\]/;
/** Several ranges in one name multiply the count. */
const MAX_HOSTS = INPUT_LIMITS.inventoryHosts;
const TOO_MANY = { because: `expands to ${describeLimit(MAX_HOSTS, 'hosts')}` };
/** A DNS name has at most 253 characters. */
const MAX_LENGTH = 300;

export interface ExpandedHosts {
  readonly names: readonly string[];
  readonly port: number | null;
}

/**
 * Parses hosts with an optional shared port: `web[01:50]:2222`, `[2001:db8::1]:22`. An IPv6 address needs brackets to
 * have a port.
 */
export function expandHosts(pattern: string): ExpandedHosts | { readonly because: string } {
  if (pattern.length > MAX_LENGTH) return { because: `has ${describeLimit(MAX_LENGTH, 'characters')}` };
  const [, bracketed, plain, digits] =
    /^(?:\[([^[\]]*:[^[\]]*:[^[\]]*)\]|((?:[^:[\]]|\[[^\]]*\])+)):(\d{1,5})$/.exec(pattern) ?? [];
  if (digits === undefined && /^[0-9a-fA-F]*:[0-9a-fA-F]*:[0-9a-fA-F:.]*$/.test(pattern))
    return { names: [pattern], port: null };
  if (digits === undefined && pattern.endsWith(':')) return { because: 'ends with a colon but has no port' };
  if (pattern === '---') return { because: 'is YAML syntax, but this file is read as INI' };
  const port = digits === undefined ? null : Number(digits);
  if (port !== null && (port < 1 || port > 65535))
    return { because: `has an invalid port: ${port} is not between 1 and 65535` };
  if (bracketed !== undefined) return { names: [bracketed], port };
  const names = expandRange(plain ?? pattern);
  return 'because' in names ? names : { names, port };
}

/** Returns all names that the pattern expands to, or the reason why it is invalid. */
export function expandRange(pattern: string): readonly string[] | { readonly because: string } {
  // Literal text is at the even indexes, and the content of the ranges is between them.
  const parts = pattern.split(RANGE);
  let names = [''];
  let literal = '';
  for (const [index, part] of parts.entries()) {
    const range = index % 2 === 0 ? [part] : parseRange(part);
    if ('because' in range) return range;
    if (names.length * range.length > MAX_HOSTS) return TOO_MANY;
    const prefix = literal;
    if (range.length > 1) names = names.flatMap((name) => range.map((member) => name + prefix + member));
    literal = range.length > 1 ? '' : literal + range[0];
  }
  return names.map((name) => name + literal);
}

function parseRange(text: string): readonly string[] | { readonly because: string } {
  const [begin, last, step = '1', ...more] = text.split(':');
  const first = begin || '0';
  if (last === undefined || last === '' || more.length > 0 || !/^[1-9]\d{0,5}$/.test(step)) {
    return { because: `has an invalid range [${text}]: use [first:last] or [first:last:step]` };
  }
  if (/^\d{1,9}$/.test(first) && /^\d{1,9}$/.test(last)) return expandNumbers(first, last, Number(step), text);
  if (/^[a-z]$/.test(first) && /^[a-z]$/.test(last)) return expandLetters(first, last, Number(step), text);
  if (/^[A-Z]$/.test(first) && /^[A-Z]$/.test(last)) return expandLetters(first, last, Number(step), text);
  return { because: `has an invalid range [${text}]: use two numbers, or two single letters of the same case` };
}

/** Expands a numeric range. A leading zero sets the width, so [01:10] expands to 01 … 10. */
function expandNumbers(first: string, last: string, step: number, text: string) {
  const [low, high] = [Number(first), Number(last)];
  if (low > high) return { because: `has an invalid range [${text}]: the end is lower than the start` };
  if ((high - low) / step >= MAX_HOSTS) return TOO_MANY;
  const width = first.startsWith('0') && first.length > 1 ? first.length : 0;
  if (width > 0 && width !== last.length) {
    return { because: `has an invalid range [${text}]: with a leading zero, start and end must have the same length` };
  }
  return Array.from({ length: Math.floor((high - low) / step) + 1 }, (_, index) =>
    String(low + index * step).padStart(width, '0'),
  );
}

function expandLetters(first: string, last: string, step: number, text: string) {
  const [low, high] = [first.charCodeAt(0), last.charCodeAt(0)];
  if (low > high) return { because: `has an invalid range [${text}]: the end is lower than the start` };
  return Array.from({ length: Math.floor((high - low) / step) + 1 }, (_, index) =>
    String.fromCharCode(low + index * step),
  );
}

/** Judges a glob from a file before it is expanded. */

import { describeLimit, INPUT_LIMITS } from '../input-limits.ts';

const INNERMOST_BRACES = /\{([^{}]*)\}/g;
/** PATH_MAX of Linux. */
const MAX_LENGTH = 4096;

export function isGlob(pattern: string): boolean {
  return /[*?[{]/.test(pattern);
}

/** Says why a glob is too large to expand, or returns undefined. Nested braces are counted too high. */
export function findOversizedGlob(pattern: string): string | undefined {
  if (pattern.length > MAX_LENGTH) return `the pattern has ${describeLimit(MAX_LENGTH, 'characters')}`;
  let count = 1;
  for (let rest = pattern, before = ''; rest !== before;) {
    before = rest;
    rest = rest.replace(INNERMOST_BRACES, (_braces, inside: string) => {
      count *= countAlternatives(inside);
      return '';
    });
  }
  const { globAlternatives } = INPUT_LIMITS;
  return count <= globAlternatives ? undefined : `the pattern has ${describeLimit(globAlternatives, 'alternatives')}`;
}

function countAlternatives(inside: string): number {
  const [, first, last] = /^(-?\d+|[a-z])\.\.(-?\d+|[a-z])(?:\.\.-?\d+)?$/i.exec(inside) ?? [];
  if (first === undefined || last === undefined) return inside.split(',').length;
  const toNumber = (end: string): number => (/\d/.test(end) ? Number(end) : end.charCodeAt(0));
  return Math.abs(toNumber(last) - toNumber(first)) + 1;
}

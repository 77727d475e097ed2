/** Generators that corrupt valid texts: they edit bytes, replace values, and drop, duplicate or swap lines. */
import * as fc from 'fast-check';

/**
 * Fragments that tend to break parsers: YAML indicators, unusual numbers, Object property names and control characters.
 */
const FRAGMENTS = [
  '',
  ' ',
  '\n',
  '\t',
  ':',
  ': ',
  '- ',
  '{',
  '}',
  '[',
  ']',
  '"',
  "'",
  '#',
  '&a ',
  '*a',
  '<<: ',
  '!x ',
  '%',
  '|',
  '>',
  '?',
  '~',
  'null',
  'true',
  'no',
  '0',
  '-1',
  '1e9',
  '.inf',
  '.nan',
  '0x10',
  '99999999999999999999',
  '1s',
  '5',
  '${env:X}',
  '$${',
  '__proto__',
  'constructor',
  'toString',
  '\u0000',
  '\u001b[31m',
  '\ufeff',
  '\ud800',
  '🙂',
  '---\n',
  '...\n',
  '\r\n',
  '10.0.0.1',
  '::1',
  '[::1]:80',
  '10.0.0.1:80/udp',
  '255.255.255.255/33',
];

interface Edit {
  readonly at: number;
  readonly remove: number;
  readonly insert: string;
}

const edit: fc.Arbitrary<Edit> = fc.record({
  at: fc.double({ min: 0, max: 1, noNaN: true }),
  remove: fc.oneof(fc.constant(0), fc.integer({ min: 0, max: 12 })),
  insert: fc.oneof(fc.constantFrom(...FRAGMENTS), fc.string({ maxLength: 6 })),
});

function applyEdits(text: string, edits: readonly Edit[]): string {
  return edits.reduce((now, { at, remove, insert }) => {
    const from = Math.floor(at * now.length);
    return now.slice(0, from) + insert + now.slice(from + remove);
  }, text);
}

interface Change {
  readonly line: number;
  readonly other: number;
  readonly kind: 'drop' | 'double' | 'swap' | 'value';
  readonly value: string;
}

function applyLineChange(lines: readonly string[], { line, other, kind, value }: Change): string[] {
  const at = line % lines.length;
  const to = other % lines.length;
  const [here = '', there = ''] = [lines[at], lines[to]];
  switch (kind) {
    case 'drop':
      return lines.toSpliced(at, 1);
    case 'double':
      return lines.toSpliced(at, 0, here);
    case 'swap':
      return lines.with(at, there).with(to, here);
    case 'value':
      return lines.with(
        at,
        here.replace(/: [^,}\]]+/, () => `: ${value}`),
      );
  }
}

/** Generates one of `texts` with a few bytes changed. */
export function withByteEdits(texts: readonly string[]): fc.Arbitrary<string> {
  return fc
    .tuple(fc.constantFrom(...texts), fc.array(edit, { minLength: 1, maxLength: 4 }))
    .map(([text, edits]) => applyEdits(text, edits));
}

const change: fc.Arbitrary<Change> = fc.record({
  line: fc.nat(200),
  other: fc.nat(200),
  kind: fc.constantFrom('drop' as const, 'double' as const, 'swap' as const, 'value' as const),
  value: fc.constantFrom(...FRAGMENTS),
});

/** Generates one of `texts` with a few lines changed. */
export function withLineChanges(texts: readonly string[]): fc.Arbitrary<string> {
  return fc
    .tuple(fc.constantFrom(...texts), fc.array(change, { minLength: 1, maxLength: 3 }))
    .map(([text, changes]) => changes.reduce(applyLineChange, text.split('\n')).join('\n'));
}

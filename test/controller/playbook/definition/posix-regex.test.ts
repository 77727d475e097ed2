/**
 * grep must match the same lines as the Python regex. JavaScript is the reference here, because it agrees with Python
 * on these patterns.
 */
import { spawnSync } from 'node:child_process';
import * as fc from 'fast-check';
import { describe, expect, inject, it } from 'vitest';
import {
  toGrepArguments,
  toPosixRegex,
  toSedReplacement,
} from '../../../../src/controller/playbook/definition/posix-regex.ts';

const LINES = [
  '',
  '#Port 22',
  'Port  22',
  'a.b=c',
  'a-b]c',
  'x{2}',
  'foo\\bar',
  'Ab ab AB',
  '/usr/bin: 7',
  '^$|',
  'é_1',
];

function grepLines(pattern: string): string[] {
  const [options, posix] = toGrepArguments(pattern);
  const { stdout, stderr } = spawnSync('grep', [`-E${options}`, '-e', posix], {
    input: `${LINES.join('\n')}\n`,
    env: { LC_ALL: 'C' },
  });
  expect(stderr.toString()).toBe('');
  return stdout.toString().split('\n').slice(0, -1);
}

/** Ansible's lineinfile and wait_for match bytes, not characters, so `é` counts as two. */
function expected(regex: RegExp): string[] {
  return LINES.filter((line) => regex.test(Buffer.from(line).toString('latin1')));
}

const ATOMS = [
  'a',
  'b',
  '2',
  ' ',
  '.',
  '\\.',
  '\\d',
  '\\s',
  '\\S',
  '\\w',
  '[a-c]',
  '[^#\\s]',
  '[\\].-]',
  '\\{',
  '{',
  '\\\\',
  '=',
  '\\/',
];
const atom = fc.constantFrom(...ATOMS);
const piece = fc.tuple(atom, fc.constantFrom('', '', '*', '+', '?', '{1,2}', '*?')).map((parts) => parts.join(''));
const group = fc.tuple(fc.constantFrom('(', '(?:', '(?P<n>'), fc.array(piece, { minLength: 1, maxLength: 3 }));
const pattern = fc
  .tuple(
    fc.constantFrom('', '^'),
    fc.array(
      fc.oneof(
        piece,
        group.map(([open, all]) => `${open}${all.join('')})`),
      ),
      { minLength: 1, maxLength: 4 },
    ),
    fc.constantFrom('', '$'),
  )
  .map(([start, all, end]) => start + all.join('') + end)
  .filter((text) => text.split('?P<n>').length < 3);

describe('regular expressions', () => {
  it.each(['^#?Port\\b', '(?i)^ab', '^(a|x)[^=]*$', '[]b]', '[\\^]', '\\AFoo|\\Aa\\.b', '(.)\\1', 'x{2}', '^.._'])(
    '%s',
    (text) => {
      const [, flag = '', body = ''] = /^(?:\(\?(i)\))?(.*)$/.exec(text) ?? [];
      const own = new RegExp(body.replaceAll('\\A', '^').replace('[]', '[\\]'), flag);
      expect(grepLines(text)).toEqual(expected(own));
    },
  );

  it('match the same lines in grep as in JavaScript', async () => {
    const numRuns = inject('soak') ? 1000 : 25;
    await fc.assert(
      fc.property(pattern, (text) => {
        const own = new RegExp(text.replaceAll('(?P<', '(?<'));
        expect(grepLines(text)).toEqual(expected(own));
      }),
      { numRuns },
    );
  });

  it.each(['a(?=b)', '(?<!x)y', '[\\S]', 'a\\n', '('])('rejects %s', (text) => {
    expect(toPosixRegex(text)).toBeTypeOf('string');
  });

  it('support group references in replacements', () => {
    expect(toSedReplacement('^(?:#)?(?P<key>\\w+) (\\d)', '\\g<key>=\\2 & \\\\')).toMatchObject({
      sed: expect.stringContaining('\\n\\2=\\3 \\& \\\\\\n'),
    });
    expect(toSedReplacement('(a*?)b', '\\1')).toMatchObject({ problem: expect.stringContaining('lazy quantifier') });
    expect(toSedReplacement('a', '\\1')).toMatchObject({
      problem: expect.stringContaining('must refer to one of the first 9 capture groups'),
    });
  });
});

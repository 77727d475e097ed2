import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { runModule } from '../run-module.ts';

const folder = mkdtempSync(join(tmpdir(), 'lineinfile-'));
const path = join(folder, 'file');
afterAll(() => rmSync(folder, { recursive: true }));

/**
 * Each case has the content before, the arguments, and the content that ansible.builtin.lineinfile produces (null if
 * unchanged).
 */
const CASES: readonly (readonly [before: string, args: Record<string, unknown>, after: string | null])[] = [
  ['a\nb\n', { line: 'c' }, 'a\nb\nc\n'],
  ['a\nb\n', { line: 'a' }, null],
  ['a\nb', { line: 'c' }, 'a\nb\nc\n'],
  ['', { line: 'c' }, 'c\n'],
  ['#Port 22\nPort 22\nx\n', { regexp: '^#?Port', line: 'Port 2222' }, '#Port 22\nPort 2222\nx\n'],
  ['#Port 22\nPort 22\nx\n', { regexp: '^#?Port', line: 'P', firstmatch: true }, 'P\nPort 22\nx\n'],
  ['a=1\nb=2\n', { search_string: 'a=', line: 'a=9' }, 'a=9\nb=2\n'],
  ['a\nb\na\n', { insertafter: '^a', line: 'c' }, 'a\nb\na\nc\n'],
  ['a\nb\na\n', { insertafter: '^a', line: 'c', firstmatch: true }, 'a\nc\nb\na\n'],
  ['a\nb\n', { insertbefore: '^b', line: 'c' }, 'a\nc\nb\n'],
  ['a\nb\n', { insertbefore: 'BOF', line: 'c' }, 'c\na\nb\n'],
  ['a\nb\n', { insertbefore: '^nope', line: 'c' }, 'a\nb\nc\n'],
  ['x = old # keep\n', { regexp: '^(\\w+) = \\S+(.*)$', line: '\\1 = new&\\2', backrefs: true }, 'x = new& # keep\n'],
  ['x\n', { regexp: '^(y)', line: '\\1', backrefs: true }, null],
  ['a\nb\na', { regexp: '^a', state: 'absent' }, 'b\n'],
  ['a\nb', { regexp: '^a', state: 'absent' }, 'b'],
  ['a\nb\n', { line: 'c', state: 'absent' }, null],
  ["it's $HOME\\t\n", { line: "it's $HOME\\t" }, null],
];

describe('lineinfile', () => {
  it.each(CASES)('%j with %j', (before, args, after) => {
    writeFileSync(path, before);
    const result = runModule('lineinfile', { path, ...args });
    expect([result.failed, result.changed, readFileSync(path, 'utf8')]).toEqual([
      undefined,
      after !== null,
      after ?? before,
    ]);
    if (after !== null) expect(result.diff).toEqual({ before, after, name: path });
  });

  it('reports a diff without changing the file in check mode', () => {
    writeFileSync(path, 'a\n');
    const { changed, diff, msg } = runModule('lineinfile', { path, line: 'b' }, { check: true });
    expect([changed, diff, msg]).toEqual([true, { before: 'a\n', after: 'a\nb\n', name: path }, 'line added']);
    expect(readFileSync(path, 'utf8')).toBe('a\n');
  });

  it('creates a missing file only with create: true', () => {
    const other = join(folder, 'new/file');
    expect(runModule('lineinfile', { path: other, line: 'x' })).toMatchObject({ failed: true });
    expect(runModule('lineinfile', { path: other, line: 'x', create: true, mode: '0600' })).toMatchObject({
      changed: true,
    });
    expect(readFileSync(other, 'utf8')).toBe('x\n');
  });
});

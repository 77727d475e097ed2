import { execFileSync } from 'node:child_process';
import { closeSync, mkdtempSync, openSync, rmSync, writeFileSync, writeSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import { readConnectionTable } from '../../../src/agent/kernel/connection-table.ts';

const folder = mkdtempSync(join(tmpdir(), 'table-'));
afterAll(() => rmSync(folder, { recursive: true }));
const keep = (line: string) => line;

it('ends at its time limit while a read blocks, and then closes the file', async () => {
  const path = join(folder, 'slow');
  execFileSync('mkfifo', [path]);
  const holder = openSync(path, 'r+');
  const writer = await open(path, 'w');
  writeSync(holder, 'one\ntwo\n');
  const result = await readConnectionTable(path, keep, { maxMs: 500 });
  closeSync(holder);
  expect(result).toEqual({ found: ['one', 'two'], isWhole: false });
  await expect.poll(() => writer.write('more\n').catch((error) => error.code)).toBe('EPIPE');
  await writer.close();
  expect(result.found).toHaveLength(2);
});

it.each([
  [0, { found: [], isWhole: false }],
  [2, { found: ['a', 'b'], isWhole: false }],
  [3, { found: ['a', 'b', 'c'], isWhole: true }],
])('reads %d lines although a busy host has used up its time', async (minLines, expected) => {
  writeFileSync(join(folder, 'three'), 'a\nb\nc\n');
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const reading = readConnectionTable(join(folder, 'three'), keep, { maxMs: 250, minLines });
  vi.advanceTimersByTime(250);
  expect(await reading).toEqual(expected);
});

it.each([
  [2, { found: ['a', 'b'], isWhole: false }],
  [3, { found: ['a', 'b', 'c'], isWhole: true }],
])('collects at most %d items', async (maxItems, expected) => {
  writeFileSync(join(folder, 'three'), 'a\nb\nc\n');
  expect(await readConnectionTable(join(folder, 'three'), keep, { maxMs: 60_000, maxItems })).toEqual(expected);
});

it('takes a missing table for an empty one, and fails on an unreadable one', async () => {
  const limits = { maxMs: 60_000 };
  expect(await readConnectionTable(join(folder, 'missing'), keep, limits)).toEqual({ found: [], isWhole: true });
  await expect(readConnectionTable(folder, keep, limits)).rejects.toThrow('EISDIR');
});

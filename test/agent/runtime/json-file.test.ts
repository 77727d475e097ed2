import fs, { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { writeJson, writeParts } from '../../../src/agent/runtime/json-file.ts';

const MODULE = new URL('../../../src/agent/runtime/json-file.ts', import.meta.url);
let [folder, path] = ['', ''];
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'lvs-json-'));
  path = join(folder, 'config.json');
});
afterEach(() => rmSync(folder, { recursive: true }));

it('writes more parts than one system call takes', () => {
  const lines = Array.from({ length: 3_000 }, (_, index) => `ü${index}\n`);
  writeParts(
    fs,
    path,
    lines.map((line) => Buffer.from(line)),
  );
  expect(readFileSync(path, 'utf8')).toBe(lines.join(''));
});

it.each([1, 30, 3_000])('keeps the old file if only some of %i parts fit', async (count) => {
  writeJson(fs, path, 'old');
  const program = `import fs from 'node:fs';
import { writeParts } from '${MODULE}';
writeParts(fs, process.argv[1], Array(${count}).fill(Buffer.alloc(${30_000 / count})));`;
  // The size limit cuts a write short, as a full disk does.
  const args = ['--fsize=20500', process.execPath, '--input-type=module', '-e', program, path];
  expect((await execa('prlimit', args, { reject: false })).stderr).toContain('EFBIG');
  expect([readdirSync(folder), readFileSync(path, 'utf8')]).toEqual([['config.json'], '"old"\n']);
});

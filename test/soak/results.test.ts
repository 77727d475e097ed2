import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { writeFiles } from '../controller/inventory/write-files.ts';
import { EMPTY_SUMMARY, leaveOut } from '../summary.ts';
import { formatResults, SoakResults } from './results.ts';

const [LAB, MANUAL, UNIT, BENCHMARK] = ['test/lab/a.test.ts', 'test/lab/b.test.ts', 'test/c.test.ts', 'benchmarks/top'];
const ALL = [LAB, MANUAL, UNIT, BENCHMARK];
const PASSED = { ...EMPTY_SUMMARY, passed: 1 };

function createCheckout() {
  const folder = mkdtempSync(join(tmpdir(), 'lvsctl-soak-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const root = writeFiles(folder, {
    '.gitignore': 'dist',
    'src/a.ts': '1',
    [LAB]: '',
    [MANUAL]: '\n// @module-tag manual\n',
    [UNIT]: '',
  });
  const write = (files) => cpSync(writeFiles(folder, files), root, { recursive: true });
  execFileSync('sh', ['-c', 'git init -q && git add src'], { cwd: root });
  return { root, write, open: () => new SoakResults(root, join(folder, 'results')) };
}

it.each([
  ['src/a.ts', []],
  ['src/new.ts', []],
  ['test/lab/steps.ts', []],
  [LAB, [MANUAL, BENCHMARK]],
  [UNIT, [LAB, MANUAL, BENCHMARK]],
  ['docs/lab.md', [LAB, BENCHMARK]],
  ['dist/cli.js', ALL],
])('a change of %s keeps the results of %j', (file, kept) => {
  const { write, open } = createCheckout();
  for (const name of ALL) open().save(name, PASSED, 5);
  write({ [file]: 'changed' });
  expect(ALL.filter((name) => open().read(name).state === 'passed')).toEqual(kept);
  expect(open().read(LAB).seconds).toBe(5);
});

it('a result does not count after a file is deleted, or for another program', () => {
  const { root, open } = createCheckout();
  open().save(LAB, PASSED, 5);
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv('LVSCTL_TEST_PROGRAM', '/opt/older/lvsctl');
  expect(open().read(LAB).state).toBe('not run');
  vi.unstubAllEnvs();
  expect(open().read(LAB).state).toBe('passed');
  rmSync(join(root, 'src/a.ts'));
  expect(open().read(LAB).state).toBe('not run');
});

it('keeps no result of a file whose source has changed during the run', () => {
  const { write, open } = createCheckout();
  const results = open();
  write({ 'src/a.ts': '22' });
  results.save(LAB, PASSED, 5);
  expect([results.read(LAB).state, open().read(LAB).state]).toEqual(['not run', 'not run']);
});

it('lists what has passed, failed, been left out and not run', () => {
  const results = createCheckout().open();
  results.save(LAB, { ...PASSED, failed: ['a test'] }, 61);
  results.save(MANUAL, { ...leaveOut(MANUAL, 'needs root'), passed: 3 }, 2);
  results.save(UNIT, PASSED, 1);
  const lines = formatResults(
    ALL.map((name) => results.read(name)),
    (name) => name !== UNIT,
  );
  expect(lines).toEqual([
    'passed           1 quick files',
    'not run          benchmarks/top',
    'left out    2 s  test/lab/b.test.ts',
    'failed     61 s  test/lab/a.test.ts',
    'Files: 1 passed, 1 not run, 1 left out, 1 failed',
  ]);
});

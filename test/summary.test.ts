import { expect, it } from 'vitest';
import {
  addSummaries,
  type FileResult,
  formatCounts,
  formatLeftOut,
  formatLists,
  hasPassed,
  leaveOut,
  summarizeFile,
  type TestResult,
} from './summary.ts';

function result(state: TestResult['state'], change: Partial<TestResult> = {}): TestResult {
  return {
    title: state,
    state,
    mayRetry: false,
    wasRetried: false,
    retryReason: null,
    unmetNeeds: null,
    errors: [],
    ...change,
  };
}

function file(hasFailed: boolean, ...states: TestResult['state'][]): FileResult {
  return { file: 'a.test.ts', hasFailed, tests: states.map((state) => result(state)) };
}

it.each<[string, FileResult[], string]>([
  ['passing tests', [file(false, 'passed', 'passed', 'skipped')], '2 passed, 0 failed, 1 skipped'],
  ['failing tests', [file(true, 'failed', 'passed', 'failed')], '1 passed, 2 failed, 0 skipped'],
  ['a file that could not be loaded', [file(true), file(false, 'passed')], '1 passed, 1 failed, 0 skipped'],
  ['a hook that fails before its tests', [file(true, 'skipped', 'passed')], '1 passed, 1 failed, 1 skipped'],
  ['a hook that fails after its tests', [file(true, 'passed')], '1 passed, 1 failed, 0 skipped'],
  [
    "a failing hook beside another file's failing test",
    [file(true, 'skipped'), file(true, 'failed'), file(true)],
    '0 passed, 3 failed, 1 skipped',
  ],
])('counts %s', (_what, files, counts) => {
  expect(formatCounts(addSummaries(files.map(summarizeFile)))).toBe(counts);
});

it('lists skipped tests, and retried tests with their reason', () => {
  const retried = result('passed', { mayRetry: true, wasRetried: true, retryReason: 'asserts a timer' });
  const summary = summarizeFile({ ...file(false), tests: [result('skipped'), retried] });
  expect(formatLists(summary)).toEqual([
    'Skipped: 1',
    '  a.test.ts > skipped',
    'Retried: 1',
    '  a.test.ts > passed (asserts a timer)',
    'Failed: none',
  ]);
});

it('quotes the start of the error of a failed test', () => {
  const failed = result('failed', { errors: ['Property failed\n{ seed: 7 }\n\nCounterexample: [1]\nShrunk\nHint'] });
  expect(summarizeFile({ ...file(true), tests: [failed] }).failed).toEqual([
    'a.test.ts > failed\n    Property failed\n    { seed: 7 }\n    Counterexample: [1]\n    Shrunk',
  ]);
});

it('fails a test that allows a retry without a reason', () => {
  const summary = summarizeFile({ ...file(false), tests: [result('passed', { mayRetry: true })] });
  expect(summary).toMatchObject({ passed: 0, failed: [expect.stringContaining('without a reason')] });
});

it('lists what was left out by reason, and fails only a strict run for it', () => {
  const asRoot = result('skipped', { unmetNeeds: 'needs root' });
  const run = summarizeFile({ ...file(false), tests: [asRoot, result('passed'), result('skipped'), asRoot] });
  const total = addSummaries([run, leaveOut('the step lab', 'needs Linux')]);
  expect(formatCounts(total)).toBe('1 passed, 0 failed, 1 skipped, 3 left out');
  expect(formatLeftOut(total).slice(1)).toEqual([
    '  needs root',
    '    a.test.ts (2 of its tests)',
    '  needs Linux',
    '    the step lab',
  ]);
  expect([hasPassed(total, false), hasPassed(total, true)]).toEqual([true, false]);
});

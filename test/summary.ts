/** Adds up test results, and lists the tests that failed, were skipped or left out, or needed a retry. */

export interface TestResult {
  readonly title: string;
  readonly state: 'passed' | 'failed' | 'skipped' | 'pending';
  readonly mayRetry: boolean;
  readonly wasRetried: boolean;
  readonly retryReason: string | null;
  /** Why this machine cannot run the test, or null if it can. */
  readonly unmetNeeds: string | null;
  /** The messages of a failed test's errors. */
  readonly errors: readonly string[];
}

export interface FileResult {
  readonly file: string;
  readonly hasFailed: boolean;
  readonly seconds: number;
  readonly tests: readonly TestResult[];
}

/** The lists hold one entry per test. */
export interface Summary {
  readonly passed: number;
  readonly failed: readonly string[];
  readonly skipped: readonly string[];
  readonly retried: readonly string[];
  /** What this machine cannot run. `name` is a step, or the file of a test. */
  readonly leftOut: readonly { readonly name: string; readonly reason: string }[];
}

export const EMPTY_SUMMARY: Summary = { passed: 0, failed: [], skipped: [], retried: [], leftOut: [] };

export function leaveOut(name: string, reason: string): Summary {
  return { ...EMPTY_SUMMARY, leftOut: [{ name, reason }] };
}

/** @param isStrict - also requires that nothing was left out */
export function hasPassed({ passed, failed, leftOut }: Summary, isStrict: boolean): boolean {
  return passed > 0 && failed.length === 0 && !(isStrict && leftOut.length > 0);
}

export function addSummaries(summaries: readonly Summary[]): Summary {
  return {
    passed: summaries.reduce((total, { passed }) => total + passed, 0),
    failed: summaries.flatMap(({ failed }) => failed),
    skipped: summaries.flatMap(({ skipped }) => skipped),
    retried: summaries.flatMap(({ retried }) => retried),
    leftOut: summaries.flatMap(({ leftOut }) => leftOut),
  };
}

/** A file that fails without a failed test (a load error, a hook, an unhandled error) counts as one failure. */
export function summarizeFile({ file, hasFailed, tests }: FileResult): Summary {
  const summary = addSummaries(tests.map((test) => summarizeTest(file, test)));
  return hasFailed && summary.failed.length === 0 ? { ...summary, failed: [file] } : summary;
}

function summarizeTest(file: string, test: TestResult): Summary {
  const { title, state, mayRetry, wasRetried, retryReason, unmetNeeds, errors } = test;
  if (state === 'skipped' && unmetNeeds) return leaveOut(file, unmetNeeds);
  const name = `${file} > ${title}`;
  if (mayRetry && retryReason === null) {
    return { ...EMPTY_SUMMARY, failed: [`${name} (allows a retry without a reason; use retryBecause)`] };
  }
  return {
    ...EMPTY_SUMMARY,
    passed: state === 'passed' ? 1 : 0,
    failed: state === 'failed' ? [[name, ...errors.flatMap(quoteError)].join('\n')] : [],
    skipped: state === 'skipped' || state === 'pending' ? [name] : [],
    retried: wasRetried ? [`${name} (${retryReason})`] : [],
  };
}

/** A CI service may keep only the end of the output. These lines hold a property test's seed and counterexample. */
function quoteError(message: string): string[] {
  const lines = message.split('\n').filter((line) => line !== '');
  return lines.slice(0, 4).map((line) => `    ${line.slice(0, 2000)}`);
}

export function formatCounts({ passed, failed, skipped, leftOut }: Summary): string {
  const counts = `${passed} passed, ${failed.length} failed, ${skipped.length} skipped`;
  return leftOut.length === 0 ? counts : `${counts}, ${leftOut.length} left out`;
}

/** Groups by reason, with one line for each step or file. */
export function formatLeftOut({ leftOut }: Summary): string[] {
  const lines = [...Map.groupBy(leftOut, ({ reason }) => reason)].flatMap(([reason, entries]) => [
    `  ${reason}`,
    ...[...Map.groupBy(entries, ({ name }) => name)].map(
      ([name, { length }]) => `    ${name}${name.includes('.test.') ? ` (${length} of its tests)` : ''}`,
    ),
  ]);
  return lines.length === 0 ? [] : ['Left out, because this machine cannot run them:', ...lines];
}

export function formatLists({ skipped, retried, failed }: Summary): string[] {
  return Object.entries({ Skipped: skipped, Retried: retried, Failed: failed }).flatMap(([heading, names]) => [
    `${heading}: ${names.length === 0 ? 'none' : names.length}`,
    ...names.map((name) => `  ${name}`),
  ]);
}

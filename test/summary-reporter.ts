/** A vitest reporter that writes the results which test/run.ts adds up, to the file named by LVSCTL_TEST_REPORT. */
import { writeFileSync } from 'node:fs';
import type { Reporter, TestModule } from 'vitest/node';
import type { FileResult } from './summary.ts';

export class SummaryReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]) {
    const path = process.env['LVSCTL_TEST_REPORT'];
    if (path !== undefined) writeFileSync(path, JSON.stringify(modules.map(toFileResult)));
  }
}

function toFileResult(module: TestModule): FileResult {
  const tests = [...module.children.allTests()].map((test) => ({
    title: test.fullName,
    state: test.result().state,
    mayRetry: Boolean(test.options.retry),
    wasRetried: (test.diagnostic()?.retryCount ?? 0) > 0,
    retryReason: test.meta().retryReason ?? null,
    errors: (test.result().errors ?? []).map(({ message }) => message ?? ''),
  }));
  return { file: module.relativeModuleId, hasFailed: module.state() === 'failed', tests };
}

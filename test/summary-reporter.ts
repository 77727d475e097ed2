/** A vitest reporter that writes the results which test/run.ts adds up, to the file named by LVSCTL_TEST_REPORT. */
import { writeFileSync } from 'node:fs';
import type { Reporter, TestModule } from 'vitest/node';
import { explainUnmet } from './needs.ts';
import type { FileResult } from './summary.ts';

export class SummaryReporter implements Reporter {
  readonly #unmet;

  constructor(unmet) {
    this.#unmet = unmet;
  }

  onTestRunEnd(modules: readonly TestModule[]) {
    const path = process.env['LVSCTL_TEST_REPORT'];
    if (path !== undefined)
      writeFileSync(path, JSON.stringify(modules.map((module) => toFileResult(module, this.#unmet))));
  }
}

function toFileResult(module: TestModule, unmet): FileResult {
  const tests = [...module.children.allTests()].map((test) => ({
    title: test.fullName,
    state: test.result().state,
    mayRetry: Boolean(test.options.retry),
    wasRetried: (test.diagnostic()?.retryCount ?? 0) > 0,
    retryReason: test.meta().retryReason ?? null,
    unmetNeeds: explainUnmet(unmet, test.tags),
    errors: (test.result().errors ?? []).map(({ message }) => message ?? ''),
  }));
  return { file: module.relativeModuleId, hasFailed: module.state() === 'failed', tests };
}

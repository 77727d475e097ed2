/** A vitest reporter that sends the result of each file to test/run.ts as soon as the file ends, as a line of JSON. */
import { writeFileSync } from 'node:fs';
import type { Reporter, TestModule, Vitest } from 'vitest/node';
import { explainUnmet } from './needs.ts';
import type { FileResult } from './summary.ts';

export const REPORT_FD = 3;

export class SummaryReporter implements Reporter {
  readonly #unmet;
  readonly #startsMs = new Map<string, number>();
  #vitest: Vitest;

  constructor(unmet) {
    this.#unmet = unmet;
  }

  onInit(vitest: Vitest) {
    this.#vitest = vitest;
  }

  onTestModuleQueued({ moduleId }: TestModule) {
    this.#startsMs.set(moduleId, performance.now());
  }

  onTestModuleEnd(module: TestModule) {
    const tests = [...module.children.allTests()].map((test) => ({
      title: test.fullName,
      state: test.result().state,
      mayRetry: Boolean(test.options.retry),
      wasRetried: (test.diagnostic()?.retryCount ?? 0) > 0,
      retryReason: test.meta().retryReason ?? null,
      unmetNeeds: explainUnmet(this.#unmet, test.tags),
      errors: (test.result().errors ?? []).map(({ message }) => message ?? ''),
    }));
    const hasStrayError = this.#vitest.state
      .getUnhandledErrors()
      .some((error) => error.VITEST_TEST_PATH === module.moduleId);
    const result: FileResult = {
      file: module.relativeModuleId,
      // A file whose worker has died ends in neither state.
      hasFailed: hasStrayError || !['passed', 'skipped'].includes(module.state()),
      seconds: (performance.now() - (this.#startsMs.get(module.moduleId) ?? 0)) / 1000,
      tests,
    };
    writeFileSync(REPORT_FD, `${JSON.stringify(result)}\n`);
  }
}

/** The order of test files. */
import { basename } from 'node:path';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** vitest starts the largest files first. These are small but slow, so the run would end with only them at work. */
const SLOW_FILES = ['search', 'apply-verification', 'maintain-results', 'vrrp-interop'];

export class FileOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return (await super.sort(files)).sort((a, b) => getPosition(a) - getPosition(b));
  }
}

function getPosition({ moduleId }: TestSpecification): number {
  return SLOW_FILES.includes(basename(moduleId, '.test.ts')) ? -1 : 0;
}

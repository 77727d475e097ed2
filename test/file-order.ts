/** The order of test files. Lab files follow soak.ts, because a file that shares a lab builds on those before it. */
import { basename } from 'node:path';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { SOAK_LAB_FILES } from './soak.ts';

/** vitest starts the largest files first. These are small but slow, so the run would end with only them at work. */
const SLOW_FILES = ['search', 'apply-verification', 'maintain-results', 'vrrp-interop'];

export class FileOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return (await super.sort(files)).sort((a, b) => getPosition(a) - getPosition(b));
  }
}

function getPosition({ project, moduleId }: TestSpecification): number {
  const name = basename(moduleId, '.test.ts');
  if (project.name === 'lab') return SOAK_LAB_FILES.indexOf(name);
  return SLOW_FILES.includes(name) ? -1 : 0;
}

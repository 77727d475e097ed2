/** Runs lab files in the order of soak.ts, because a file that shares a lab builds on those before it. */
import { basename } from 'node:path';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { SOAK_LAB_FILES } from './soak.ts';

export class FileOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return (await super.sort(files)).sort((a, b) => getPosition(a) - getPosition(b));
  }
}

function getPosition({ project, moduleId }: TestSpecification): number {
  return project.name === 'lab' ? SOAK_LAB_FILES.indexOf(basename(moduleId, '.test.ts')) : -1;
}

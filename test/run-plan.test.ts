import { existsSync, globSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { expect, it } from 'vitest';
import { BENCHMARKS } from './bench/benchmarks.ts';
import { planRun } from './run-plan.ts';
import { SOAK_ONLY, STORY } from './soak.ts';

const listJobs = (...words: string[]) => planRun(words, existsSync).stages.flat(2);
const listSteps = (...words: string[]) => listJobs(...words).map(({ step }) => step);
const listWork = (jobs) => jobs.slice(2).flatMap(({ step, items }) => (items.length > 0 ? items : step));

it('the eight shards together run every kind of test, every lab file and every benchmark, once', () => {
  const labFiles = globSync('test/lab/**/*.test.ts').filter((file) => file !== `test/lab/${STORY}.test.ts`);
  const all = ['unit', 'scenarios', 'netns', ...labFiles, ...Object.keys(BENCHMARKS)].sort();
  const shards = [1, 2, 3, 4, 5, 6, 7, 8].map((shard) => listJobs('--soak', `--shard=${shard}/8`));
  expect(shards.flatMap(listWork).sort()).toEqual(all);
  expect(listWork(listJobs('--soak')).sort()).toEqual(all);
});

it('a lab file applies each example topology except full.yaml', () => {
  const text = globSync('test/lab/*.test.ts')
    .map((file) => readFileSync(file, 'utf8'))
    .join();
  const applied = [
    ...text.matchAll(/(?:topologyPath\(|DefaultTiming\(|setUpRecipe\(|apply\(lab\(\), |'apply', |name: )'([\w-]+)'/g),
  ].map(([, name]) => name);
  const examples = globSync('inventory/topologies/*.yaml').map((file) => basename(file, '.yaml'));
  expect(examples.filter((name) => !applied.includes(name))).toEqual(['full']);
});

it('the files that are kept for the soak exist', () => {
  const files = Object.entries(SOAK_ONLY).flatMap(([kind, names]) =>
    names.map((name) => `test/${kind}/${name}.test.ts`),
  );
  expect(files.filter((file) => !existsSync(file))).toEqual([]);
});

it('npm test runs every step except the benchmarks', () => {
  expect(listSteps().sort().join(' ')).toBe('build dead-code lab lint netns packages scenarios types unit');
});

it.each([
  ['lint types', 'types lint'],
  ['build', 'build'],
  ['netns', 'packages build netns'],
  ['test/lab/story.test.ts test/summary.test.ts', 'packages build unit lab'],
])('%s runs the steps %s', (words, steps) => {
  expect(listSteps(...words.split(' ')).join(' ')).toBe(steps);
});

it.each([
  ['--shard=1/8', ['npm run test:soak']],
  ['--soak --shard=9/8 --shard=1/4', ['K from 1 to 8', 'K from 1 to 8']],
  ['--soak --shard=1/8 test/summary.test.ts', ['either a shard or test files']],
  ['--soak --shard=1/8 lint', ['no part of: lint']],
  ['units test/none.test.ts', ['one of the steps', 'no such test file']],
])('%s is refused', (words, errors) => {
  expect(planRun(words.split(' '), existsSync)).toEqual({
    errors: errors.map((text) => expect.stringContaining(text)),
  });
});

import { existsSync, globSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { expect, it } from 'vitest';
import { BENCHMARKS } from './bench/benchmarks.ts';
import { estimateRunSeconds, listAllFiles, parseRequest, planRun } from './run-plan.ts';
import { hasTag, listImageSettings, SOAK_ONLY, STORY } from './soak/files.ts';

const KNOWN = listAllFiles('.');
const LAB_FILES = globSync('test/lab/*.test.ts');
const TRAITS = { isAlone: (file) => hasTag('.', file, 'alone'), estimateSeconds: (file) => file.length };
const plan = (...words: string[]) => planRun(parseRequest(words, KNOWN), TRAITS);
const listJobs = (...words: string[]) => plan(...words).flat(2);
const listSteps = (...words: string[]) => listJobs(...words).map(({ step }) => step);

it('the soak runs every test file and every benchmark, once', () => {
  const all = [...globSync('test/**/*.test.{ts,tsx}'), ...Object.keys(BENCHMARKS).map((name) => `benchmarks/${name}`)];
  expect(
    listJobs('--soak')
      .flatMap(({ files }) => files)
      .sort(),
  ).toEqual(all.sort());
});

it('runs lab files side by side, the longest first, and then those that need the machine alone', () => {
  const words = ['agent', 'failover', 'ownership', 'handover', 'ipv6'].map((name) => `test/lab/${name}.test.ts`);
  const stages = plan('--soak', ...words).slice(1);
  const names = stages.map((lanes) => lanes.map((jobs) => jobs.map(({ files }) => basename(files[0], '.test.ts'))));
  expect(names).toEqual([[['ownership'], ['agent'], ['ipv6']], [['failover', 'handover']]]);
  expect(estimateRunSeconds(stages, { estimateSeconds: () => 10 })).toBe(40);
});

it('a lab file that reads the manual says so, and one with QEMU or databases runs alone', () => {
  const readsManual = (file) => /^import .*(docs\/|recipes\/steps|install-lvsctl)/m.test(readFileSync(file, 'utf8'));
  expect(LAB_FILES.filter(readsManual)).toEqual(LAB_FILES.filter((file) => hasTag('.', file, 'manual')));
  const isBusy = ({ backend, hasDatabases }) => backend === 'qemu' || hasDatabases;
  const busy = LAB_FILES.filter((file) => listImageSettings('.', file).some(isBusy));
  expect(busy).toEqual(expect.arrayContaining(['test/lab/selinux.test.ts', 'test/lab/redis.test.ts']));
  expect(busy.filter((file) => !TRAITS.isAlone(file))).toEqual([]);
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

it('npm test runs every step except the benchmarks, and one lab file', () => {
  expect(listSteps().sort().join(' ')).toBe('build dead-code lab lint netns packages realtime scenarios types unit');
  expect(listJobs().flatMap(({ files }) => files)).toEqual([STORY]);
});

it.each([
  ['lint types', 'types lint'],
  ['build', 'build'],
  ['netns', 'packages build netns'],
  ['--soak benchmarks/top', 'packages build benchmarks'],
  ['test/lab/story.test.ts test/summary.test.ts', 'packages build lab unit'],
])('%s runs the steps %s', (words, steps) => {
  expect(listSteps(...words.split(' ')).join(' ')).toBe(steps);
});

it.each([
  ['--status', ['npm run test:soak']],
  ['units test/none.test.ts', ['one of the steps', 'no such test file']],
])('%s is refused', (words, errors) => {
  expect(parseRequest(words.split(' '), KNOWN)).toEqual({
    errors: errors.map((text) => expect.stringContaining(text)),
  });
});

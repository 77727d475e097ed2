/**
 * `npm test` and `npm run test:soak`: the static checks, the build, then every kind of test in turn. The last line is
 * the count of all of them. What the machine lacks is installed first; nothing is skipped for the lack of it.
 */
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { availableParallelism, tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { execa } from 'execa';
import { rowsOf } from './lab/lab-order.ts';
import { type Count, countOf, type Report, sumOf } from './report.ts';

const soak = process.argv.includes('--soak');
const only = process.argv.slice(2).filter((word) => !word.startsWith('--'));
const seed = process.env['LVSCTL_TEST_SEED'] ?? String(Math.floor(Math.random() * 2 ** 31));
const env = { LVSCTL_TEST_SEED: seed, LVSCTL_TEST_SOAK: soak ? '1' : '0', CI: undefined };
/** A lab at work takes two thirds of a processor and 1.5 GiB. */
const labs = Number(process.env['LVSCTL_TEST_LABS']) || Math.min(availableParallelism(), 4);

/** One after another: machines of the lab that share two processors with anything else do not boot in time. */
const STEPS: readonly (readonly [name: string, run: () => Promise<Count>])[] = [
  ['packages', () => program(['node', 'vm-lab/prepare.ts'])],
  ['build', () => program(['node', 'bin/build.ts'])],
  ['types', () => program(['tsc'])],
  ['lint', () => program(['biome', 'check', '--error-on-warnings', '.'])],
  ['dead code', () => program(['knip'])],
  ['unit', () => tests('unit')],
  ['scenarios', () => tests('scenarios')],
  ['netns', () => tests('netns')],
  ['lab', () => (soak ? labsSideBySide() : tests('lab'))],
];

async function program([file = '', ...args]: readonly string[]): Promise<Count> {
  const { failed } = await execa(file, args, { stdio: 'inherit', reject: false, env });
  return failed ? { passed: 0, failed: 1 } : { passed: 1, failed: 0 };
}

/** Hours one after another, much of it waiting. */
async function labsSideBySide(): Promise<Count> {
  const files = (await readdir('test/lab')).filter((file) => file.endsWith('.test.ts'));
  const rows = rowsOf(files.map((file) => basename(file, '.test.ts'))).values();
  const counts: Count[] = [];
  const lane = async (lab: string) => {
    for (const row of rows)
      counts.push(
        await tests(
          'lab',
          row.map((name) => `test/lab/${name}.test.ts`),
          lab,
        ),
      );
  };
  await Promise.all(Array.from({ length: labs }, (_, index) => lane(`soak-${index + 1}`)));
  return sumOf(counts);
}

/** Runs one kind of test, or some files of it in the lab of that name; a run that ends without a report counts as a failure. */
async function tests(project: string, files: readonly string[] = [], lab?: string): Promise<Count> {
  const folder = await mkdtemp(join(tmpdir(), 'lvsctl-test-'));
  const report = join(folder, 'report.json');
  try {
    const { exitCode } = await execa(
      'vitest',
      [
        'run',
        '--config',
        'test/vitest.config.ts',
        '--project',
        project,
        lab === undefined ? '--reporter=default' : '--reporter=verbose',
        '--reporter=json',
      ].concat(`--outputFile.json=${report}`, files),
      { stdio: 'inherit', reject: false, env: lab === undefined ? env : { ...env, LVSCTL_TEST_LAB: lab } },
    );
    return countOf(JSON.parse(await readFile(report, 'utf8')) as Report, exitCode ?? 1);
  } catch {
    return { passed: 0, failed: 1 };
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

console.log(`seed ${seed} (LVSCTL_TEST_SEED=${seed} gives the same run again)`);
let total: Count = { passed: 0, failed: 0 };
const lines: string[] = [];

for (const [name, run] of STEPS) {
  if (only.length > 0 && !only.includes(name)) continue;
  console.log(`\n== ${name}`);
  const started = performance.now();
  const { passed, failed } = await run();
  total = sumOf([total, { passed, failed }]);
  const seconds = ((performance.now() - started) / 1000).toFixed(0).padStart(4);
  lines.push(`${name.padEnd(10)} ${seconds} s  ${passed} passed, ${failed} failed`);
}

console.log(`\n${lines.join('\n')}\n`);
console.log(`${total.passed} passed, ${total.failed} failed`);
process.exitCode = total.failed === 0 && total.passed > 0 ? 0 : 1;

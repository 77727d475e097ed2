/**
 * `npm test` and `npm run test:soak`: installs missing packages, builds, runs the static checks and then each kind of test.
 * Arguments select steps (`unit`, `lab`) or test files (`test/lab/handover.test.ts`). The last line gives the totals.
 * What this machine cannot run is left out and listed. That fails the run only with LVSCTL_TEST_STRICT=1.
 */
import { existsSync } from 'node:fs';
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { availableParallelism, tmpdir } from 'node:os';
import { basename, join, relative } from 'node:path';
import { execa } from 'execa';
import { ensureHostPackages } from '../vm-lab/host-packages.ts';
import { collectObstacles } from '../vm-lab/prerequisites.ts';
import { PRINTED_PROGRESS } from '../vm-lab/progress.ts';
import { groupIntoRows } from './lab/lab-order.ts';
import { explainUnmet, findUnmetNeeds, TEST_PACKAGES } from './needs.ts';
import {
  addSummaries,
  EMPTY_SUMMARY,
  formatCounts,
  formatLeftOut,
  formatLists,
  hasPassed,
  leaveOut,
  type Summary,
  summarizeRun,
} from './summary.ts';

const isSoak = process.argv.includes('--soak');
/** With `--shard=2/4`, the soak runs only every fourth row of lab files, starting with the second. */
const SHARD = /^--shard=([1-9]\d*)\/([1-9]\d*)$/;
const [, shard = 1, shardCount = 1] = process.argv.flatMap((word) => SHARD.exec(word) ?? []).map(Number);
const isShard = (word: string) => isSoak && shard <= shardCount && SHARD.test(word);
const selection = process.argv.slice(2).filter((word) => word !== '--soak' && !isShard(word));
const selectedFiles = selection.filter((word) => /\.test\.tsx?$/.test(word)).map((file) => relative('.', file));
const seed = process.env['LVSCTL_TEST_SEED'] ?? String(Math.floor(Math.random() * 2 ** 31));
const env = { LVSCTL_TEST_DRAWN_SEED: seed, LVSCTL_TEST_SOAK: isSoak ? '1' : '0', CI: undefined };

/** A busy lab needs 1.5 GiB, and two processors to keep its timers. */
const labCount = Number(process.env['LVSCTL_TEST_LABS']) || Math.min(Math.ceil(availableParallelism() / 2), 4);

/** The steps run in sequence: lab machines that share two processors with other work do not boot in time. */
const STEPS: Readonly<Record<string, () => Promise<Summary>>> = {
  packages: installPackages,
  build,
  types: () => runProgram('tsc'),
  lint: () => runProgram('biome', 'check', '--error-on-warnings', '.'),
  'dead-code': () => runProgram('knip'),
  unit: () => runTests('unit', listSelectedFiles('unit')),
  scenarios: () => runTests('scenarios', listSelectedFiles('scenarios')),
  netns: () => runTests('netns', listSelectedFiles('netns')),
  lab: () => (isSoak && selectedFiles.length === 0 ? runLabRows() : runTests('lab', listSelectedFiles('lab'))),
};

/** The needs that all tests of a step have. */
const STEP_NEEDS = {
  unit: ['linux'],
  scenarios: ['linux', 'compiler'],
  netns: ['namespaces', 'compiler', 'ip', 'nft', 'ping', 'socat', 'tcpdump'],
  lab: ['lab'],
};

async function installPackages(): Promise<Summary> {
  const [obstacle] = await collectObstacles([ensureHostPackages(PRINTED_PROGRESS, TEST_PACKAGES)]);
  if (obstacle === undefined) return { ...EMPTY_SUMMARY, passed: 1 };
  const reason = [obstacle.message, ...obstacle.hints].join('\n  ');
  console.log(reason);
  return leaveOut('the step packages', reason);
}

async function build(): Promise<Summary> {
  const reason = explainUnmet(await findUnmetNeeds(), ['compiler', 'cross-compiler']);
  if (reason === null) return runProgram('node', 'bin/build.ts', '--release');
  return addSummaries([await runProgram('node', 'bin/build.ts'), leaveOut('the build for both architectures', reason)]);
}

function getProject(file: string): string {
  return /^test\/(scenarios|netns|lab)\//.exec(file)?.[1] ?? 'unit';
}

function listSelectedFiles(project: string): string[] {
  return selectedFiles.filter((file) => getProject(file) === project);
}

function isSelected(step: string): boolean {
  const preparesFiles = selectedFiles.length > 0 && (step === 'packages' || step === 'build');
  return selection.length === 0 || selection.includes(step) || preparesFiles || listSelectedFiles(step).length > 0;
}

async function runProgram(program: string, ...args: string[]): Promise<Summary> {
  const { failed, command } = await execa(program, args, { stdio: 'inherit', reject: false, env });
  return failed ? { ...EMPTY_SUMMARY, failed: [command] } : { ...EMPTY_SUMMARY, passed: 1 };
}

/** Runs each row of lab files in a fresh lab, with up to `labCount` labs at a time. */
async function runLabRows(): Promise<Summary> {
  const files = (await readdir('test/lab')).filter((file) => file.endsWith('.test.ts'));
  const rows = groupIntoRows(files.map((file) => basename(file, '.test.ts')))
    .filter((_, index) => index % shardCount === shard - 1)
    .values();
  const summaries: Summary[] = [];
  const runRemainingRows = async (lab: string) => {
    for (const row of rows) {
      const rowFiles = row.map((name) => `test/lab/${name}.test.ts`);
      summaries.push(await runTests('lab', rowFiles, { LVSCTL_TEST_LAB: lab }));
    }
  };
  await Promise.all(Array.from({ length: labCount }, (_, index) => runRemainingRows(`soak-${index + 1}`)));
  return addSummaries(summaries);
}

/** Runs one vitest project, or only the given files of it. A run that leaves no report counts as a failure. */
async function runTests(project: string, files: readonly string[], extraEnv = {}): Promise<Summary> {
  const folder = await mkdtemp(join(tmpdir(), 'lvsctl-test-'));
  const report = join(folder, 'report.json');
  const args = ['run', '--config', 'test/vitest.config.ts', '--project', project, ...files];
  const runEnv = { ...env, ...extraEnv, LVSCTL_TEST_REPORT: report, LVSCTL_TEST_NAMED_FILES: String(files.length) };
  try {
    const { exitCode } = await execa('vitest', args, { stdio: 'inherit', reject: false, env: runEnv });
    return summarizeRun(JSON.parse(await readFile(report, 'utf8')), exitCode ?? 1);
  } catch (error) {
    return { ...EMPTY_SUMMARY, failed: [`${project}: no test report (${error})`] };
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

const unknown = selection.filter((word) => !(word in STEPS) && !(/\.test\.tsx?$/.test(word) && existsSync(word)));
if (unknown.length > 0) {
  console.error(`not a step or a test file: ${unknown.join(', ')}`);
  console.error(`The steps are ${Object.keys(STEPS).join(', ')}. A file looks like test/lab/handover.test.ts.`);
  process.exit(5);
}

const seedLine = `seed ${seed} (set LVSCTL_TEST_SEED=${seed} to repeat this run)`;
console.log(seedLine);
const summaries: Summary[] = [];
const stepLines: string[] = [];
let isStrict = process.env['LVSCTL_TEST_STRICT'] === '1';

for (const [name, runStep] of Object.entries(STEPS).filter(([step]) => isSelected(step))) {
  console.log(`\n== ${name}`);
  const startMs = performance.now();
  const reason = explainUnmet(await findUnmetNeeds(), STEP_NEEDS[name] ?? []);
  if (reason !== null) console.log(`left out: ${reason}`);
  const summary = reason === null ? await runStep() : leaveOut(`the step ${name}`, reason);
  // A step or a file that was asked for by name must run.
  const isNamed = selection.includes(name) || listSelectedFiles(name).length > 0;
  if (isNamed && summary.passed === 0 && summary.leftOut.length > 0) isStrict = true;
  const seconds = ((performance.now() - startMs) / 1000).toFixed(0).padStart(4);
  summaries.push(summary);
  stepLines.push(`${name.padEnd(10)} ${seconds} s  ${reason === null ? formatCounts(summary) : 'left out'}`);
}

const total = addSummaries(summaries);
const lists = [...formatLeftOut(total), ...formatLists(total)];
if (isStrict && total.leftOut.length > 0) lists.push('The run fails, because required steps or tests were left out.');
console.log(['', seedLine, ...stepLines, '', ...lists, '', formatCounts(total)].join('\n'));
process.exitCode = hasPassed(total, isStrict) ? 0 : 1;

/**
 * `npm test` and `npm run test:soak`: installs missing packages, builds, and runs the static checks and the tests.
 * Arguments select steps, test files or a shard (run-plan.ts). The last line gives the totals.
 * What this machine cannot run is left out and listed. That fails the run only with LVSCTL_TEST_STRICT=1.
 */
import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join, relative } from 'node:path';
import { execa } from 'execa';
import { ensureHostPackages } from '../vm-lab/host-packages.ts';
import { collectObstacles } from '../vm-lab/prerequisites.ts';
import { PRINTED_PROGRESS } from '../vm-lab/progress.ts';
import { explainUnmet, findUnmetNeeds, TEST_PACKAGES } from './needs.ts';
import { isTestFile, type Job, planRun } from './run-plan.ts';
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
const seed = process.env['LVSCTL_TEST_SEED'] ?? String(Math.floor(Math.random() * 2 ** 31));
const env = { LVSCTL_TEST_DRAWN_SEED: seed, LVSCTL_TEST_SOAK: isSoak ? '1' : '0', CI: undefined };

/** Steps share the terminal, so none may redraw it. A pipe makes them print plain lines. */
const OUTPUT = { stdin: 'ignore', stdout: ['pipe', 'inherit'], stderr: 'inherit', buffer: false } as const;
const PROGRAM_TIMEOUT_MS = 1_200_000;

const STEPS: Readonly<Record<string, (items: readonly string[]) => Promise<Summary>>> = {
  packages: installPackages,
  build,
  types: () => runProgram('tsc'),
  lint: () => runProgram('biome', 'check', '--error-on-warnings', '.'),
  'dead-code': () => runProgram('knip'),
  unit: (files) => runTests('unit', files),
  scenarios: (files) => runTests('scenarios', files),
  netns: (files) => runTests('netns', files),
  lab: (files) => runTests('lab', files),
  benchmarks: ([name]) => runProgram('node', 'test/bench/run.ts', name, '--smallest'),
};

/** The needs that all tests of a step have. */
const STEP_NEEDS = {
  unit: ['linux'],
  scenarios: ['linux', 'compiler'],
  netns: ['namespaces', 'compiler', 'ip', 'nft', 'ping', 'socat', 'tcpdump'],
  lab: ['lab'],
  benchmarks: ['lab', 'hosts'],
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

async function runProgram(program: string, ...args: string[]): Promise<Summary> {
  const { failed, command } = await execa(program, args, {
    ...OUTPUT,
    reject: false,
    env,
    timeout: PROGRAM_TIMEOUT_MS,
  });
  return failed ? { ...EMPTY_SUMMARY, failed: [command] } : { ...EMPTY_SUMMARY, passed: 1 };
}

/** Runs one vitest project, or only the given files of it. A run that leaves no report counts as a failure. */
async function runTests(project: string, files: readonly string[]): Promise<Summary> {
  const folder = await mkdtemp(join(tmpdir(), 'lvsctl-test-'));
  const report = join(folder, 'report.json');
  const args = ['run', '--config', 'test/vitest.config.ts', '--project', project, ...files];
  const runEnv = { ...env, LVSCTL_TEST_REPORT: report, LVSCTL_TEST_NAMED_FILES: String(files.length) };
  try {
    const { exitCode } = await execa('vitest', args, { ...OUTPUT, reject: false, env: runEnv });
    return summarizeRun(JSON.parse(await readFile(report, 'utf8')), exitCode ?? 1);
  } catch (error) {
    return { ...EMPTY_SUMMARY, failed: [`${project}: no test report (${error})`] };
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

function formatTime(name: string, startMs: number): string {
  return `${name.padEnd(10)} ${((performance.now() - startMs) / 1000).toFixed(0).padStart(4)} s`;
}

async function runJob({ step, items, isNamed }: Job) {
  const names = items.map((item) => basename(item, '.test.ts')).join(' ');
  console.log(`\n== ${step} ${names}`.trimEnd());
  const startMs = performance.now();
  const reason = step in STEP_NEEDS ? explainUnmet(await findUnmetNeeds(), STEP_NEEDS[step]) : null;
  const summary = reason === null ? await STEPS[step](items) : leaveOut(`the step ${step}`, reason);
  const line =
    `${formatTime(step, startMs)}  ${reason === null ? formatCounts(summary) : 'left out'}  ${names}`.trimEnd();
  console.log(`== ${line}`);
  return { summary, line, isMissed: isNamed && summary.passed === 0 && summary.leftOut.length > 0 };
}

const words = process.argv.slice(2).map((word) => (isTestFile(word) ? relative('.', word) : word));
const plan = planRun(words, existsSync);
if ('errors' in plan) {
  console.error(plan.errors.join('\n'));
  process.exit(5);
}

const seedLine = `seed ${seed} (set LVSCTL_TEST_SEED=${seed} to repeat this run)`;
console.log(seedLine);
const results = [];
const runLane = async (jobs: readonly Job[]) => {
  for (const job of jobs) results.push(await runJob(job));
};
for (const lanes of plan.stages) await Promise.all(lanes.map(runLane));

const isStrict = process.env['LVSCTL_TEST_STRICT'] === '1' || results.some(({ isMissed }) => isMissed);
const total = addSummaries(results.map(({ summary }) => summary));
const lists = [...formatLeftOut(total), ...formatLists(total)];
if (isStrict && total.leftOut.length > 0) lists.push('The run fails, because required steps or tests were left out.');
const times = [...results.map(({ line }) => line), formatTime('whole run', 0)];
console.log(['', ...lists, '', seedLine, ...times, '', formatCounts(total)].join('\n'));
process.exitCode = hasPassed(total, isStrict) ? 0 : 1;

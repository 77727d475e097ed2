/** Runs the steps of run.ts. Only the installation of packages, the build and the static checks have no sandbox. */
import { resolve } from 'node:path';
import { execa } from 'execa';
import { ensureHostPackages } from '../vm-lab/host-packages.ts';
import { prepareHost } from '../vm-lab/lifecycle.ts';
import { collectObstacles } from '../vm-lab/prerequisites.ts';
import { PRINTED_PROGRESS } from '../vm-lab/progress.ts';
import { explainUnmet, findUnmetNeeds, SOAK_PACKAGES, TEST_PACKAGES } from './needs.ts';
import type { Job, Request } from './run-plan.ts';
import { inSandbox, untilCallerEnds } from './sandbox/sandbox.ts';
import { listImageSettings } from './soak/files.ts';
import { addSummaries, EMPTY_SUMMARY, leaveOut, type Summary, summarizeFile } from './summary.ts';
import { REPORT_FD } from './summary-reporter.ts';

export interface StepContext {
  readonly request: Request;
  readonly seed: string;
  /** Called as each test file or benchmark ends. A second call for a file corrects the first one. */
  onResult(name: string, summary: Summary, seconds: number): void;
}

const ROOT = resolve(import.meta.dirname, '..');
const PASSED = { ...EMPTY_SUMMARY, passed: 1 };

/** Steps share the terminal, so none may redraw it. A pipe makes them print plain lines. */
const OUTPUT = ['ignore', ['pipe', 'inherit'], 'inherit'] as const;
const PROGRAM_TIMEOUT_MS = 1_200_000;
const TESTS_TIMEOUT_MS = 7_200_000;

/** The needs that all tests of a step have. */
const STEP_NEEDS = {
  unit: ['linux'],
  scenarios: ['linux', 'compiler'],
  netns: ['namespaces', 'compiler', 'ip', 'nft', 'ping', 'socat', 'tcpdump'],
  realtime: ['linux', 'compiler'],
  lab: ['lab'],
  benchmarks: ['lab', 'hosts'],
};

const STEPS: Readonly<Record<string, (job: Job, context: StepContext) => Promise<Summary>>> = {
  packages: (_job, { request }) => installPackages(request),
  build,
  types: () => runProgram('tsc'),
  lint: () => runProgram('biome', 'check', '--error-on-warnings', '.'),
  'dead-code': () => runProgram('knip'),
  unit: runTests,
  scenarios: runTests,
  netns: runTests,
  realtime: runTests,
  lab: runLabFile,
  benchmarks: runBenchmark,
};

export async function runStep(job: Job, context: StepContext): Promise<Summary> {
  const reason = job.step in STEP_NEEDS ? explainUnmet(await findUnmetNeeds(), STEP_NEEDS[job.step]) : null;
  if (reason === null) return STEPS[job.step](job, context);
  const summary = leaveOut(`the step ${job.step}`, reason);
  for (const file of job.files) context.onResult(file, summary, 0);
  return summary;
}

/** Returns the message and the hints of the LabError with which `work` fails, or null. */
async function explainObstacle(work: Promise<unknown>): Promise<string | null> {
  const [obstacle] = await collectObstacles([work]);
  if (obstacle === undefined) return null;
  const reason = [obstacle.message, ...obstacle.hints].join('\n  ');
  console.log(reason);
  return reason;
}

async function installPackages({ isSoak, isNamed }: Request): Promise<Summary> {
  const packages = { ...TEST_PACKAGES, ...((isSoak || isNamed) && SOAK_PACKAGES) };
  const reason = await explainObstacle(ensureHostPackages(PRINTED_PROGRESS, packages));
  return reason === null ? PASSED : leaveOut('the step packages', reason);
}

async function build(): Promise<Summary> {
  const reason = explainUnmet(await findUnmetNeeds(), ['compiler', 'cross-compiler']);
  if (reason === null) return runProgram('node', 'bin/build.ts', '--release');
  return addSummaries([await runProgram('node', 'bin/build.ts'), leaveOut('the build for both architectures', reason)]);
}

async function runProgram(...command: string[]): Promise<Summary> {
  const [file, ...args] = untilCallerEnds(command);
  const options = { stdio: OUTPUT, buffer: false, reject: false, env: { CI: undefined }, timeout: PROGRAM_TIMEOUT_MS };
  return (await execa(file, args, options)).failed ? { ...EMPTY_SUMMARY, failed: [command.join(' ')] } : PASSED;
}

async function runBenchmark({ files: [name] }: Job, { onResult }: StepContext): Promise<Summary> {
  const startMs = performance.now();
  const summary = await runProgram('node', 'test/bench/run.ts', name.slice('benchmarks/'.length), '--smallest');
  onResult(name, summary, (performance.now() - startMs) / 1000);
  return summary;
}

async function runLabFile(job: Job, context: StepContext): Promise<Summary> {
  for (const settings of listImageSettings(ROOT, job.files[0])) {
    const reason = await explainObstacle(prepareHost(settings, [], PRINTED_PROGRESS));
    if (reason !== null) return { ...EMPTY_SUMMARY, failed: [`${job.files[0]}: ${reason}`] };
  }
  return runTests(job, context);
}

/** Runs one vitest project, or only the given files of it. */
async function runTests({ step, files }: Job, { request, seed, onResult }: StepContext): Promise<Summary> {
  const vitest = ['vitest', 'run', '--config', 'test/vitest.config.ts', '--project', step, ...files];
  const [file, ...args] = inSandbox(vitest, { allowsRealtime: step === 'realtime' });
  const env = {
    CI: undefined,
    LVSCTL_TEST_DRAWN_SEED: seed,
    LVSCTL_TEST_SOAK: request.isSoak ? '1' : '0',
    LVSCTL_TEST_REPORT: '1',
  };
  const run = execa(file, args, {
    stdio: [...OUTPUT, 'pipe'],
    buffer: false,
    reject: false,
    env,
    timeout: TESTS_TIMEOUT_MS,
  });
  const ended = [];
  for await (const line of run.iterable({ from: `fd${REPORT_FD}` })) {
    const result = JSON.parse(line);
    ended.push(result);
    onResult(result.file, summarizeFile(result), result.seconds);
  }
  const { failed, exitCode, signal } = await run;
  const summary = addSummaries(ended.map(summarizeFile));
  if (!failed || summary.failed.length > 0) return summary;
  const failure = {
    ...summary,
    failed: [`${step}: vitest ended with ${signal ?? `code ${exitCode}`}, but no test failed`],
  };
  // Code 1 is an error outside the tests, which any file may have caused. Any other code is an interruption.
  if (exitCode === 1) for (const { file: name, seconds } of ended) onResult(name, { ...failure, passed: 0 }, seconds);
  return failure;
}

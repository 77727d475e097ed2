/**
 * `npm test` and `npm run test:soak`: installs missing packages, builds, and runs the static checks and the tests.
 * Arguments select steps or test files (run-plan.ts). The last line gives the totals.
 * What this machine cannot run is left out and listed. That fails the run only with LVSCTL_TEST_STRICT=1.
 */
import { basename, relative } from 'node:path';
import { estimateRunSeconds, type Job, listAllFiles, parseRequest, planRun, type Stage } from './run-plan.ts';
import { runStep } from './run-steps.ts';
import { getStep, hasTag, isTestFile } from './soak/files.ts';
import { formatResults, SoakResults } from './soak/results.ts';
import { addSummaries, formatCounts, formatLeftOut, formatLists, hasPassed, type Summary } from './summary.ts';

const ROOT = process.cwd();
/** The seconds that a file of each step adds to a run, until it has been timed on this machine. */
const USUAL_SECONDS = { unit: 2, scenarios: 25, netns: 10, realtime: 10, lab: 700, benchmarks: 150 };

const words = process.argv.slice(2).map((word) => (isTestFile(word) ? relative('.', word) : word));
const request = parseRequest(words, listAllFiles(ROOT));
if ('errors' in request) {
  console.error(request.errors.join('\n'));
  process.exit(5);
}

const seed = process.env['LVSCTL_TEST_SEED'] ?? String(Math.floor(Math.random() * 2 ** 31));
const seedLine = `seed ${seed} (set LVSCTL_TEST_SEED=${seed} to repeat this run)`;
const soak = request.isSoak ? new SoakResults(ROOT) : null;
const isSlow = (name: string) => ['lab', 'benchmarks'].includes(getStep(name));
const traits = {
  // The load of the other lab may have caused a failure.
  isAlone: (file: string) => hasTag(ROOT, file, 'alone') || soak?.read(file).state === 'failed',
  estimateSeconds: (file: string) => (isSlow(file) && soak?.read(file).seconds) || USUAL_SECONDS[getStep(file)],
};
const isPassed = (file: string) => soak?.read(file).state === 'passed';
const planRest = () => planRun({ ...request, files: request.files.filter((file) => !isPassed(file)) }, traits);

function formatSoak(): string[] {
  const [rest, whole] = [planRest(), planRun(request, traits)].map((stages) =>
    Math.ceil(estimateRunSeconds(stages, traits) / 60),
  );
  const results = request.files.map((file) => soak.read(file));
  return [...formatResults(results, isSlow), `Expected time: ${rest} of ${whole} minutes remain`];
}

function formatTime(name: string, startMs: number): string {
  return `${name.padEnd(10)} ${((performance.now() - startMs) / 1000).toFixed(0).padStart(4)} s`;
}

const onResult = (name: string, summary: Summary, seconds: number) => soak?.save(name, summary, seconds);

const results = [];
async function runJob(job: Job): Promise<void> {
  const { step, files } = job;
  const names = files.length > 5 ? `${files.length} files` : files.map((file) => basename(file, '.test.ts')).join(' ');
  console.log(`\n== ${step} ${names}`.trimEnd());
  const startMs = performance.now();
  const summary = await runStep(job, { request, seed, onResult });
  const line = `${formatTime(step, startMs)}  ${formatCounts(summary)}  ${names}`.trimEnd();
  console.log(`== ${line}`);
  const isNamed = request.isNamed && (files.length > 0 || request.steps.includes(step));
  results.push({ summary, line, isMissed: isNamed && summary.passed === 0 && summary.leftOut.length > 0 });
}

async function runStage(stage: Stage): Promise<void> {
  const lanes = stage.values();
  const work = async () => {
    for (const lane of lanes) for (const job of lane) await runJob(job);
  };
  await Promise.all([work(), work()]);
}

async function run(): Promise<void> {
  // npm cannot pass on SIGKILL. The sandboxes end with this process.
  const parent = process.ppid;
  setInterval(() => process.ppid === parent || process.exit(137), 500).unref();

  const earlier = request.files.filter(isPassed).map((file) => soak.read(file).summary);
  console.log([seedLine, ...(soak ? formatSoak().slice(-2) : [])].join('\n'));
  const [preparation, ...stages] = planRest();
  await runStage(preparation);
  // The tests would run an older build, and their results would count for this source.
  if (results.every(({ summary }) => summary.failed.length === 0)) for (const stage of stages) await runStage(stage);

  const isStrict = process.env['LVSCTL_TEST_STRICT'] === '1' || results.some(({ isMissed }) => isMissed);
  const total = addSummaries([...earlier, ...results.map(({ summary }) => summary)]);
  const lists = [...formatLeftOut(total), ...formatLists(total)];
  if (isStrict && total.leftOut.length > 0) lists.push('The run fails, because required steps or tests were left out.');
  const hasGaps = request.files.some((file) => soak?.read(file).state === 'not run');
  if (hasGaps && total.failed.length === 0)
    lists.push('Some files have no result: the source has changed, or no project of vitest includes them.');
  const times = [
    ...results.map(({ line }) => line),
    formatTime('whole run', 0),
    ...(soak ? formatSoak().slice(-2) : []),
  ];
  console.log(['', ...lists, '', seedLine, ...times, '', formatCounts(total)].join('\n'));
  process.exitCode = hasPassed(total, isStrict) && !hasGaps ? 0 : 1;
}

if (request.isStatus) console.log(formatSoak().join('\n'));
else await run();

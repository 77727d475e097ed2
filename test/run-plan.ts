/** Decides from the command line what run.ts runs, and what may run side by side. */
import { BENCHMARKS } from './bench/benchmarks.ts';
import { SHARDS } from './soak.ts';

export interface Job {
  readonly step: string;
  /** The test files, or the name of a benchmark. Without any, the whole step runs. */
  readonly items: readonly string[];
  /** Whether the command line asks for the job by name. It then fails if this machine can run nothing of it. */
  readonly isNamed: boolean;
}

/** The lanes of a stage run side by side, and the jobs of a lane run in sequence. */
export type Stage = readonly (readonly Job[])[];

const PREPARATION = ['packages', 'build'];
/** The first lane mostly waits for timers, and the second one keeps the processors busy. */
const LANES = [
  ['lab', 'netns'],
  ['types', 'lint', 'dead-code', 'unit', 'scenarios'],
];
const NEEDS_BUILD = ['scenarios', 'netns', 'lab', 'benchmarks'];
const STEPS = [...PREPARATION, 'types', 'lint', 'dead-code', 'unit', ...NEEDS_BUILD];
const SHARD_OPTIONS = SHARDS.map((_, index) => `--shard=${index + 1}/${SHARDS.length}`);

export const isTestFile = (word: string) => /\.test\.tsx?$/.test(word);

/** @param words - the arguments, with paths relative to the repository */
export function planRun(
  words: readonly string[],
  exists: (path: string) => boolean,
): { stages: Stage[] } | { errors: string[] } {
  const isSoak = words.includes('--soak');
  const errors = words.flatMap((word) => findError(word, isSoak, exists) ?? []);
  if (errors.length > 0) return { errors };
  const [steps, files] = [STEPS.filter((step) => words.includes(step)), words.filter(isTestFile)];
  const shards = SHARDS.filter((_, index) => words.includes(SHARD_OPTIONS[index]));
  if (shards.length > 0 && files.length > 0) return { errors: ['give either a shard or test files'] };

  const isWhole = steps.length + files.length === 0;
  const defaults = isSoak ? ['unit', ...NEEDS_BUILD] : LANES.flat();
  const jobs = STEPS.flatMap((step) => {
    const own = files.filter((file) => getStepOfFile(file) === step);
    if (own.length > 0) return { step, items: own, isNamed: true };
    if (!(isWhole ? defaults : steps).includes(step)) return [];
    return divideStep(step, isSoak, shards).map((items) => ({ step, items, isNamed: !isWhole }));
  });
  if (jobs.length === 0) return { errors: [`this shard has no part of: ${steps.join(', ')}`] };

  const select = (lane: readonly string[]) => lane.flatMap((name) => jobs.filter(({ step }) => step === name));
  const needsBuild = files.length > 0 || select(NEEDS_BUILD).length > 0;
  const preparation = PREPARATION.filter((step) => needsBuild || steps.includes(step)).map((step) => ({
    step,
    items: [],
    isNamed: steps.includes(step),
  }));
  // Many tests of the soak measure a gap or an outage, so they get the machine to themselves.
  const lanes = isWhole && !isSoak ? LANES : [STEPS.slice(PREPARATION.length)];
  return { stages: [[preparation], lanes.map(select)] };
}

function findError(word: string, isSoak: boolean, exists: (path: string) => boolean): string | null {
  if (word === '--soak' || STEPS.includes(word) || (isSoak && SHARD_OPTIONS.includes(word))) return null;
  if (isTestFile(word)) return exists(word) ? null : `${word}: there is no such test file`;
  if (word.startsWith('--shard'))
    return `${word}: run \`npm run test:soak -- --shard=K/${SHARDS.length}\`, with K from 1 to ${SHARDS.length}`;
  return `${word}: expected a file such as test/lab/story.test.ts, or one of the steps ${STEPS.join(', ')}`;
}

function getStepOfFile(file: string): string {
  return /^test\/(scenarios|netns|lab)\//.exec(file)?.[1] ?? 'unit';
}

/** Returns the items of each job of a step. No `shards` means all of them. */
function divideStep(step: string, isSoak: boolean, shards: typeof SHARDS): string[][] {
  if (step === 'lab' && isSoak) {
    const labs = (shards.length > 0 ? shards : SHARDS).flatMap((shard) => shard.labs);
    return labs.map((names) => names.split(' ').map((name) => `test/lab/${name}.test.ts`));
  }
  if (shards.length > 0 && !shards.some(({ steps }) => steps.includes(step))) return [];
  return step === 'benchmarks' ? Object.keys(BENCHMARKS).map((name) => [name]) : [[]];
}

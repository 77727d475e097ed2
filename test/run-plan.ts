/** Decides from the command line what run.ts runs, and what may run side by side. */
import { globSync } from 'node:fs';
import { BENCHMARKS } from './bench/benchmarks.ts';
import { getStep, isTestFile, STORY } from './soak/files.ts';

export interface Job {
  readonly step: string;
  /** The test files, or one benchmark. Without any, the whole step runs. */
  readonly files: readonly string[];
}

/** The jobs of a lane run in sequence. A stage runs two of its lanes at a time, in their order. */
export type Stage = readonly (readonly Job[])[];

export interface Request {
  readonly isSoak: boolean;
  /** List the results of the soak, and run nothing. */
  readonly isStatus: boolean;
  readonly steps: readonly string[];
  readonly files: readonly string[];
  /** Whether the command line names steps or files. A job then fails if this machine can run nothing of it. */
  readonly isNamed: boolean;
}

export interface FileTraits {
  isAlone(file: string): boolean;
  estimateSeconds(file: string): number;
}

const PREPARATION = ['packages', 'build'];
const STATIC_CHECKS = ['types', 'lint', 'dead-code'];
const NEEDS_BUILD = ['scenarios', 'netns', 'realtime', 'lab', 'benchmarks'];
const STEPS = [...PREPARATION, ...STATIC_CHECKS, 'unit', ...NEEDS_BUILD];
/** The first lane mostly waits for timers, and the second one keeps the processors busy. */
const LANES = [
  ['lab', 'netns', 'realtime'],
  [...STATIC_CHECKS, 'unit', 'scenarios'],
];

export function listAllFiles(root: string): string[] {
  const benchmarks = Object.keys(BENCHMARKS).map((name) => `benchmarks/${name}`);
  return [...globSync('test/**/*.test.{ts,tsx}', { cwd: root }).sort(), ...benchmarks];
}

/**
 * @param words - the arguments, with paths relative to the repository
 * @param known - every test file and benchmark
 */
export function parseRequest(words: readonly string[], known: readonly string[]): Request | { errors: string[] } {
  const isSoak = words.includes('--soak');
  const options = isSoak ? ['--soak', '--status'] : [];
  const unknown = words.filter((word) => ![options, STEPS, known].some((list) => list.includes(word)));
  if (unknown.length > 0) return { errors: unknown.map(explainUnknown) };

  const isNamed = words.some((word) => !options.includes(word));
  const defaults = isSoak ? ['unit', ...NEEDS_BUILD] : LANES.flat();
  const steps = isNamed ? STEPS.filter((step) => words.includes(step)) : defaults;
  const isInSteps = (file: string) =>
    steps.includes(getStep(file)) && (isSoak || file === STORY || getStep(file) === 'benchmarks');
  const files = known.filter((file) => words.includes(file) || isInSteps(file));
  const wholeSteps = steps.filter((step) => !files.some((file) => getStep(file) === step));
  return { isSoak, isStatus: words.includes('--status'), steps: wholeSteps, files, isNamed };
}

function explainUnknown(word: string): string {
  if (isTestFile(word)) return `${word}: there is no such test file`;
  if (word === '--status') return `${word}: run \`npm run test:soak -- --status\``;
  return `${word}: expected a file such as ${STORY}, or one of the steps ${STEPS.join(', ')}`;
}

export function planRun({ isSoak, isNamed, steps, files }: Request, traits: FileTraits): Stage[] {
  const listJobs = (step: string): Job[] => {
    const own = files.filter((file) => getStep(file) === step);
    if (step === 'lab' || step === 'benchmarks') return own.map((file) => ({ step, files: [file] }));
    return own.length > 0 || steps.includes(step) ? [{ step, files: own }] : [];
  };
  const needsBuild = files.length > 0 || NEEDS_BUILD.some((step) => steps.includes(step));
  const preparation = PREPARATION.filter((step) => needsBuild || steps.includes(step)).map((step) => ({
    step,
    files: [],
  }));
  if (!isSoak && !isNamed) return [[preparation], LANES.map((lane) => lane.flatMap(listJobs))];

  const jobs = STEPS.slice(PREPARATION.length).flatMap(listJobs);
  const isShared = ({ step, files: [file] }: Job) => step === 'lab' && !traits.isAlone(file);
  // The longest files start first, so that both lanes end at about the same time.
  const shared = jobs.filter(isShared).sort((a, b) => estimateJob(b, traits) - estimateJob(a, traits));
  return [[preparation], shared.map((job) => [job]), [jobs.filter((job) => !isShared(job))]];
}

function estimateJob({ files }: Job, { estimateSeconds }: FileTraits): number {
  return files.reduce((total, file) => total + estimateSeconds(file), 0);
}

export function estimateRunSeconds(stages: readonly Stage[], traits: FileTraits): number {
  const estimateStage = (lanes: Stage) => {
    const ends = [0, 0];
    for (const lane of lanes)
      ends[ends.indexOf(Math.min(...ends))] += lane.reduce((total, job) => total + estimateJob(job, traits), 0);
    return Math.max(...ends);
  };
  return stages.reduce((total, lanes) => total + estimateStage(lanes), 0);
}

/**
 * Limits the time and memory that templates may use. Evaluation is synchronous, so one set of counters serves all
 * callers. A step is one evaluated expression, or about 32 bytes of allocated memory.
 */
import { createContext, Script } from 'node:vm';
import { describeLimit, INPUT_LIMITS } from '../../../model/input-limits.ts';
import { PLAYBOOK_LIMITS } from '../playbook-limits.ts';
import { TemplateError } from './template-error.ts';

const CHARACTERS_PER_STEP = 16;
const ITEMS_PER_STEP = 4;
const STEPS_BETWEEN_CLOCK_READS = 10_000;
const MAX_MS = PLAYBOOK_LIMITS.processorMs;

const work = { steps: 0, nextClockRead: 0, startMs: Number.NaN, depth: 0, isInTask: false };

/** Returns a function that runs parts of one task. All their templates share one allowance of steps. */
export function createTaskAllowance(): <Result>(prepare: () => Result) => Result {
  let steps = 0;
  return (prepare) => {
    Object.assign(work, { steps, isInTask: true });
    try {
      return prepare();
    } finally {
      steps = work.steps;
      work.isInTask = false;
    }
  };
}

export function isOutOfSteps(): boolean {
  return work.steps > INPUT_LIMITS.templateSteps;
}

/**
 * Runs one template or macro within the limits.
 * @throws TemplateError
 */
export function limitWork<Result>(evaluate: () => Result): Result {
  if (work.depth === 0) {
    if (!work.isInTask) work.steps = 0;
    Object.assign(work, { nextClockRead: work.steps + STEPS_BETWEEN_CLOCK_READS, startMs: Number.NaN });
  }
  if (work.depth >= PLAYBOOK_LIMITS.templateNesting) {
    const limit = describeLimit(PLAYBOOK_LIMITS.templateNesting, 'levels of macros and variables');
    throw new TemplateError(`the template has ${limit}; check for a macro or a variable that refers to itself`);
  }
  work.depth += 1;
  try {
    return evaluate();
  } catch (error) {
    const isStackFull = error instanceof RangeError && error.message.includes('call stack');
    throw isStackFull ? new TemplateError('the template or one of its values is nested too deeply') : error;
  } finally {
    work.depth -= 1;
  }
}

export function spendSteps(count: number): void {
  if (work.depth === 0) return;
  work.steps += count;
  if (isOutOfSteps())
    throw new TemplateError(`the templates of the task need ${describeLimit(INPUT_LIMITS.templateSteps, 'steps')}`);
  if (work.steps < work.nextClockRead) return;
  work.nextClockRead = work.steps + STEPS_BETWEEN_CLOCK_READS;
  if (Number.isNaN(work.startMs)) work.startMs = readProcessorMs();
  else if (readProcessorMs() - work.startMs > MAX_MS) throw exhaustSteps('the template');
}

function exhaustSteps(subject: string): TemplateError {
  work.steps = Number.POSITIVE_INFINITY;
  return new TemplateError(`${subject} needs ${describeLimit(MAX_MS, 'ms of processor time')}`);
}

/** The time of this thread only, so that a busy machine does not make a template fail. */
function readProcessorMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

export function checkTextLength(length: number): void {
  const limit = INPUT_LIMITS.templateCharacters;
  if (length > limit) throw new TemplateError(`the text is too long: it has ${describeLimit(limit, 'characters')}`);
}

/** Accounts for a string. Call it before building the string if the template controls its length. */
export function spendCharacters(length: number): void {
  checkTextLength(length);
  spendSteps(Math.max(0, length) / CHARACTERS_PER_STEP);
}

/** Accounts for a list, like {@link spendCharacters}. */
export function spendItems(count: number): void {
  const limit = PLAYBOOK_LIMITS.listItems;
  if (count > limit) throw new TemplateError(`the list is too long: it has ${describeLimit(limit, 'items')}`);
  spendSteps(Math.max(0, count) / ITEMS_PER_STEP);
}

/** Joins strings, unless the result would be too long. */
export function joinText(parts: readonly string[], separator: string): string {
  spendCharacters(parts.reduce((sum, { length }) => sum + length + separator.length, 0));
  return parts.join(separator);
}

/** Like `String.replace`, which would collect all matches of a long text before any limit could stop it. */
export function replaceMatches(text: string, pattern: RegExp, replace: (...match: string[]) => string): string {
  let [result, end] = ['', 0];
  for (const match of text.matchAll(pattern)) {
    const part = replace(...match);
    spendSteps(4);
    result += text.slice(end, match.index) + part;
    checkTextLength(result.length);
    end = match.index + match[0].length;
  }
  return result + text.slice(end);
}

let interruptible: { readonly script: Script; readonly context: { run?: () => unknown } } | undefined;

/**
 * Runs a regular expression that may backtrack without end. Only the timeout of `node:vm` can interrupt a match.
 * @param match - must have no side effects, because it is repeated if other programs used up the time
 */
export function limitMatchTime<Result>(pattern: string, match: () => Result): Result {
  interruptible ??= { script: new Script('run()'), context: createContext({}) };
  const { script, context } = interruptible;
  context.run = match;
  const startMs = readProcessorMs();
  for (let timeout = MAX_MS / 2; readProcessorMs() - startMs < MAX_MS / 4; timeout *= 2) {
    try {
      const result: Result = script.runInContext(context, { timeout });
      spendSteps(((readProcessorMs() - startMs) / MAX_MS) * (INPUT_LIMITS.templateSteps / 4));
      return result;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error;
    }
  }
  work.steps = Number.POSITIVE_INFINITY;
  throw new TemplateError(
    `the regular expression '${pattern}' needs ${describeLimit(MAX_MS / 4, 'ms of processor time')}; avoid nested repetition such as (a+)+`,
  );
}

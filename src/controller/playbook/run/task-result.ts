/**
 * Turns a module's result into the task's result by applying changed_when, failed_when, until and loops. Does no I/O.
 */
import type { ModuleResult } from '../definition/module-result.ts';
import type { Task } from '../definition/playbook.ts';
import { areConditionsMet, failedResult, type Invocation } from './prepare-task.ts';
import { TaskError } from './task-error.ts';

/**
 * Applies a task's `changed_when` and `failed_when` conditions to the module's result. If a condition cannot be
 * evaluated, the function returns a failed result instead of throwing.
 */
export function applyResultConditions({ task, scope, isInvalid }: Invocation, raw: ModuleResult): ModuleResult {
  const result = addOutputLines(raw);
  if (result.skipped || isInvalid) return result;
  // Without `register`, the name `result` also stands for the task's result, unless it is another variable.
  const withResult =
    (value: ModuleResult) =>
    (key: string): unknown =>
      key === task.register ? value : key === 'result' && task.register === null ? (scope(key) ?? value) : scope(key);
  try {
    const changed = task.changedWhen === null ? result.changed : areConditionsMet(task.changedWhen, withResult(result));
    const hasFailed =
      task.failedWhen === null ? result.failed : areConditionsMet(task.failedWhen, withResult({ ...result, changed }));
    return {
      ...result,
      changed,
      failed: hasFailed ?? false,
      ...(task.failedWhen ? { failed_when_result: hasFailed } : {}),
    };
  } catch (error) {
    if (error instanceof TaskError) return { ...result, ...failedResult(error.message) };
    throw error;
  }
}

export function isUntilMet({ task, scope, isInvalid }: Invocation, result: ModuleResult): boolean {
  if (task.until === null || result.skipped || isInvalid) return true;
  const resultScope = (key: string): unknown => (key === task.register ? result : scope(key));
  try {
    return areConditionsMet(task.until, resultScope);
  } catch (error) {
    if (error instanceof TaskError) return false;
    throw error;
  }
}

function addOutputLines(result: ModuleResult): ModuleResult {
  const lines = (text: unknown) => (typeof text !== 'string' ? undefined : text === '' ? [] : text.split(/\r\n?|\n/));
  const [out, err] = [lines(result.stdout), lines(result.stderr)];
  return {
    ...result,
    failed: result.failed ?? false,
    ...(out ? { stdout_lines: out } : {}),
    ...(err ? { stderr_lines: err } : {}),
  };
}

export function combineLoopResults(
  task: Task,
  results: readonly (readonly [Invocation, ModuleResult])[],
): ModuleResult {
  const all = results.map(([, result]) => result);
  if (results[0]?.[0].label === null) return results[0][1];
  const isFailed = all.some((moduleResult) => moduleResult.failed);
  const variable = task.loop?.variable ?? 'item';
  return {
    changed: all.some((moduleResult) => moduleResult.changed),
    failed: isFailed,
    skipped: all.every((moduleResult) => moduleResult.skipped),
    msg: isFailed ? 'One or more items failed' : all.length === 0 ? 'No items in the list' : 'All items completed',
    results: results.map(([invocation, result], index) => ({
      ...toRegisteredResult(result),
      [variable]: invocation.item,
      ...(task.loop?.indexVariable ? { [task.loop.indexVariable]: index } : {}),
      ansible_loop_var: variable,
    })),
  };
}

/** Returns the result as `register` stores it: without the `shown` field, which is only for display. */
export function toRegisteredResult({ shown: _shown, ...result }: ModuleResult): ModuleResult {
  return result;
}

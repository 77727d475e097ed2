/**
 * Executes playbook tasks on one host, after their conditions and arguments have been evaluated. Tasks that consist of
 * one shell script, without retries or pauses, are sent together in one SSH round trip. All other tasks run one at a
 * time.
 */

import { setTimeout as pause } from 'node:timers/promises';
import { formatWithHints, toHostFailure } from '../../reach/host-failure.ts';
import type { StepResult } from '../../transport/shell/script-step-types.ts';
import type { ControllerModule, HostModule } from '../definition/module.ts';
import type { ModuleResult } from '../definition/module-result.ts';
import type { Task } from '../definition/playbook.ts';
import { evaluateCondition } from '../jinja/template.ts';
import { TemplateError } from '../jinja/template-error.ts';
import type { HostState } from './host-state.ts';
import type { TaskStatus } from './play-events.ts';
import type { PlayBatch } from './playbook-run-state.ts';
import { createHostContext, failedResult, type Invocation } from './prepare-task.ts';
import { runConnectionModule } from './run-connection-modules.ts';
import { disconnect, STEP_TIMEOUT_MS, sendSteps } from './send-task-scripts.ts';
import { evaluateKeyword, TaskError, withPosition } from './task-error.ts';
import { listHandlerNames, listHandlers } from './task-names.ts';
import { applyResultConditions, combineLoopResults, isUntilMet, toRegisteredResult } from './task-result.ts';

/** Reports the result of a task, or of one loop item if `item` is given. */
export type ReportResult = (task: Task, status: TaskStatus, result: ModuleResult | null, item?: string) => void;

export interface PreparedTask {
  readonly task: Task;
  readonly invocations: readonly Invocation[];
}

interface Execution {
  readonly playBatch: PlayBatch;
  readonly state: HostState;
  readonly report: ReportResult;
  readonly results: Map<Invocation, ModuleResult>;
}

/** Executes the tasks in order, and stops early if the host fails. */
export async function executeTasks(
  playBatch: PlayBatch,
  state: HostState,
  batch: readonly PreparedTask[],
  { report }: { readonly report: ReportResult },
): Promise<void> {
  const execution: Execution = { playBatch, state, report, results: new Map() };
  try {
    for (const prepared of batch) if (prepared.invocations.length === 0) finishTask(execution, prepared);
    await executeAll(execution, batch);
  } catch (error) {
    const [invocation] = batch.flatMap(({ invocations }) =>
      invocations.filter((invocation) => !execution.results.has(invocation)),
    );
    handleHostError(execution, invocation?.task ?? (batch[0] as PreparedTask).task, invocation, error);
  }
}

async function executeAll(execution: Execution, batch: readonly PreparedTask[]): Promise<void> {
  const queue = batch.flatMap((prepared) => prepared.invocations.map((invocation) => ({ invocation, prepared })));
  const failing = new Set<PreparedTask>();
  const onResult = (index: number, result: ModuleResult): void => {
    const entry = queue[index];
    if (entry === undefined || execution.state.status !== 'ok') return;
    recordResult(execution, entry.invocation, result);
    if (result.failed) failing.add(entry.prepared);
    if (entry.prepared.invocations.at(-1) === entry.invocation) finishTask(execution, entry.prepared);
  };
  for (let next = 0; next < queue.length && execution.state.status === 'ok';) {
    const first = queue[next]?.invocation as Invocation;
    Object.assign(first, first.prepareLater?.());
    // If an item of this task's loop has failed, the remaining items still run, but later tasks must not. The next SSH
    // round trip is then limited to this task.
    const isFailing = failing.has(queue[next]?.prepared as PreparedTask);
    const fits = (invocation: Invocation) =>
      isBatchable(invocation) &&
      invocation.executor === first.executor &&
      (!isFailing || invocation.task === first.task);
    const batchLength = isBatchable(first) ? queue.slice(next).findIndex(({ invocation }) => !fits(invocation)) : 1;
    const end = batchLength === -1 ? queue.length : next + batchLength;
    if (!isBatchable(first)) onResult(next, await runWithRetries(execution, first));
    else
      await runSteps(
        execution,
        queue.slice(next, end).map(({ invocation }) => invocation),
        (index, result) => onResult(next + index, result),
      );
    while (next < queue.length && execution.results.has(queue[next]?.invocation as Invocation)) next += 1;
  }
}

/**
 * Returns true if an invocation (a task, or one item of its loop) can share an SSH round trip with other invocations.
 * This is the case if its result is already known, or if it is a single shell step without retries or pauses.
 */
function isBatchable(invocation: Invocation): boolean {
  if (invocation.result !== null) return true;
  return invocation.step !== null && invocation.task.until === null && !invocation.task.loop?.pauseSeconds;
}

/**
 * Runs the shell steps of several invocations (tasks or loop items) in one SSH round trip, and reports each result in
 * order.
 * @param invocations the invocations, which must all run on the same host
 */
async function runSteps(
  { playBatch }: Execution,
  invocations: readonly Invocation[],
  onResult: (index: number, result: ModuleResult) => void,
): Promise<void> {
  const sent = invocations.flatMap(({ step }, index) => (step === null ? [] : [{ step, index }]));
  let reported = 0;
  /**
   * Reports the results of the tasks before index `until` that were not sent to the host, such as skipped tasks. This
   * keeps all results in task order.
   */
  const reportUnsentUntil = (until: number): void => {
    for (; reported < until; reported += 1) {
      const invocation = invocations[reported] as Invocation;
      onResult(reported, applyResultConditions(invocation, invocation.result ?? failedResult('the task was not run')));
    }
  };
  const executor = invocations[0]?.executor;
  if (sent.length > 0 && executor !== undefined) {
    const timeoutMs = sent.reduce((sum, { index }) => sum + getStepTimeoutMs(invocations[index] as Invocation), 0);
    await sendSteps(
      playBatch.run.options,
      executor,
      sent.map(({ step }) => step),
      {
        timeoutMs,
        onStep: (output, order) => {
          const index = sent[order]?.index ?? 0;
          reportUnsentUntil(index);
          reported = index + 1;
          const invocation = invocations[index] as Invocation;
          onResult(index, applyResultConditions(invocation, toModuleResult(playBatch, invocation, output)));
        },
      },
    );
  }
  const rest = invocations.findIndex((invocation, index) => index >= reported && invocation.step !== null);
  reportUnsentUntil(rest === -1 ? invocations.length : rest);
}

function getStepTimeoutMs({ task, args }: Invocation): number {
  return (task.module as HostModule).timeoutMs?.(args as never) ?? STEP_TIMEOUT_MS;
}

function toModuleResult(playBatch: PlayBatch, invocation: Invocation, output: StepResult): ModuleResult {
  const module = invocation.task.module as HostModule;
  return module.result(output, invocation.args as never, createHostContext(playBatch, invocation));
}

/** Evaluates a keyword such as `retries`, which may be a template. */
function resolveNumber({ task, context }: Invocation, keyword: string, value: unknown): number {
  try {
    const text = context.render(String(value));
    if (/^\s*\d+(?:\.\d*)?\s*$/.test(text)) return Number(text);
    throw new TemplateError(`'${text}' is not a number`);
  } catch (error) {
    throw error instanceof TemplateError
      ? new TaskError(withPosition(task.place, `${keyword}: ${error.message}`))
      : error;
  }
}

/**
 * Runs a task, or one item of its loop, and retries until the condition in the `until` keyword is true. If no retries
 * are left, the task fails, regardless of `failed_when`.
 */
async function runWithRetries(execution: Execution, invocation: Invocation): Promise<ModuleResult> {
  const { signal, emit } = execution.playBatch.run.options;
  const { task } = invocation;
  const retries = task.until === null ? 0 : resolveNumber(invocation, 'retries', task.retries);
  const delay = task.until === null ? 0 : resolveNumber(invocation, 'delay', task.delaySeconds);
  for (let attempt = 1; ; attempt += 1) {
    const raw = await runAttempt(execution, invocation);
    const result = applyResultConditions(invocation, task.until === null ? raw : { ...raw, attempts: attempt });
    if (isUntilMet(invocation, result)) {
      const seconds = resolveNumber(invocation, 'pause', task.loop?.pauseSeconds ?? 0);
      if (seconds > 0) await pause(seconds * 1000, undefined, { signal });
      return result;
    }
    if (attempt > retries)
      return {
        ...result,
        failed: true,
        msg: `the 'until' condition is still false after ${attempt} attempts: ${formatUntil(task)}`,
      };
    emit({
      type: 'doing',
      host: execution.state.host.name,
      what: `${task.name ?? task.moduleName}: attempt ${attempt} of ${retries + 1}`,
    });
    await pause(delay * 1000, undefined, { signal });
  }
}

function formatUntil({ until }: Task): string {
  return (until ?? []).map(({ expression }) => expression).join(' and ');
}

async function runAttempt({ playBatch, state }: Execution, invocation: Invocation): Promise<ModuleResult> {
  if (invocation.result !== null) return invocation.result;
  const { module } = invocation.task;
  const { options } = playBatch.run;
  if (invocation.step !== null) {
    const [output] = await sendSteps(options, invocation.executor, [invocation.step], {
      timeoutMs: getStepTimeoutMs(invocation),
    });
    return output === undefined ? failedResult('the task was not run') : toModuleResult(playBatch, invocation, output);
  }
  if (module.kind === 'access') return runConnectionModule(options, invocation.executor, invocation);
  const context = {
    ...invocation.context,
    host: state.host.name,
    verbosity: options.verbosity,
    promptOperator: options.promptOperator,
    isTrue: (condition: string) => evaluateCondition(condition, invocation.scope),
    pause: async (ms: number) => void (await pause(ms, undefined, { signal: options.signal })),
  };
  try {
    return await (module as ControllerModule).run(invocation.args as never, context);
  } catch (error) {
    if (!(error instanceof TemplateError)) throw error;
    Object.assign(invocation, { isInvalid: true });
    return failedResult(withPosition(invocation.task.place, error.message));
  }
}

function recordResult({ state, report, results }: Execution, invocation: Invocation, result: ModuleResult): void {
  results.set(invocation, result);
  if (result.ansible_facts !== undefined)
    for (const [key, value] of Object.entries(result.ansible_facts)) state.registered.set(key, value);
  const { task, notify, writesMarkers, executor } = invocation;
  const mayHaveWritten = result.changed || task.changedWhen !== null || (task.module as HostModule).hostLocal !== true;
  if (writesMarkers && mayHaveWritten) for (const name of notify) state.handlerMarkers.set(name, executor);
  if (invocation.label === null) return;
  if (task.register !== null && !result.skipped) state.registered.set(task.register, toRegisteredResult(result));
  if (isSecret(invocation)) report(invocation.task, getStatus(result), null, '***');
  else report(invocation.task, getStatus(result), result, invocation.label);
}

function isSecret({ task, scope }: Invocation): boolean {
  return evaluateKeyword(task, task.settings.noLog, scope);
}

export function getStatus(result: ModuleResult): TaskStatus {
  if (result.failed) return 'failed';
  return result.skipped ? 'skipped' : result.changed ? 'changed' : 'ok';
}

/** Records the final result of a task on this host. */
function finishTask(execution: Execution, { task, invocations }: PreparedTask): void {
  const { state, report, results } = execution;
  const combined = combineLoopResults(
    task,
    invocations.map(
      (invocation) => [invocation, results.get(invocation) ?? failedResult('the task was not run')] as const,
    ),
  );
  if (task.register !== null) state.registered.set(task.register, toRegisteredResult(combined));
  const [first] = invocations;
  const isIgnored =
    combined.failed === true && first !== undefined && evaluateKeyword(task, task.settings.ignoreErrors, first.scope);
  const status = isIgnored ? 'ignored' : getStatus(combined);
  if (combined.changed && !combined.failed) notifyHandlers(execution, task, invocations);
  updateCounts(state, status, combined.changed);
  const isHidden = first !== undefined && isSecret(first);
  report(task, status, isHidden ? null : combined);
  if (status !== 'failed') return;
  state.status = 'failed';
  state.failure = {
    task: task.name ?? task.moduleName,
    name: task.name,
    result: combined,
    cause: null,
    isSecret: isHidden,
  };
}

/** @throws TaskError if the play has no such handler; names with templates cannot be checked before the run */
function notifyHandlers({ playBatch, state }: Execution, task: Task, invocations: readonly Invocation[]): void {
  const names = new Set(invocations.flatMap(({ notify }) => notify));
  if (names.size === 0) return;
  const known = listHandlers(playBatch.play.handlers).flatMap((handler) => listHandlerNames(playBatch, state, handler));
  for (const name of names) {
    if (!known.includes(name)) throw new TaskError(withPosition(task.place, `notify: unknown handler '${name}'`));
    state.notified.add(name);
  }
}

function updateCounts({ counts }: HostState, status: TaskStatus, isChanged: boolean): void {
  if (status === 'skipped') counts.skipped += 1;
  else if (status === 'failed') counts.failed += 1;
  else counts.ok += 1;
  if (status === 'ignored') counts.ignored += 1;
  if (isChanged && (status === 'changed' || status === 'ignored')) counts.changed += 1;
}

/**
 * Handles a lost connection or an unexpected error by removing the host from the run. The host stays in the run if the
 * connection was lost and the task has `ignore_unreachable`.
 */
function handleHostError(
  { state, playBatch, report }: Execution,
  task: Task,
  invocation: Invocation | undefined,
  error: unknown,
): void {
  const executor = invocation?.executor ?? state;
  const cause = toHostFailure(executor.host.name, error);
  const isLost = !(error instanceof TaskError) && cause.kind !== 'failed';
  const result: ModuleResult = {
    changed: false,
    failed: true,
    unreachable: isLost,
    msg: formatWithHints(cause),
  };
  // Close the connection, which is either broken or still running an abandoned script. An open connection would prevent
  // the process from exiting.
  void disconnect(executor);
  if (isLost && evaluateKeyword(task, task.settings.ignoreUnreachable, invocation?.scope ?? (() => undefined))) {
    if (task.register !== null) state.registered.set(task.register, result);
    report(task, 'ignored', result);
    return;
  }
  if (isLost) state.counts.unreachable += 1;
  else state.counts.failed += 1;
  state.status = isLost ? 'unreachable' : 'failed';
  state.failure = { task: task.name ?? task.moduleName, result, cause };
  if (!playBatch.run.options.signal.aborted) report(task, isLost ? 'unreachable' : 'failed', result);
}

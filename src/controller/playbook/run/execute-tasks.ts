/** Does what was prepared for one host: plain steps together in one round trip, everything else one by one. */
import { setTimeout as pause } from 'node:timers/promises';
import { failureOf } from '../../cluster/failure.ts';
import type { StepResult } from '../../transport/shell/step.ts';
import type { ControllerModule, HostModule, ModuleResult } from '../definition/module.ts';
import type { Task } from '../definition/playbook.ts';
import { evaluated, flagOf } from '../jinja/template.ts';
import { TemplateError } from '../jinja/template-error.ts';
import { accessResult } from './connection-modules.ts';
import type { HostState } from './host-state.ts';
import type { Status } from './play-events.ts';
import { failed, hostContext, type Piece } from './prepare-task.ts';
import type { Stage } from './run-context.ts';
import { hangUp, STEP_TIMEOUT_MS, send } from './send-steps.ts';
import { placed, TaskError } from './task-error.ts';
import { isDone, judged, registered, wholeOf } from './task-result.ts';

/** What is told of a piece or a task; the caller knows which task it is. */
export type Tell = (task: Task, status: Status, result: ModuleResult | null, item?: string) => void;

export interface Prepared {
  readonly task: Task;
  readonly pieces: readonly Piece[];
}

interface Work {
  readonly stage: Stage;
  readonly state: HostState;
  readonly tell: Tell;
  readonly results: Map<Piece, ModuleResult>;
}

/** Ends early when the host fails. */
export async function perform(
  stage: Stage,
  state: HostState,
  batch: readonly Prepared[],
  { tell }: { readonly tell: Tell },
): Promise<void> {
  const work: Work = { stage, state, tell, results: new Map() };
  try {
    for (const prepared of batch) if (prepared.pieces.length === 0) finish(work, prepared);
    await performAll(work, batch);
  } catch (error) {
    const [piece] = batch.flatMap(({ pieces }) => pieces.filter((one) => !work.results.has(one)));
    lose(work, piece?.task ?? (batch[0] as Prepared).task, piece?.at ?? state, error);
  }
}

async function performAll(work: Work, batch: readonly Prepared[]): Promise<void> {
  const queue = batch.flatMap((prepared) => prepared.pieces.map((piece) => ({ piece, prepared })));
  const take = (index: number, result: ModuleResult): void => {
    const entry = queue[index];
    if (entry === undefined || work.state.status !== 'ok') return;
    settle(work, entry.piece, result);
    if (entry.prepared.pieces.every((piece) => work.results.has(piece))) finish(work, entry.prepared);
  };
  for (let next = 0; next < queue.length && work.state.status === 'ok'; ) {
    const first = queue[next]?.piece as Piece;
    // A loop goes on behind an item that has failed; the tasks behind the loop must not ride along.
    const isFailing = queue[next]?.prepared.pieces.some((piece) => work.results.get(piece)?.failed);
    const fits = (piece: Piece) => isPlain(piece) && piece.at === first.at && (!isFailing || piece.task === first.task);
    const together = isPlain(first) ? queue.slice(next).findIndex(({ piece }) => !fits(piece)) : 1;
    const end = together === -1 ? queue.length : next + together;
    if (!isPlain(first)) take(next, await untilDone(work, first));
    else
      await steps(
        work,
        queue.slice(next, end).map(({ piece }) => piece),
        (index, result) => take(next + index, result),
      );
    while (next < queue.length && work.results.has(queue[next]?.piece as Piece)) next += 1;
  }
}

/** Needs nothing but its step, or not even that. */
function isPlain(piece: Piece): boolean {
  if (piece.result !== null) return true;
  return piece.step !== null && piece.task.until === null && !piece.task.loop?.pauseSeconds;
}

/** @param pieces all at the same place */
async function steps(
  { stage }: Work,
  pieces: readonly Piece[],
  take: (index: number, result: ModuleResult) => void,
): Promise<void> {
  const sent = pieces.flatMap(({ step }, index) => (step === null ? [] : [{ step, index }]));
  let told = 0;
  /** What needs no step has its turn, too. */
  const catchUp = (until: number): void => {
    for (; told < until; told += 1) {
      const piece = pieces[told] as Piece;
      take(told, judged(piece, piece.result ?? failed('it was not run')));
    }
  };
  const at = pieces[0]?.at;
  if (sent.length > 0 && at !== undefined) {
    const timeoutMs = sent.reduce((sum, { index }) => sum + timeoutOf(pieces[index] as Piece), 0);
    await send(
      stage.run.options,
      at,
      sent.map(({ step }) => step),
      {
        timeoutMs,
        onStep: (printed, order) => {
          const index = sent[order]?.index ?? 0;
          catchUp(index);
          told = index + 1;
          const piece = pieces[index] as Piece;
          take(index, judged(piece, resultOf(stage, piece, printed)));
        },
      },
    );
  }
  const rest = pieces.findIndex((piece, index) => index >= told && piece.step !== null);
  catchUp(rest === -1 ? pieces.length : rest);
}

function timeoutOf({ task, args }: Piece): number {
  return (task.module as HostModule).timeoutMs?.(args as never) ?? STEP_TIMEOUT_MS;
}

function resultOf(stage: Stage, { task, args, context }: Piece, printed: StepResult): ModuleResult {
  const module = task.module as HostModule;
  return module.result(printed, args as never, hostContext(stage, module, args, context));
}

/** One piece by itself, again and again where the task says `until`. Attempts in vain fail, whatever failed_when says. */
async function untilDone(work: Work, piece: Piece): Promise<ModuleResult> {
  const { signal, emit } = work.stage.run.options;
  const { task, scope } = piece;
  const [retries, delay] = [task.retries, task.delaySeconds].map((one) => Number(piece.context.render(String(one))));
  for (let attempt = 1; ; attempt += 1) {
    const raw = await once(work, piece);
    const counted = judged({ task, scope }, task.until === null ? raw : { ...raw, attempts: attempt });
    if (isDone(piece, counted)) {
      const seconds = Number(task.loop?.pauseSeconds ?? 0);
      if (seconds > 0) await pause(seconds * 1000, undefined, { signal });
      return counted;
    }
    if (attempt > (retries || 0))
      return { ...counted, ...failed(`not so after ${attempt} attempts: ${textOfUntil(task)}`) };
    emit({
      type: 'doing',
      host: work.state.host.name,
      what: `${task.name ?? task.moduleName}: attempt ${attempt} of ${(retries || 0) + 1}`,
    });
    await pause((delay || 0) * 1000, undefined, { signal });
  }
}

function textOfUntil({ until }: Task): string {
  return (until ?? []).map(({ expression }) => expression).join(' and ');
}

async function once({ stage, state }: Work, piece: Piece): Promise<ModuleResult> {
  if (piece.result !== null) return piece.result;
  const { module } = piece.task;
  const { options } = stage.run;
  if (piece.step !== null) {
    const [printed] = await send(options, piece.at, [piece.step], { timeoutMs: timeoutOf(piece) });
    return printed === undefined ? failed('it was not run') : resultOf(stage, piece, printed);
  }
  if (module.kind === 'access') return accessResult(options, piece.at, piece);
  const context = {
    ...piece.context,
    host: state.host.name,
    verbosity: options.verbosity,
    ask: options.ask,
    judge: (expression: string) => evaluated(expression, piece.scope),
    pause: async (ms: number) => void (await pause(ms, undefined, { signal: options.signal })),
  };
  try {
    return await (module as ControllerModule).run(piece.args as never, context);
  } catch (error) {
    if (error instanceof TemplateError) return failed(placed(piece.task.place, error.message));
    throw error;
  }
}

function settle({ state, tell, results }: Work, piece: Piece, result: ModuleResult): void {
  results.set(piece, result);
  if (result.ansible_facts !== undefined)
    for (const [key, value] of Object.entries(result.ansible_facts)) state.known.set(key, value);
  if (piece.task.loop === null) return;
  if (isSecret(piece)) tell(piece.task, statusOf(result), null, '***');
  else tell(piece.task, statusOf(result), result, piece.label ?? '');
}

function isSecret({ task, scope }: Piece): boolean {
  return flagOf(task.settings.noLog, scope);
}

export function statusOf(result: ModuleResult): Status {
  if (result.failed) return 'failed';
  return result.skipped ? 'skipped' : result.changed ? 'changed' : 'ok';
}

/** The task is over on this host. */
function finish(work: Work, { task, pieces }: Prepared): void {
  const { state, tell, results } = work;
  const whole = wholeOf(
    task,
    pieces.map((piece) => [piece, results.get(piece) ?? failed('it was not run')] as const),
  );
  if (task.register !== null) state.known.set(task.register, registered(whole));
  const [first] = pieces;
  const isIgnored = whole.failed === true && first !== undefined && flagOf(task.settings.ignoreErrors, first.scope);
  const status = isIgnored ? 'ignored' : statusOf(whole);
  if (whole.changed && !whole.failed)
    for (const name of task.notify) state.notified.add(first?.context.render(String(name)) ?? String(name));
  count(state, status, whole.changed);
  const hides = first !== undefined && isSecret(first);
  tell(task, status, hides ? null : whole);
  if (status !== 'failed') return;
  state.status = 'failed';
  state.failure = { task: task.name ?? task.moduleName, name: task.name, result: whole, cause: null, isSecret: hides };
}

function count({ counts }: HostState, status: Status, isChanged: boolean): void {
  if (status === 'skipped') counts.skipped += 1;
  else if (status === 'failed') counts.failed += 1;
  else counts.ok += 1;
  if (status === 'ignored') counts.ignored += 1;
  if (isChanged && (status === 'changed' || status === 'ignored')) counts.changed += 1;
}

/** The connection, or something that should not be: the host is out. */
function lose({ state, stage, tell }: Work, task: Task, at: HostState, error: unknown): void {
  const cause = failureOf(at.host.name, error);
  const isLost = !(error instanceof TaskError) && cause.kind !== 'failed';
  const result: ModuleResult = {
    changed: false,
    failed: true,
    unreachable: isLost,
    msg: [cause.message, ...cause.hints].join('. '),
  };
  // Broken, or with a script that nobody waits for any more: it would keep us from ending.
  void hangUp(at);
  if (isLost && flagOf(task.settings.ignoreUnreachable, () => undefined)) {
    tell(task, 'ignored', result);
    return;
  }
  if (isLost) state.counts.unreachable += 1;
  else state.counts.failed += 1;
  state.status = isLost ? 'unreachable' : 'failed';
  state.failure = { task: task.name ?? task.moduleName, result, cause };
  if (!stage.run.options.signal.aborted) tell(task, isLost ? 'unreachable' : 'failed', result);
}

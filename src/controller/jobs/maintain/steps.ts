/** The steps of a maintenance, in the order in which each batch runs them. */
import { createHostFailure, toHostFailure } from '../../reach/host-failure.ts';
import type { MaintainedHost } from './batches.ts';
import { INTERRUPTED, type MaintenanceFailure, toPolicyFailure } from './maintenance-failure.ts';
import type { MaintenanceOptions } from './maintenance-options.ts';
import type { WorkContext, WorkResult } from './maintenance-task.ts';
import { type Step, type StepContext, withCountdown } from './step-runner.ts';
import { awaitHealth, awaitPaths } from './wait-until-ready.ts';
import { letServe } from './watch/serving-time.ts';

const WORK: readonly Step[] = [{ run: takeOut }, { run: performWork }];
const RETURN: readonly Step[] = [{ runOnHost: checkHealth }, { runOnHost: testAndReturn }];
const PROOF: readonly Step[] = [
  { run: serve, applies: ({ minHealthyMs }) => minHealthyMs > 0 },
  { run: askGate, applies: ({ run }) => run.gate !== null },
];

export const BATCH_STEPS = [...WORK, ...RETURN, ...PROOF];
/** For the hosts on which an earlier run has completed the work. */
export const RESUME_STEPS = [...RETURN, ...PROOF];
export const UNDO_STEPS = [...WORK, ...RETURN];

/** Ends a batch before its work, because a finished host has failed. The run may choose another batch. */
export const CALLED_OFF = toPolicyFailure(null, { why: 'a finished host has failed', hints: [] });

const DEFAULT_WORK_TIMEOUT_MS = 1_800_000;

type Failures = Promise<MaintenanceFailure[]>;

export function createWorkContext(run: MaintenanceOptions, doing: WorkContext['doing']): WorkContext {
  const { timeoutMs, signal, time, reporter } = run;
  return { timeoutMs: timeoutMs ?? DEFAULT_WORK_TIMEOUT_MS, signal, time, doing, onOutput: reporter.onOutput };
}

async function takeOut({ rollout, hosts, work, doing }: StepContext): Failures {
  const { run, cycle, watch } = rollout;
  const failures = watch.failures;
  const stopping = (): boolean => run.stopping() || watch.failures > failures;
  const beforeWork = () => watch.settle(stopping, run.reporter.doing);
  const drains = await cycle.takeOut(hosts, { what: work.what, doing, stopping, beforeWork });
  if ('why' in drains) {
    if (run.stopping()) return [{ ...INTERRUPTED, message: drains.why }];
    if (!stopping()) return [toPolicyFailure(null, drains)];
    for (const { name } of hosts) run.reporter.done(name, `not started, because ${CALLED_OFF.message}`, 'attention');
    return [CALLED_OFF];
  }
  for (const drain of drains) rollout.get(drain.realserver).drain ??= drain;
  return [];
}

async function performWork(context: StepContext): Failures {
  const { rollout, hosts, work } = context;
  const names = hosts.map(({ name }) => name);
  const isUndo = work === rollout.run.undo;
  const settings = createWorkContext(rollout.run, context.doing);
  rollout.isGateDue = true;
  for (const name of names) {
    rollout.watch.remove(name);
    rollout.get(name).work = 'unfinished';
  }
  const results = await withCountdown(context, isUndo ? 'undoing' : 'working', settings.timeoutMs, (doing) =>
    work.perform(names, { ...settings, doing }),
  ).catch(
    (error: unknown) =>
      new Map<string, WorkResult>(
        names.map((name) => [name, { outcome: 'failed', failure: toHostFailure(name, error) }]),
      ),
  );
  return names.flatMap((name) => {
    const result = results.get(name);
    if (result?.outcome !== 'done') return toWorkFailure(name, result);
    rollout.get(name).work = isUndo ? 'undone' : 'done';
    if (result.note !== null) rollout.run.reporter.doing(name, result.note);
    return [];
  });
}

export function toWorkFailure(host: string, result: Exclude<WorkResult, { outcome: 'done' }> | undefined) {
  if (result?.outcome === 'failed') return result.failure;
  const why = result?.note ?? 'it is not known whether the command or playbook succeeded';
  return { ...createHostFailure(host, why), kind: INTERRUPTED.kind };
}

async function checkHealth(context: StepContext, host: MaintainedHost): Failures {
  const problem = await awaitHealth(context, host);
  return problem === null ? [] : [toPolicyFailure(host.name, problem)];
}

async function testAndReturn(context: StepContext, host: MaintainedHost): Failures {
  const { cycle, watch } = context.rollout;
  const problem = (await awaitPaths(context, host)) ?? (await cycle.putBack(host));
  if (problem !== null) return [toPolicyFailure(host.name, problem)];
  watch.add(host, cycle.getExcusedTrackers(host.name));
  return [];
}

/** The watch reports the hosts that fail. */
async function serve({ rollout, hosts, doing }: StepContext): Failures {
  const { run, watch } = rollout;
  const stopping = (): boolean => rollout.findStop() !== null;
  await letServe({ watch, time: run.time, doing, warn: run.reporter.warn, stopping }, hosts, rollout.minHealthyMs);
  rollout.isProven = hosts.every(({ name }) => watch.has(name));
  return run.stopping() ? [INTERRUPTED] : [];
}

/** The batch counts as the cause of a failure, except for the hosts that were in service before this run. */
export async function askGate(context: StepContext): Failures {
  const { rollout, hosts } = context;
  const { gate, stopping } = rollout.run;
  if (stopping()) return [INTERRUPTED];
  if (gate === null || rollout.findStop() !== null) return [];
  const names = hosts.map(({ name }) => name);
  const settings = createWorkContext(rollout.run, context.doing);
  const result = await withCountdown(context, 'asking the gate', settings.timeoutMs, (doing) =>
    gate(names, { ...settings, doing }),
  );
  rollout.isGateDue = result.outcome !== 'done';
  if (result.outcome === 'done') return [];
  if (result.outcome === 'left') return [INTERRUPTED];
  const { message, hints } = result.failure;
  const blamed = hosts.filter(({ name }) => !rollout.get(name).skipped && rollout.watch.has(name));
  for (const host of blamed) rollout.watch.drainLater(host);
  // The message starts with the names of the hosts.
  const when = names.length === 0 ? 'before a batch began' : 'after ';
  return [
    ...blamed.map(({ name }) =>
      toPolicyFailure(name, { why: 'the gate failed after it returned to service', hints: [] }),
    ),
    toPolicyFailure(null, { why: `the gate failed ${when}${message}`, hints }),
  ];
}

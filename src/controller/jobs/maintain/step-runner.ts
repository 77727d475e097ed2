/** Runs a list of steps on a batch of hosts. steps.ts has the lists. */

import { formatAge } from '../../../model/status/format-age.ts';
import { createHostFailure, toHostFailure } from '../../reach/host-failure.ts';
import { repeatEvery } from '../../reach/poll-clock.ts';
import type { MaintainedHost } from './batches.ts';
import { INTERRUPTED, type MaintenanceFailure, toRunFailure } from './maintenance-failure.ts';
import type { MaintenanceWork } from './maintenance-task.ts';
import type { Rollout } from './rollout.ts';

export interface Batch {
  readonly rollout: Rollout;
  readonly hosts: readonly MaintainedHost[];
  readonly work: MaintenanceWork;
}

export interface StepContext extends Batch {
  /** Reports progress, after the number of the step. */
  readonly doing: (host: string, what: string) => void;
}

type Failures = Promise<readonly MaintenanceFailure[]>;

/**
 * A host that fails a step leaves the batch, and a failure without a host ends the batch. With `runOnHost`, a host does
 * not wait for the rest of its batch, and an exception fails only that host.
 */
export type Step = { readonly applies?: (rollout: Rollout) => boolean } & (
  | { readonly run: (context: StepContext) => Failures }
  | { readonly runOnHost: (context: StepContext, host: MaintainedHost) => Failures }
);

/** @returns the failure that has ended the batch early, or null. The rollout gets the failures of hosts. */
export async function runSteps(all: readonly Step[], batch: Batch): Promise<MaintenanceFailure | null> {
  const { rollout } = batch;
  const steps = all.filter(({ applies }) => applies?.(rollout) ?? true);
  // The hosts of an undo have failed before.
  const earlier = new Map(batch.hosts.map(({ name }) => [name, rollout.get(name).failure]));
  const hasPassed = ({ name }: { readonly name: string }): boolean =>
    !earlier.has(name) || rollout.get(name).failure === earlier.get(name);
  const pending = new Map<MaintainedHost, Promise<unknown>>();
  for (const [index, step] of steps.entries()) {
    const doing = (host: string, what: string): void => {
      if (hasPassed({ name: host })) rollout.run.reporter.doing(host, `step ${index + 1}/${steps.length}, ${what}`);
    };
    if ('runOnHost' in step) {
      const run = (host: MaintainedHost) => runOnHost(step.runOnHost, { ...batch, hosts: [host], doing }, host);
      for (const host of batch.hosts)
        pending.set(
          host,
          Promise.resolve(pending.get(host)).then(() => (hasPassed(host) ? run(host) : undefined)),
        );
      continue;
    }
    await Promise.all(pending.values());
    const hosts = batch.hosts.filter(hasPassed);
    if (hosts.length === 0) return null;
    const failures = await step.run({ ...batch, hosts, doing }).catch((error: unknown) => [toRunFailure(error)]);
    for (const failure of failures) if (failure.host !== null) rollout.fail(failure.host, failure);
    const stop = failures.find(({ host }) => host === null);
    if (stop !== undefined) return stop;
  }
  await Promise.all(pending.values());
  return null;
}

async function runOnHost(
  run: (context: StepContext, host: MaintainedHost) => Failures,
  context: StepContext,
  host: MaintainedHost,
): Promise<void> {
  const { rollout } = context;
  const [failure] = await run(context, host).catch((error: unknown) => [toHostFailure(host.name, error)]);
  const left = { ...createHostFailure(host.name, 'interrupted before it was back in service'), kind: INTERRUPTED.kind };
  if (failure !== undefined) rollout.fail(host.name, rollout.run.signal.aborted ? left : failure);
}

const TICK_MS = 1_000;

/** Adds the remaining time to the progress of `work`, and repeats it every second while `work` reports nothing. */
export async function withCountdown<Result>(
  { rollout, hosts, doing }: StepContext,
  activity: string,
  timeoutMs: number,
  work: (doing: StepContext['doing']) => Promise<Result>,
): Promise<Result> {
  const { time } = rollout.run;
  const deadline = time.now() + timeoutMs;
  const details = new Map<string, string>();
  const report = (host: string): void => {
    const detail = details.has(host) ? `: ${details.get(host)}` : '';
    doing(host, `${activity} (${formatAge(deadline - time.now())} left)${detail}`);
  };
  const reportAll = (): void => hosts.forEach(({ name }) => void report(name));
  reportAll();
  const stopTicking = repeatEvery(TICK_MS, reportAll);
  try {
    return await work((host, what) => {
      if (details.get(host) === what) return;
      details.set(host, what);
      report(host);
    });
  } finally {
    stopTicking();
  }
}

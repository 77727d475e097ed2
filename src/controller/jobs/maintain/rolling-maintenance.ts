/**
 * Runs rolling maintenance: one batch of hosts after another goes through the steps of steps.ts, while the finished
 * hosts are watched. No new batch starts once more than `maxFail` hosts have failed, for any reason. At the end, the
 * cluster is verified. host-life-cycle.ts has the rules for the return of a host.
 */

import type { VerificationReport } from '../../../model/finding.ts';
import { formatAge } from '../../../model/status/format-age.ts';
import { getBatchSize } from '../../steps/run/batch-size.ts';
import { getSystem } from '../../system.ts';
import { listDrainTargets, type MaintainedHost } from './batches.ts';
import { fetchAllStates } from './director-connections.ts';
import { FailedHosts } from './failed-hosts.ts';
import { type Leftovers, listHostsOutOfService, toDirectorWait } from './host-life-cycle.ts';
import { INTERRUPTED, type MaintenanceFailure, toPolicyFailure, toRunFailure } from './maintenance-failure.ts';
import type { MaintenanceOptions } from './maintenance-options.ts';
import { waitForNextBatch } from './next-batch.ts';
import { findDrainedRoles } from './role-holders.ts';
import { type HostRecord, Rollout } from './rollout.ts';
import { runSteps, type Step } from './step-runner.ts';
import { askGate, BATCH_STEPS, CALLED_OFF, createWorkContext, RESUME_STEPS, toWorkFailure } from './steps.ts';

export interface HostMaintenanceResult extends Readonly<HostRecord> {
  /** `left` means that lvsctl stopped waiting, and the command may still be running. */
  readonly outcome: 'done' | 'failed' | 'unhealthy' | 'left';
}

export interface MaintenanceResult extends Leftovers {
  readonly hosts: readonly HostMaintenanceResult[];
  /** Hosts on which no work was started. */
  readonly notBegun: readonly string[];
  /** The failed realservers that are still in service, with the reason. */
  readonly undrained: readonly { readonly realserver: string; readonly why: string }[];
  /** Why the run stopped early. */
  readonly stop: MaintenanceFailure | null;
  /** The verification of the cluster at the end. null if the run did not get that far. */
  readonly verification: VerificationReport | null;
}

type Stop = Promise<MaintenanceFailure | null>;

/** Runs the maintenance on all selected hosts, one batch after another. Failures are returned, not thrown. */
export async function maintain(run: MaintenanceOptions): Promise<MaintenanceResult> {
  const rollout = new Rollout(run);
  const { watch } = rollout;
  const failed = new FailedHosts(rollout);
  let stop: MaintenanceFailure | null = null;
  let verification: VerificationReport | null = null;
  /** Keeps the first reason to stop, unless the lock is lost. */
  const attempt = async (part: () => Promise<MaintenanceFailure | null | undefined>): Stop => {
    if (run.signal.aborted || stop?.kind === 'locked') return stop ?? INTERRUPTED;
    const next = (await part().catch(toRunFailure)) ?? null;
    return next?.kind === 'locked'
      ? next
      : (stop ?? (next && run.stopping() ? { ...next, kind: 'interrupted' } : next));
  };
  stop = await attempt(() => runBatches(rollout, failed));
  stop = await attempt(() => failed.handle().then(() => null));
  stop = await attempt(async () => {
    if (rollout.records.length === 0 || stop?.kind === 'interrupted') return null;
    verification = await run.verifier.verifyCluster();
    // A run that has stopped does not wait again for a director or a probe.
    await watch.settle(() => stop !== null || run.signal.aborted, run.reporter.doing);
    return failed.handle().then(() => null);
  });
  await watch.end();
  return summarize(rollout, run.signal.aborted ? (stop ?? INTERRUPTED) : stop, verification);
}

async function summarize(
  rollout: Rollout,
  stop: MaintenanceFailure | null,
  verification: VerificationReport | null,
): Promise<MaintenanceResult> {
  const { run, cycle, watch, records } = rollout;
  if (stop === null && verification?.passed && records.every(({ failure }) => failure === null))
    await run.work.forget(records.filter(({ work }) => work === 'done').map(({ host }) => host));
  return {
    hosts: records.map((record) => ({ ...record, outcome: getOutcome(record.failure) })),
    notBegun: listWaiting(rollout).map(({ name }) => name),
    undrained: [...watch.undrained].map(([{ name }, why]) => ({ realserver: name, why })),
    stop,
    verification,
    ...(await cycle.listLeftovers(watch.drained)),
  };
}

function getOutcome(failure: MaintenanceFailure | null): HostMaintenanceResult['outcome'] {
  if (failure === null) return 'done';
  return failure.kind === 'policy' ? 'unhealthy' : failure.kind === 'interrupted' ? 'left' : 'failed';
}

function listWaiting({ run, records }: Rollout): MaintainedHost[] {
  const met = new Set(records.map(({ host }) => host));
  return run.hosts.filter(({ name }) => !met.has(name));
}

async function runBatches(rollout: Rollout, failed: FailedHosts): Stop {
  const { run } = rollout;
  let stop = await start(rollout, failed);
  for (let index = 0; stop === null && listWaiting(rollout).length > 0;) {
    await failed.handle();
    stop = await runNextBatch(rollout, getBatchSize(run.serial, index, run.hosts.length));
    if (stop === CALLED_OFF) stop = rollout.findStop();
    else index++;
  }
  return stop;
}

async function runNextBatch(rollout: Rollout, size: number): Stop {
  const { run, watch } = rollout;
  const failures = watch.failures;
  const isCalledOff = (): boolean => rollout.findStop() !== null || watch.failures > failures;
  const [refusal] = rollout.isGateDue
    ? await askGate({ rollout, hosts: [], work: run.work, doing: run.reporter.doing })
    : [];
  if (refusal !== undefined) return refusal;
  if (isCalledOff()) return CALLED_OFF;
  const { hosts, objections } = await waitForNextBatch(run, listWaiting(rollout), size, isCalledOff);
  if (isCalledOff()) return CALLED_OFF;
  if (hosts.length > 0) return runBatch(rollout, BATCH_STEPS, hosts);
  return toPolicyFailure(null, { why: `no host can be taken out of service: ${objections.join('; ')}`, hints: [] });
}

/** Takes up what an earlier run has left, and asks `--only-if` before the first drain. */
async function start(rollout: Rollout, failed: FailedHosts): Stop {
  const { run } = rollout;
  const names = run.hosts.map(({ name }) => name);
  const [finished, begun = []] = await Promise.all([run.work.finished(names), run.undo?.begun(names)]);
  const states = await fetchAllStates(toDirectorWait(run));
  const out = listHostsOutOfService(states);
  // An operator who has returned a realserver has also ended its undo. A director may be out without a mark.
  const undoing = run.hosts.flatMap(({ name, drainTarget }) =>
    begun.includes(name) && (out.has(name) || !drainTarget) ? name : [],
  );
  const [why] = findDrainedRoles(
    states,
    listDrainTargets(run.hosts.filter(({ name }) => out.has(name) && !finished.has(name))),
  );
  for (const name of finished.keys())
    Object.assign(rollout.get(name), { work: 'done' }, (!out.has(name) || why !== undefined) && { skipped: true });
  if (why !== undefined) return toPolicyFailure(null, { why, hints: [] });
  for (const name of undoing) {
    rollout.get(name).work = 'unfinished';
    rollout.fail(
      name,
      toPolicyFailure(name, {
        why: 'failed in an earlier run, which began to undo it',
        hints: ['to forget that run, add --again'],
      }),
    );
  }
  await failed.handle();
  // The gate is asked after these hosts have returned, because it may fail only for lack of them.
  const resumed = run.hosts.filter(({ name }) => finished.has(name) && !undoing.includes(name));
  const stop = await resume(rollout, resumed, finished);
  if (stop !== null || rollout.findStop() !== null) return stop;
  await skipUnneeded(
    rollout,
    listWaiting(rollout).flatMap(({ name }) => (out.has(name) ? [] : name)),
  );
  return null;
}

/**
 * Tests the hosts on which an earlier run has completed the work, and lets them serve like a first batch. Its records do
 * not tell whether they passed.
 */
async function resume(rollout: Rollout, hosts: readonly MaintainedHost[], finished: ReadonlyMap<string, number>): Stop {
  const describe = (host: string): string =>
    `an earlier run finished the work ${formatAge(Math.max(0, getSystem().wall() - (finished.get(host) ?? 0)))} ago; to repeat it, add --again`;
  const stop = await runBatch(rollout, RESUME_STEPS, hosts, describe);
  for (const host of hosts) {
    const record = rollout.get(host.name);
    if (record.failure === null) continue;
    record.failure = { ...record.failure, hints: [...record.failure.hints, describe(host.name)] };
    if (record.failure.kind === 'policy') rollout.watch.drainLater(host);
  }
  return stop;
}

async function runBatch(
  rollout: Rollout,
  steps: readonly Step[],
  hosts: readonly MaintainedHost[],
  describeSkip: (host: string) => string = () => '',
): Stop {
  const { time, reporter, work } = rollout.run;
  const startMs = time.now();
  const stop = await runSteps(steps, { rollout, hosts, work });
  for (const record of hosts.map(({ name }) => rollout.get(name))) {
    record.seconds = Math.round((time.now() - startMs) / 1000);
    if (record.failure !== null || record.work !== 'done') continue;
    if (record.skipped) reporter.done(record.host, `skipped: ${describeSkip(record.host)}`, 'good');
    else reporter.done(record.host, 'done', 'changed');
  }
  return stop;
}

/** As for test(1) and grep(1), only the exit code 1 means "no". A misspelt command must not skip every host. */
async function skipUnneeded(rollout: Rollout, names: readonly string[]): Promise<void> {
  const { run } = rollout;
  if (run.onlyIf === null) return;
  const doing = (host: string, what: string): void => run.reporter.doing(host, `--only-if: ${what}`);
  const results = await run.onlyIf(names, createWorkContext(run, doing));
  for (const name of names) {
    const result = results.get(name);
    if (result?.outcome === 'done') continue;
    if (result?.outcome === 'failed' && result.status === 1) {
      Object.assign(rollout.get(name), { work: 'not needed', skipped: true });
      run.reporter.done(name, 'skipped: --only-if says that it needs nothing', 'good');
      continue;
    }
    const { message, hints, ...failure } = toWorkFailure(name, result);
    rollout.fail(name, {
      ...failure,
      message: `${name}: --only-if gave no answer: ${message.replace(`${name}: `, '')}`,
      hints: [...hints, '--only-if must exit with 0 to maintain a host, or with 1 to skip it'],
    });
  }
}

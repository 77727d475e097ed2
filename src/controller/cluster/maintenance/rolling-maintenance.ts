/**
 * Runs rolling maintenance. For each batch of hosts, lvsctl drains the hosts on every director and runs the maintenance
 * work (a command or a playbook). lvsctl then waits until every director sees the hosts as healthy and their paths
 * work, and undrains the hosts. At the end, it verifies the cluster.
 *
 * No new batch starts once more than `maxFail` hosts have failed, for any reason. host-life-cycle.ts has the
 * rules for the return of a host.
 */

import { formatAge } from '../../../model/status/format-age.ts';
import type { VerificationReport } from '../../../model/status/verification.ts';
import { getBatchSize } from '../batch-size.ts';
import type { RealserverDrainResult } from '../drain/drain.ts';
import { createHostFailure, type HostFailure, toHostFailure } from '../host-failure.ts';
import { pollUntil } from '../poll-clock.ts';
import { LockLostError } from '../pool-lock.ts';
import { chooseNextBatch, type MaintainedHost, sortForMaintenance } from './batches.ts';
import { fetchAllStates } from './director-connections.ts';
import type { Leftovers } from './host-life-cycle.ts';
import { HostLifeCycle, listHostsOutOfService, toDirectorWait } from './host-life-cycle.ts';
import type { MaintenanceOptions } from './maintenance-options.ts';
import type { WorkResult } from './maintenance-task.ts';
import { runStep } from './step-progress.ts';

export interface HostMaintenanceResult {
  readonly host: string;
  /**
   * The result of the maintenance on this host. `left` means that lvsctl stopped waiting, and the command may still be
   * running.
   */
  readonly outcome: 'done' | 'failed' | 'unhealthy' | 'left';
  readonly failure: HostFailure | null;
  readonly seconds: number;
  /** Set if an earlier run did the work, so that this run has only tested the host. */
  readonly skipped?: true;
  /** The drain before the work. Absent for a host that this run did not drain. */
  readonly drain?: RealserverDrainResult | undefined;
}

/** The reason why maintenance stopped early. */
export interface StopReason {
  readonly kind: HostFailure['kind'] | 'locked';
  readonly why: string;
  readonly hints: readonly string[];
}

export interface MaintenanceResult extends Leftovers {
  readonly hosts: readonly HostMaintenanceResult[];
  /** Hosts on which no work was started. */
  readonly notBegun: readonly string[];
  readonly stop: StopReason | null;
  /** The verification of the cluster at the end. null if the run did not get that far. */
  readonly verification: VerificationReport | null;
}

const DEFAULT_WORK_TIMEOUT_MS = 1_800_000;
/**
 * How long to wait until the next batch can be drained without breaking a service's quorum. The previous batch needs
 * this time to pass its checks and get its weights back.
 */
const QUORUM_TIMEOUT_MS = 30_000;
const POLL_MS = 1_000;

const INTERRUPTED: StopReason = { kind: 'interrupted', why: 'interrupted', hints: [] };

/** Runs the maintenance on all selected hosts, one batch after another. Failures are returned, not thrown. */
export async function maintain(run: MaintenanceOptions): Promise<MaintenanceResult> {
  const cycle = new HostLifeCycle(run);
  const done: HostMaintenanceResult[] = [];
  let stop = await runBatches(run, cycle, done).catch((error: unknown) => toStopReason(run, error));
  let verification: VerificationReport | null = null;
  try {
    if (run.signal.aborted) stop ??= INTERRUPTED;
    else if (done.length > 0 && stop?.kind !== 'interrupted' && stop?.kind !== 'locked')
      verification = await run.verifier.verifyCluster();
  } catch (error) {
    if (stop === null || error instanceof LockLostError) stop = toStopReason(run, error);
  }
  if (stop === null && verification?.passed && done.every(({ outcome }) => outcome === 'done'))
    await run.work.forget(done.map(({ host }) => host));
  const notBegun = excludeFinished(run.hosts, done).map(({ name }) => name);
  return { hosts: done, notBegun, stop, verification, ...(await cycle.listLeftovers()) };
}

/** @param done - gets the result of each host */
async function runBatches(
  run: MaintenanceOptions,
  cycle: HostLifeCycle,
  done: HostMaintenanceResult[],
): Promise<StopReason | null> {
  done.push(...(await testFinishedHosts(run, cycle)));
  for (let index = 0; done.length < run.hosts.length; index++) {
    const size = getBatchSize(run.serial, index, run.hosts.length);
    const batch = checkFailureLimit(run, done) ?? (await runBatch(run, cycle, excludeFinished(run.hosts, done), size));
    if ('why' in batch) return batch;
    done.push(...batch);
  }
  return null;
}

function toStopReason({ stopping }: MaintenanceOptions, error: unknown): StopReason {
  const { kind, message, hints } = toHostFailure('', error);
  return { kind: stopping() ? 'interrupted' : error instanceof LockLostError ? 'locked' : kind, why: message, hints };
}

function excludeFinished(hosts: readonly MaintainedHost[], done: readonly HostMaintenanceResult[]): MaintainedHost[] {
  return hosts.filter(({ name }) => !done.some(({ host }) => host === name));
}

/**
 * Tests the hosts that are in service, and on which an earlier run has completed the work. Its record does not tell
 * whether they passed: a director stays BACKUP after a failed test, and an operator can undrain a realserver.
 */
async function testFinishedHosts(run: MaintenanceOptions, cycle: HostLifeCycle): Promise<HostMaintenanceResult[]> {
  const finished = await run.work.finished(run.hosts.map(({ name }) => name));
  if (finished.size === 0) return [];
  const out = listHostsOutOfService(await fetchAllStates(toDirectorWait(run)));
  const test = async (host: MaintainedHost): Promise<HostMaintenanceResult> => {
    const result = await returnToService(run, cycle, host);
    const age = formatAge(Math.max(0, Date.now() - (finished.get(host.name) ?? 0)));
    const record = `an earlier run finished the work ${age} ago; to repeat it, add --again`;
    if (result.failure !== null)
      return report(run, { ...result, failure: { ...result.failure, hints: [...result.failure.hints, record] } });
    run.reporter.done(host.name, `skipped: ${record}`, 'good');
    return { ...result, skipped: true };
  };
  return Promise.all(run.hosts.filter(({ name }) => finished.has(name) && !out.has(name)).map(test));
}

function checkFailureLimit(
  { maxFail, stopping }: MaintenanceOptions,
  done: readonly HostMaintenanceResult[],
): StopReason | null {
  if (stopping()) return INTERRUPTED;
  const failed = done.filter(({ outcome }) => outcome !== 'done').length;
  if (failed <= maxFail) return null;
  return {
    kind: 'policy',
    why: `${failed} ${failed === 1 ? 'host' : 'hosts'} failed, which exceeds --max-fail ${maxFail}`,
    hints: [],
  };
}

async function runBatch(
  run: MaintenanceOptions,
  cycle: HostLifeCycle,
  waiting: readonly MaintainedHost[],
  size: number,
): Promise<HostMaintenanceResult[] | StopReason> {
  const { signal, time, reporter, stopping } = run;
  const { hosts, objections } = await waitForNextBatch(run, waiting, size);
  if (stopping()) return INTERRUPTED;
  if (hosts.length === 0)
    return { kind: 'policy', why: `no host can be taken out of service: ${objections.join('; ')}`, hints: [] };
  const startMs = time.now();
  const drains = await cycle.takeOut(hosts);
  if ('why' in drains) return stopping() ? { ...INTERRUPTED, why: drains.why } : { kind: 'policy', ...drains };
  const [names, timeoutMs] = [hosts.map(({ name }) => name), run.timeoutMs ?? DEFAULT_WORK_TIMEOUT_MS];
  const results = await runStep(run, { step: 'working', hosts: names, timeoutMs }, (doing) =>
    run.work.perform(names, { timeoutMs, signal, time, doing, onOutput: reporter.onOutput }),
  ).catch(
    (error: unknown) =>
      new Map<string, WorkResult>(
        names.map((name) => [name, { outcome: 'failed', failure: toHostFailure(name, error) }]),
      ),
  );
  const after = await Promise.all(
    hosts.map(async (host) => report(run, await finishHost(run, cycle, host, results.get(host.name)))),
  );
  const seconds = Math.round((time.now() - startMs) / 1000);
  const findDrain = (host: string) => drains.find(({ realserver }) => realserver === host);
  return after.map((result) => ({ ...result, seconds, drain: findDrain(result.host) }));
}

/**
 * Chooses the next batch of hosts. If no host can be taken out of service yet, retries for a while, because a host that
 * has just returned to service may not have its weight back yet.
 */
function waitForNextBatch(run: MaintenanceOptions, waiting: readonly MaintainedHost[], size: number) {
  return pollUntil({
    time: run.time,
    intervalMs: POLL_MS,
    timeoutMs: QUORUM_TIMEOUT_MS,
    read: async () => {
      const states = await fetchAllStates(toDirectorWait(run));
      return chooseNextBatch(run.config, states, sortForMaintenance(waiting, states), size);
    },
    isDone: (next) => next.hosts.length > 0 || run.stopping(),
    onWait: (next) => run.reporter.doing(waiting[0]?.name ?? '', `waiting: ${next.objections.join('; ')}`),
  });
}

async function finishHost(
  run: MaintenanceOptions,
  cycle: HostLifeCycle,
  host: MaintainedHost,
  work: WorkResult | undefined,
): Promise<HostMaintenanceResult> {
  const { name } = host;
  if (work === undefined)
    return toLeftResult(name, 'it is not known whether the maintenance command or playbook succeeded');
  if (work.outcome === 'left') return toLeftResult(name, work.note);
  if (work.outcome === 'failed') return { host: name, outcome: 'failed', failure: work.failure, seconds: 0 };
  if (work.note !== null) run.reporter.doing(name, work.note);
  return returnToService(run, cycle, host);
}

async function returnToService(
  { signal }: MaintenanceOptions,
  cycle: HostLifeCycle,
  host: MaintainedHost,
): Promise<HostMaintenanceResult> {
  const { name } = host;
  const [outcome, failure] = await cycle.testAndReturn(host).then(
    (problem) =>
      problem === null
        ? (['done', null] as const)
        : (['unhealthy', createHostFailure(name, problem.why, problem.hints)] as const),
    (error: unknown) => ['failed', toHostFailure(name, error)] as const,
  );
  if (failure !== null && signal.aborted) return toLeftResult(name, 'interrupted before it was back in service');
  return { host: name, outcome, failure, seconds: 0 };
}

function toLeftResult(host: string, why: string): HostMaintenanceResult {
  return { host, outcome: 'left', failure: { ...createHostFailure(host, why), kind: 'interrupted' }, seconds: 0 };
}

function report({ reporter }: MaintenanceOptions, result: HostMaintenanceResult): HostMaintenanceResult {
  const { host, failure } = result;
  reporter.done(host, failure?.message.replace(`${host}: `, '') ?? 'done', failure === null ? 'changed' : 'bad');
  return result;
}

/**
 * Runs rolling maintenance. For each batch of hosts, lvsctl drains the hosts on every director and runs the maintenance
 * work (a command or a playbook). lvsctl then waits until every director sees the hosts as healthy and their paths
 * work, and undrains the hosts. At the end, it verifies the cluster.
 *
 * No new batch starts once more than `maxFail` hosts have failed, for any reason. A host whose work failed stays
 * drained or withdrawn. A host whose work never started returns to service.
 */

import type { Config } from '../../../model/config/config.ts';
import type { VerificationReport } from '../../../model/status/verification.ts';
import { type BatchSize, getBatchSize } from '../batch-size.ts';
import type { RealserverDrainResult } from '../drain/drain.ts';
import type { TimeoutAction } from '../drain/drain-plan.ts';
import { getDrainOwnership } from '../drain/maintenance-drains.ts';
import type { OpenRealserver } from '../drain/realserver-sockets.ts';
import { createHostFailure, type HostFailure, toHostFailure } from '../host-failure.ts';
import { type PollClock, pollUntil } from '../poll-clock.ts';
import { chooseNextBatch, listDrainTargets, type MaintainedHost, sortForMaintenance } from './batches.ts';
import { type DirectorConnections, fetchAllStates } from './director-connections.ts';
import { drainForMaintenance, undrainAfterMaintenance } from './drain-realservers.ts';
import type { MaintenanceWork, WorkResult } from './maintenance-task.ts';
import type { MaintenanceVerifier } from './maintenance-verifier.ts';
import { evacuateDirector } from './move-master-roles.ts';
import { formatStepNumber, runStep } from './step-progress.ts';
import { waitUntilReady } from './wait-until-ready.ts';
import {
  announceAfterMaintenance,
  checkWithdrawal,
  findMaintenanceWithdrawals,
  withdrawForMaintenance,
} from './withdraw-for-maintenance.ts';

export interface MaintenanceOptions {
  readonly config: Config;
  readonly hosts: readonly MaintainedHost[];
  readonly connections: DirectorConnections;
  readonly work: MaintenanceWork;
  readonly verifier: MaintenanceVerifier;
  readonly owner: string;
  readonly serial: readonly BatchSize[];
  readonly maxFail: number;
  /**
   * The timeout for each wait: for draining, the maintenance work, health checks and the paths. If null,
   * the defaults are the services' `drain.timeout` for draining, 30 minutes for the work, 5 minutes for health
   * checks, and 30 seconds for the paths.
   */
  readonly timeoutMs: number | null;
  /** Replaces `timeoutMs` for the drain. */
  readonly drainTimeoutMs: number | null;
  /** If null, the `drain.on_timeout` of the services decides. */
  readonly onDrainTimeout: TimeoutAction | null;
  readonly openRealserver: OpenRealserver;
  readonly reporter: MaintenanceReporter;
  /** Returns true once no new work may start. */
  readonly stopping: () => boolean;
  /** Aborts all waiting. */
  readonly signal: AbortSignal;
  readonly time: PollClock;
}

/** Receives the progress of a maintenance run and the output of its hosts, line by line. */
export interface MaintenanceReporter {
  doing(host: string, what: string): void;
  done(host: string, what: string, finish: 'good' | 'changed' | 'bad' | 'attention'): void;
  line(text: string): void;
  warn(message: string): void;
  onOutput(host: string, line: string): void;
}

export interface HostMaintenanceResult {
  readonly host: string;
  /**
   * The result of the maintenance on this host. `left` means that lvsctl stopped waiting, and the command may still be
   * running.
   */
  readonly outcome: 'done' | 'failed' | 'unhealthy' | 'left';
  readonly failure: HostFailure | null;
  readonly seconds: number;
  /** The drain before the work. Absent for a host that this run did not drain. */
  readonly drain?: RealserverDrainResult | undefined;
}

/** The reason why maintenance stopped early. */
export interface StopReason {
  readonly kind: 'policy' | 'interrupted' | HostFailure['kind'];
  readonly why: string;
  readonly hints: readonly string[];
}

export interface MaintenanceResult {
  readonly hosts: readonly HostMaintenanceResult[];
  /** Hosts on which no work was started. */
  readonly notBegun: readonly string[];
  readonly stop: StopReason | null;
  /** The verification of the cluster at the end. null if no host was worked on, or if the run was interrupted. */
  readonly verification: VerificationReport | null;
}

const DEFAULT_WORK_TIMEOUT_MS = 1_800_000;
/**
 * How long to wait until the next batch can be drained without breaking a service's quorum. The previous batch needs
 * this time to pass its checks and get its weights back.
 */
const QUORUM_TIMEOUT_MS = 30_000;
const POLL_MS = 1_000;

/**
 * Runs the maintenance on all selected hosts, one batch after another. Failures of hosts and directors during a batch
 * are returned, not thrown.
 * @throws HostError if a director does not respond while lvsctl checks which hosts an earlier run has finished
 */
export async function maintain(run: MaintenanceOptions): Promise<MaintenanceResult> {
  const done = await findAlreadyFinished(run);
  let waiting = excludeFinished(run.hosts, done);
  let stop: StopReason | null = null;
  for (let index = 0; waiting.length > 0 && stop === null; index++) {
    const size = getBatchSize(run.serial, index, run.hosts.length);
    const batch = await runBatch(run, waiting, size).catch((error: unknown): BatchResult => {
      const { kind, message, hints } = toHostFailure('', error);
      return { hosts: [], stop: { kind, why: message, hints } };
    });
    done.push(...batch.hosts);
    waiting = excludeFinished(waiting, batch.hosts);
    stop = batch.stop ?? (waiting.length > 0 ? checkFailureLimit(run, done) : null);
  }
  if (stop === null && done.every(({ outcome }) => outcome === 'done'))
    await run.work.forget(done.map(({ host }) => host));
  const verification = done.length === 0 || run.stopping() ? null : await verifyAtEnd(run);
  return { hosts: done, notBegun: waiting.map(({ name }) => name), stop, verification };
}

function verifyAtEnd({ verifier, signal }: MaintenanceOptions): Promise<VerificationReport | null> {
  return verifier.verifyCluster().catch((error: unknown) => {
    if (signal.aborted) return null;
    throw error;
  });
}

function excludeFinished(hosts: readonly MaintainedHost[], done: readonly HostMaintenanceResult[]): MaintainedHost[] {
  return hosts.filter(({ name }) => !done.some(({ host }) => host === name));
}

/** Finds the hosts on which an interrupted earlier run has already completed the maintenance and removed the drain. */
async function findAlreadyFinished({
  hosts,
  work,
  connections,
  time,
  reporter,
}: MaintenanceOptions): Promise<HostMaintenanceResult[]> {
  const finished = await work.finished(hosts.map(({ name }) => name));
  if (finished.size === 0) return [];
  const states = await fetchAllStates(connections, time);
  const withdrawn = findMaintenanceWithdrawals(states).map(({ director }) => director);
  const isInService = (name: string): boolean =>
    getDrainOwnership(states, name).ours?.length === 0 && !withdrawn.includes(name);
  const done = hosts.filter(({ name }) => finished.has(name) && isInService(name));
  for (const { name } of done) reporter.done(name, 'already finished by an earlier, interrupted run', 'good');
  return done.map(({ name }) => ({ host: name, outcome: 'done', failure: null, seconds: 0 }));
}

interface BatchResult {
  readonly hosts: readonly HostMaintenanceResult[];
  readonly stop: StopReason | null;
}

function checkFailureLimit(
  { maxFail, stopping }: MaintenanceOptions,
  done: readonly HostMaintenanceResult[],
): StopReason | null {
  if (stopping()) return { kind: 'interrupted', why: 'interrupted', hints: [] };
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
  waiting: readonly MaintainedHost[],
  size: number,
): Promise<BatchResult> {
  const { hosts, objections } = await waitForNextBatch(run, waiting, size);
  if (run.stopping()) return { hosts: [], stop: { kind: 'interrupted', why: 'interrupted', hints: [] } };
  if (hosts.length === 0)
    return { hosts: [], stop: createPolicyStop(`no host can be taken out of service: ${objections.join('; ')}`) };
  const startMs = run.time.now();
  const drains = await takeOutOfService(run, hosts);
  if ('why' in drains) {
    await undrainAfterMaintenance(run.connections, run.time, listDrainTargets(hosts));
    return { hosts: [], stop: drains };
  }
  const { signal, time, reporter } = run;
  const [names, timeoutMs] = [hosts.map(({ name }) => name), run.timeoutMs ?? DEFAULT_WORK_TIMEOUT_MS];
  const results = await runStep(run, { step: 'working', hosts: names, timeoutMs }, (doing) =>
    run.work.perform(names, { timeoutMs, signal, time, doing, onOutput: reporter.onOutput }),
  );
  const after = await Promise.all(hosts.map((host) => returnToService(run, host, results.get(host.name))));
  const seconds = Math.round((time.now() - startMs) / 1000);
  const findDrain = (host: string) => drains.find(({ realserver }) => realserver === host);
  return { hosts: after.map((result) => ({ ...result, seconds, drain: findDrain(result.host) })), stop: null };
}

function createPolicyStop(why: string, hints: readonly string[] = []): StopReason {
  return { kind: 'policy', why, hints };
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
      const states = await fetchAllStates(run.connections, run.time);
      return chooseNextBatch(run.config, states, sortForMaintenance(waiting, states), size);
    },
    isDone: (next) => next.hosts.length > 0 || run.stopping(),
    onWait: (next) => run.reporter.doing(waiting[0]?.name ?? '', `waiting: ${next.objections.join('; ')}`),
  });
}

/**
 * Drains the hosts, moves their MASTER roles to other directors, and withdraws them. Returns the drains once the work
 * may start, otherwise the reason why the maintenance must stop.
 */
async function takeOutOfService(
  run: MaintenanceOptions,
  hosts: readonly MaintainedHost[],
): Promise<readonly RealserverDrainResult[] | StopReason> {
  const { config, connections, owner, openRealserver, reporter, stopping, time } = run;
  const doing = (host: string, what: string): void => reporter.doing(host, `${formatStepNumber('draining')}, ${what}`);
  const context = { config, connections, doing, warn: reporter.warn, stopping, time };
  const limits = { timeoutMs: run.drainTimeoutMs ?? run.timeoutMs, onTimeout: run.onDrainTimeout };
  const drains = await drainForMaintenance(
    { ...context, ...limits, owner, openRealserver, note: reporter.line, what: run.work.what },
    listDrainTargets(hosts),
  );
  if (stopping()) return { kind: 'interrupted', why: 'why' in drains ? drains.why : 'interrupted', hints: [] };
  if ('why' in drains) return createPolicyStop(drains.why, drains.hints);
  for (const { name } of hosts.filter(({ isDirector }) => isDirector)) {
    const own = { ...context, verifier: run.verifier, director: name, timeoutMs: limits.timeoutMs };
    const blocker =
      (await checkWithdrawal(own, run.verifier)) ??
      (await evacuateDirector({ ...own, resyncTimeoutMs: run.timeoutMs })) ??
      (stopping() ? null : await withdrawForMaintenance(own, owner, run.work.what));
    if (blocker !== null && !stopping()) return createPolicyStop(blocker.why, blocker.hints);
  }
  return stopping() ? { kind: 'interrupted', why: 'interrupted', hints: [] } : drains;
}

async function returnToService(
  run: MaintenanceOptions,
  host: MaintainedHost,
  workResult: WorkResult | undefined,
): Promise<HostMaintenanceResult> {
  const { name } = host;
  const result = (outcome: HostMaintenanceResult['outcome'], failure: HostFailure | null): HostMaintenanceResult => {
    const summary = failure === null ? 'done' : failure.message.replace(`${name}: `, '');
    run.reporter.done(name, summary, outcome === 'done' ? 'changed' : 'bad');
    return { host: name, outcome, failure, seconds: 0 };
  };
  if (workResult === undefined || workResult.outcome === 'left')
    return result('left', {
      ...createHostFailure(
        name,
        workResult?.note ?? 'it is not known whether the maintenance command or playbook succeeded',
      ),
      kind: 'interrupted',
    });
  if (workResult.outcome === 'failed') return result('failed', workResult.failure);
  if (workResult.note !== null) run.reporter.doing(name, workResult.note);
  try {
    const problem = await waitUntilReady(run, host);
    if (problem !== null)
      return result('unhealthy', { ...createHostFailure(name, problem.why), hints: [...problem.hints] });
    for (const note of await undrainAfterMaintenance(run.connections, run.time, listDrainTargets([host])))
      run.reporter.line(note);
    if (!host.isDirector) return result('done', null);
    const { doing, warn } = run.reporter;
    const why = await announceAfterMaintenance({
      ...run,
      director: name,
      doing,
      warn,
      stopping: () => run.signal.aborted,
    });
    return why === null ? result('done', null) : result('unhealthy', createHostFailure(name, why));
  } catch (error) {
    return result('failed', toHostFailure(name, error));
  }
}

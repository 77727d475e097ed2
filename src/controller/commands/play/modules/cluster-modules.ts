/**
 * Implements the playbook modules (task types, as in Ansible) that act on the whole cluster. Each behaves like the
 * matching lvsctl command.
 */

import { formatExportCommand, listUnmanagedRealservers } from '../../../../model/config/unmanaged-realservers.ts';
import type { Change } from '../../../host/operations/host-operation-interface.ts';
import { ApplyVerifier } from '../../../jobs/apply/apply-verifier.ts';
import { type DirectorSummary, summarizeDirectors } from '../../../jobs/apply/director-summary.ts';
import { type ApplyPhase, applyPhase, findPhaseBlocker, listPhaseChanges } from '../../../jobs/apply/phases.ts';
import { findAbsentDirectors, isApplyBlocked } from '../../../jobs/apply/unavailable-directors.ts';
import { destroyHosts } from '../../../jobs/destroy/destroy.ts';
import { findEmptyRealservers } from '../../../jobs/destroy/empty-realservers.ts';
import type { ClusterSnapshot } from '../../../judge/plan/cluster-snapshot.ts';
import { type HostPlan, planHosts } from '../../../judge/plan/plan.ts';
import {
  type ClusterOptions,
  type LoadedCluster,
  openCluster,
  type RefreshableSnapshot,
  readCluster,
} from '../../../load/load-cluster.ts';
import type { Output } from '../../../output/output.ts';
import type {
  ApplyOverrides,
  ClusterOperations as PlaybookCluster,
  ResultsByHost,
} from '../../../playbook/definition/cluster-operations.ts';
import type { ModuleResult } from '../../../playbook/definition/module-result.ts';
import { listHungDirectors } from '../../../reach/read-director.ts';
import { closeHostConnections, type HostSnapshot, listConnections } from '../../../reach/read-hosts.ts';
import { planDestroy } from '../../../steps/clean-host/destroy-host.ts';
import { withHistory } from '../../../steps/run/record-history.ts';
import type { HostRun, Run, RunOutcome } from '../../../steps/run/run.ts';
import { verifyUnchangedCluster } from '../../apply/verify-unchanged.ts';
import { createHistoryRequest } from '../../context/history-request.ts';
import type { Interrupt } from '../../context/interrupt-handler.ts';
import { type LockedRunOptions, runUnderLock } from '../../context/run-under-lock.ts';
import { describeFailures, printVerification } from '../../context/verification.ts';
import { requireNoNewerAgent } from '../../guards/downgrade-guard.ts';
import { listRemovalObstacles, requireHostsUnused, requireRemovalsAllowed } from '../../guards/removal-guards.ts';
import {
  createFailedResult,
  drainHosts,
  type TrafficContext,
  waitUntilHealthy,
  watchHosts,
} from './drain-and-health-modules.ts';
import { evacuate, failoverFrom } from './failover-module.ts';
import { PlayWatch } from './play-watch.ts';
import { undrainHosts } from './undrain-module.ts';

export interface ClusterModulesContext extends Pick<TrafficContext, 'config' | 'doing' | 'note' | 'drainedHosts'> {
  readonly interrupt: Interrupt;
}

export interface WatchedCluster extends PlaybookCluster {
  /** Ends the watch, takes the MASTER roles from failed directors, and returns a message for each failure. */
  readonly end: () => Promise<string[]>;
}

export function createPlaybookCluster(
  cliOptions: ClusterOptions,
  output: Output,
  { interrupt, ...sharedContext }: ClusterModulesContext,
): WatchedCluster {
  // Ignore --limit here: each task names its own hosts, and the rest of the cluster must still be read.
  const options = { ...cliOptions, limit: undefined };
  const { signal } = interrupt;
  // A running task, such as a drain or failover, may finish after the first Ctrl-C. Only the second Ctrl-C aborts it.
  const base = { ...sharedContext, options, signal, stopping: () => signal.aborted };
  const context: TrafficContext = { ...base, watch: new PlayWatch(base) };
  return {
    apply: (part, hosts, check, overrides = NO_OVERRIDES) =>
      runApplyTask(options, output, part, { hosts, check, interrupt, ...overrides }),
    undo: (hosts, check) => removeHosts(options, output, { hosts, check, interrupt }),
    drain: (realservers, request) => drainHosts(context, realservers, request),
    undrain: (realservers, request) => undrainHosts(context, realservers, request),
    failover: (director, request) => failoverFrom(context, director, request),
    waitUntilHealthy: (hosts, timeoutMs) => waitUntilHealthy(context, hosts, timeoutMs),
    watch: (hosts, forMs) => watchHosts(context, hosts, forMs),
    end: () => endWatch(context),
  };
}

async function endWatch(context: TrafficContext): Promise<string[]> {
  const { watch, config, stopping } = context;
  const problems = await watch.end();
  if (problems === null) return [];
  for (const { name } of config.directors.filter((director) => watch.failures.has(director.name) && !stopping())) {
    const { failed, msg } = await evacuate(context, name).catch((error: Error) => createFailedResult(error.message));
    if (failed) problems.push(`${name} stays in service: ${msg}`);
  }
  return [...[...watch.failures].map(([host, why]) => `${host}: ${why}`), ...problems];
}

const NO_OVERRIDES: ApplyOverrides = { removals: 0, allowsDowngrade: false, force: false };

type ReachableReading = Extract<HostSnapshot, { readonly facts: unknown }>;

interface TaskRequest {
  readonly hosts: readonly string[];
  readonly check: boolean;
  readonly interrupt: Interrupt;
}

async function runApplyTask(
  options: ClusterOptions,
  output: Output,
  part: ApplyPhase,
  { hosts, check, interrupt, removals, allowsDowngrade, force }: TaskRequest & ApplyOverrides,
): Promise<ResultsByHost> {
  const cluster = await openCluster(options);
  const snapshot = await readCluster(cluster);
  try {
    const plans = planHosts(snapshot.hostSnapshots, snapshot.shared);
    const recheck = (view: ClusterSnapshot): void => {
      if (part !== 'directors') return;
      if (!allowsDowngrade) requireNoNewerAgent(view, 'set allow_downgrade=true');
      requireRemovalsAllowed(view, String(removals), 'allow_removals=');
    };
    if (!check && plans.some(({ changes }) => changes.length > 0)) recheck(snapshot);
    const predicted = new Map(hosts.map((host) => [host, predictResult(snapshot, plans, part, host)] as const));
    const hasChanges = [...predicted.values()].some(({ changed }) => changed);
    if (check) return predicted;
    if (!hasChanges) return part === 'directors' ? await verifyUnchanged(cluster, snapshot, predicted) : predicted;
    const directors = cluster.config.directors.map(({ name }) => name);
    const missing = directors.filter((name) => !hosts.includes(name));
    const objection = isApplyBlocked(plans, false)
      ? formatBlockers(plans)
      : findPhaseBlocker(snapshot.shared, part, missing);
    if (objection !== null) return new Map(hosts.map((host) => [host, createFailedResult(objection)]));
    const lockRequest = {
      ...snapshot,
      why: `playbook on ${cluster.config.cluster}`,
      absent: [],
      recheck,
      interrupt,
      connect: cluster.connect,
    };
    const history = createHistoryRequest(cluster, 'play', null, output);
    const connections = new Map(
      listConnections(snapshot.hostSnapshots).map((connection) => [connection.host.name, connection]),
    );
    const hung = listHungDirectors(snapshot.hostSnapshots);
    const verifier = new ApplyVerifier({ config: snapshot.config, connections, hung, signal: interrupt.signal }, force);
    const summaries: DirectorSummary[] = [];
    const results = await runLockedTask(lockRequest, output, predicted, async (run) => {
      const work = () => applyPhase(run, verifier, part, hosts);
      if (part !== 'directors') return work();
      const ended = await withHistory(run, history, work);
      if (ended !== 'done') summaries.push(...(await summarizeDirectors(run, verifier.access)));
      return ended;
    });
    if (verifier.result !== null) printVerification(verifier.result, output);
    for (const { text } of summaries) output.note(text);
    return results;
  } finally {
    await closeHostConnections(snapshot.hostSnapshots);
  }
}

/** Fails a task that has nothing to change if the cluster does not serve its clients. */
async function verifyUnchanged(
  cluster: LoadedCluster,
  snapshot: ClusterSnapshot,
  predicted: ResultsByHost,
): Promise<ResultsByHost> {
  const report = await verifyUnchangedCluster(cluster, snapshot);
  const failure = createFailedResult(`the cluster fails its verification: ${describeFailures(report)}`);
  return new Map([...predicted].map(([host, result]) => [host, report.passed || result.failed ? result : failure]));
}

/** Removes everything that lvsctl installed on the given hosts, like `lvsctl destroy --limit`. */
async function removeHosts(
  options: ClusterOptions,
  output: Output,
  { hosts, check, interrupt }: TaskRequest,
): Promise<ResultsByHost> {
  const cluster = await openCluster(options);
  const snapshot = await readCluster(cluster);
  try {
    const { config } = cluster;
    const predicted = new Map(
      hosts.map((host) => [host, buildChangeResult(snapshot, host, (item) => planDestroy(item, snapshot.shared))]),
    );
    const empty = await findEmptyRealservers(snapshot, hosts);
    const needs = listRemovalObstacles(snapshot, hosts, empty);
    const unreachable = snapshot.hostSnapshots.flatMap((reading) =>
      'failure' in reading && reading.target.wanted.director !== null ? [reading.failure.message] : [],
    );
    const objections = [...unreachable, ...needs.map(({ why }) => why)];
    if (objections.length > 0) return new Map(hosts.map((host) => [host, createFailedResult(objections.join('; '))]));
    if (check || ![...predicted.values()].some(({ changed }) => changed)) return predicted;
    const lockRequest = {
      ...snapshot,
      why: `removal of ${hosts.join(', ')}`,
      absent: [],
      interrupt,
      connect: cluster.connect,
    };
    const recheck = (now: ClusterSnapshot) => requireHostsUnused(now, hosts, empty);
    return await runLockedTask({ ...lockRequest, recheck }, output, predicted, (run) =>
      destroyHosts(run, config, hosts),
    );
  } finally {
    await closeHostConnections(snapshot.hostSnapshots);
  }
}

/**
 * Runs `work` under the cluster lock, and returns the task result of each host.
 * @param predicted - the expected result of each host
 */
async function runLockedTask(
  lockRequest: LockedRunOptions & Required<Pick<LockedRunOptions, 'connect'>>,
  output: Output,
  predicted: ResultsByHost,
  work: (run: Run) => Promise<RunOutcome>,
): Promise<ResultsByHost> {
  const { hosts, ended } = await runUnderLock(lockRequest, output, async (run) => ({
    hosts: run.hosts,
    ended: await work(run),
  }));
  return new Map([...predicted].map(([host, request]) => [host, getHostResult(hosts, host, request, ended)]));
}

function formatBlockers(plans: readonly HostPlan[]): string {
  const problems = plans.flatMap(({ host, problems: all, failure }) => [
    ...all.map((problem) => `${host}: ${problem}`),
    ...(failure === null ? [] : [failure.message]),
  ]);
  const absent = findAbsentDirectors(plans).map(({ host }) => `${host} is not available`);
  return [...new Set([...problems, ...absent])].join('; ') || 'the change is blocked: run lvsctl plan for details';
}

/** Predicts the result of the playbook task on a host from the changes that are planned for that host. */
function predictResult(
  snapshot: RefreshableSnapshot,
  plans: readonly HostPlan[],
  part: ApplyPhase,
  host: string,
): ModuleResult {
  const problems = plans.find((plan) => plan.host === host)?.problems ?? [];
  if (problems.length > 0) return createFailedResult(problems.join('; '));
  return buildChangeResult(snapshot, host, ({ target, facts }) =>
    listPhaseChanges(target, facts, snapshot.shared, part),
  );
}

function buildChangeResult(
  snapshot: RefreshableSnapshot,
  host: string,
  getChanges: (reading: ReachableReading) => readonly Change[],
): ModuleResult {
  const reading = snapshot.hostSnapshots.find(({ target }) => target.wanted.host === host);
  if (listUnmanagedRealservers(snapshot.config).includes(host))
    return { changed: false, skipped: true, msg: `${host} is unmanaged; see ${formatExportCommand(host)}` };
  if (reading === undefined) return createFailedResult(`${host} is not in the topology`);
  if ('failure' in reading) return createFailedResult(reading.failure.message);
  const changes = getChanges(reading);
  const shown = changes.map(({ sign, what, why }) => `${sign} ${what} (${why})`);
  return { changed: changes.length > 0, changes: shown, ...(shown.length > 0 ? { shown } : {}) };
}

function getHostResult(
  hosts: readonly HostRun[],
  host: string,
  predicted: ModuleResult,
  ended: RunOutcome,
): ModuleResult {
  const run = hosts.find(({ target }) => target.wanted.host === host);
  if (run?.failure) return createFailedResult([run.failure.message, ...run.failure.hints].join('. '));
  const other = hosts.find(({ failure }) => failure !== null);
  const isDone = ended === 'done' || (run?.changed ?? 0) > 0 || predicted.changed === false;
  const reason = other?.failure?.message ?? 'the run was stopped';
  return isDone && predicted ? predicted : createFailedResult(`not started on this host: ${reason}`);
}

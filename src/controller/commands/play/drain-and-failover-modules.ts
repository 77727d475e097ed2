/**
 * Implements the playbook modules `drain`, `failover` and `wait_healthy`. The first two behave like the
 * lvsctl commands of the same name.
 */

import type { Config } from '../../../model/config/config.ts';
import { listLeasedVips } from '../../../model/status/announcements.ts';
import type { DirectorView } from '../../../model/status/status-tables.ts';
import { createDirectorAgent } from '../../cluster/director-agent.ts';
import { drain, type RealserverDrainResult } from '../../cluster/drain/drain.ts';
import { formatClients } from '../../cluster/drain/drain-messages.ts';
import { findDrainObjections, getDrainTimeout } from '../../cluster/drain/drain-plan.ts';
import { formatRemaining } from '../../cluster/drain/progress.ts';
import { planWorkDrains } from '../../cluster/drain/work-drains.ts';
import { listParts, selectNextInstances } from '../../cluster/failover/batch-moves.ts';
import { handOver } from '../../cluster/failover/failover.ts';
import type { FailoverMove } from '../../cluster/failover/failover-move.ts';
import { planFailover } from '../../cluster/failover/failover-plan.ts';
import { describeUnfinished, formatConnectionCount, listCaveats } from '../../cluster/failover/hand-over-result.ts';
import { requireWorkingPaths, verifyFailover } from '../../cluster/failover/verify-failover.ts';
import { HostError } from '../../cluster/host-failure.ts';
import { acquireLock } from '../../cluster/lock.ts';
import { findHostProblem, toHealthSubject } from '../../cluster/maintenance/host-health.ts';
import { pollUntil } from '../../cluster/poll-clock.ts';
import { closeDirectors, openDirectors, type PolledDirector, pollDirectors } from '../../cluster/poll-directors.ts';
import type { ClusterAccess } from '../../cluster/verify/verify-cluster.ts';
import type {
  DrainTaskOptions,
  FailoverTaskOptions,
  ResultsByHost,
} from '../../playbook/definition/cluster-operations.ts';
import type { ModuleResult } from '../../playbook/definition/module-result.ts';
import { type DirectorSession, requireDrainTargets, withDirectors } from '../context/director-session.ts';
import { type ClusterOptions, type LoadedCluster, openCluster } from '../context/load-cluster.ts';
import { toLockFailure } from '../context/lock-failure.ts';
import { createLockHolder, getOperatorId } from '../context/operator-identity-and-prompt.ts';
import { describeFailures, withMoreConnections } from '../context/verification.ts';

export interface TrafficContext {
  readonly config: Config;
  readonly options: ClusterOptions;
  readonly doing: (host: string, what: string) => void;
  readonly note: (message: string) => void;
  /** Realservers that this run has drained and not yet undrained. */
  readonly drainedHosts: Set<string>;
  readonly stopping: () => boolean;
  readonly signal: AbortSignal;
}

export async function drainHosts(
  context: TrafficContext,
  hosts: readonly string[],
  task: DrainTaskOptions,
): Promise<ResultsByHost> {
  const names = filterServingHosts(context.config, hosts, task.services);
  const others = mapAllTo(hosts, { changed: false });
  if (names.length === 0) return others;
  const request = { verb: 'drain', names, services: task.services } as const;
  const work = (session: DirectorSession) => executeDrain(context, session, names, task);
  return new Map([...others, ...(await withDirectors(context.options, request, work, context.signal))]);
}

/**
 * Returns the hosts that are realservers of at least one of the services.
 * @throws Failure (bad input) if a service is unknown
 */
export function filterServingHosts(
  config: Config,
  hosts: readonly string[],
  wanted: readonly string[] | null,
): string[] {
  requireDrainTargets(config, { names: [], services: wanted });
  const selected = config.services.filter(({ name }) => wanted === null || wanted.includes(name));
  return hosts.filter((host) => selected.some(({ realservers }) => realservers.some(({ name }) => name === host)));
}

async function executeDrain(
  { doing, note, stopping, drainedHosts }: TrafficContext,
  { config, subjects, states, agents, absent, openRealserver }: DirectorSession,
  names: readonly string[],
  { check, wait, timeoutMs, onTimeout, reason, force }: DrainTaskOptions,
): Promise<ResultsByHost> {
  const why = force ? [] : [...absent.map(({ message }) => message), ...findDrainObjections(config, states, subjects)];
  if (why.length > 0) return mapAllTo(names, createFailedResult(`nothing was drained: ${why.join('; ')}`));
  const orders = planWorkDrains(states, subjects, reason, (text) => text === reason);
  const isNew = (name: string) => orders.some(({ realservers }) => realservers.includes(name));
  if (check) return new Map(names.map((name) => [name, { changed: isNew(name) }]));
  for (const name of names.filter(isNew)) drainedHosts.add(name);
  const { realservers, failures, warnings } = await drain({
    targets: subjects,
    requests: orders,
    directors: agents,
    owner: getOperatorId(),
    config,
    doing,
    note,
    stopping,
    openRealserver,
    onTimeout,
    waitMs: wait ? (timeoutMs ?? getDrainTimeout(config, subjects)) : null,
  });
  const [failure] = [...absent, ...failures];
  if (failure !== undefined) return mapAllTo(names, createFailedResult(failure.message));
  const shown = warnings.length === 0 ? {} : { shown: warnings.join('; ') };
  return new Map(
    realservers.map((result) => [result.realserver, { ...toDrainResult(result, isNew(result.realserver)), ...shown }]),
  );
}

function toDrainResult(result: RealserverDrainResult, changed: boolean): ModuleResult {
  const { outcome, seconds, left, connections } = result;
  if (outcome === 'drained' || outcome === 'empty' || outcome === 'continued') return { changed, seconds, connections };
  const why = {
    timeout: 'timed out waiting for its connections to end; it stays drained',
    interrupted: 'interrupted; it stays drained',
    ended: 'the drain was removed or expired while waiting',
    unknown: 'all directors stopped responding; it stays drained',
  };
  const remaining = connections ? formatClients(result) : formatRemaining(left);
  const hint = outcome === 'timeout' ? '; for connections that never end, set on_timeout: continue' : '';
  return { ...createFailedResult(`${why[outcome]}; remaining: ${remaining}${hint}`), seconds, connections };
}

export function mapAllTo(names: readonly string[], result: ModuleResult): ResultsByHost {
  return new Map(names.map((name) => [name, result]));
}

export function createFailedResult(msg: string): ModuleResult {
  return { changed: false, failed: true, msg };
}

async function withDirectorConnections<Result>(
  { options }: TrafficContext,
  work: (config: Config, polledDirectors: readonly PolledDirector[], cluster: LoadedCluster) => Promise<Result>,
): Promise<Result> {
  const cluster = await openCluster(options, { needsSecrets: false });
  const { config, targets, connect } = cluster;
  const polledDirectors = await openDirectors(
    targets.filter(({ wanted }) => wanted.director !== null),
    connect,
  );
  try {
    return await work(config, polledDirectors, cluster);
  } finally {
    await closeDirectors(polledDirectors);
  }
}

/**
 * Moves the MASTER role of VRRP instances away from the director. If the request names an instance, only that instance
 * is moved. With the option `back`, instances are moved to their preferred directors instead.
 */
export function failoverFrom(
  context: TrafficContext,
  director: string,
  request: FailoverTaskOptions,
): Promise<ModuleResult> {
  return withDirectorConnections(context, async (config, polledDirectors, { targets, connect }) => {
    const missing = polledDirectors.find(({ failure }) => failure !== null)?.failure;
    if (missing) return createFailedResult(`failover requires all directors to be reachable: ${missing.message}`);
    const agents = polledDirectors.flatMap(({ connection }) => connection ?? []);
    const lock = request.check
      ? null
      : await acquireLock(agents, createLockHolder(`failover of ${config.cluster}`), { signal: context.signal }).catch(
          (error: unknown) => {
            throw toLockFailure(error, context.signal);
          },
        );
    try {
      const realservers = targets.flatMap(({ wanted, connection }) => (wanted.director === null ? [connection] : []));
      return await withMoreConnections(agents, request.check ? [] : realservers, connect, (connections) =>
        handOverAll(context, { config, connections, signal: context.signal }, polledDirectors, director, request),
      );
    } finally {
      await lock?.release();
    }
  });
}

async function handOverAll(
  context: TrafficContext,
  access: ClusterAccess,
  polledDirectors: readonly PolledDirector[],
  director: string,
  request: FailoverTaskOptions,
): Promise<ModuleResult> {
  const { config } = access;
  const done: string[] = [];
  for (
    let views = await pollDirectors(polledDirectors);
    !context.stopping();
    views = await pollDirectors(polledDirectors)
  ) {
    const { to, back, force } = request;
    if (!back && request.instance === null && isAnnouncing(views, director))
      return createFailedResult(
        `${director} announces VIPs by BGP, which a failover does not move; use lvsctl maintain ${director} --playbook, or run lvsctl withdraw ${director} first`,
      );
    const instance = back ? request.instance : listNextInstances(views, director, request.instance);
    const [move] = instance?.length === 0 ? [] : planFailover(config, views, { instance, to, back, force }).moves;
    if (move === undefined) break;
    done.push(...listParts(move).map(({ instances }) => `${instances.join(' and ')}: ${move.from} → ${move.to}`));
    if (request.check) break;
    const problem = await withVerification(access, views, move, force, () =>
      handOverRole(context, config, polledDirectors, move, request.waitMs),
    );
    if (problem !== null) return createFailedResult(problem);
  }
  return { changed: done.length > 0, moved: done };
}

function isAnnouncing(views: readonly DirectorView[], name: string): boolean {
  return views.some(({ director, state }) => director === name && state && listLeasedVips(state).length > 0);
}

/**
 * Tests the target of a move, runs the move, and verifies the cluster.
 * @returns an error message, or null on success
 */
async function withVerification(
  access: ClusterAccess,
  views: readonly DirectorView[],
  move: FailoverMove,
  force: boolean,
  moveRole: () => Promise<string | null>,
): Promise<string | null> {
  if (!force) await requireWorkingPaths(access, views, [move]);
  const problem = await moveRole();
  if (problem !== null) return problem;
  const report = await verifyFailover(access, views, [move]);
  return report.passed ? null : `${move.to} is MASTER now, but ${describeFailures(report)}`;
}

/**
 * Moves one MASTER role to another director.
 * @returns an error message, or null on success
 */
async function handOverRole(
  { doing, note, stopping }: TrafficContext,
  config: Config,
  polledDirectors: readonly PolledDirector[],
  move: FailoverMove,
  waitMs: number,
): Promise<string | null> {
  const agents = polledDirectors.flatMap(({ target: { wanted }, connection }) =>
    connection === null ? [] : [[wanted.host, createDirectorAgent(wanted.host, connection)] as const],
  );
  const oldAddresses = config.directors.find(({ name }) => name === move.from)?.dips ?? [];
  const result = await handOver({
    move,
    directors: new Map(agents),
    waitMs,
    doing,
    stopping,
    mayLose: async () => false,
    oldAddresses: oldAddresses.map(({ address }) => address),
  });
  if (result.outcome === 'failed') return result.message;
  if (result.outcome === 'refused')
    return `failover refused: ${formatConnectionCount(result.lost, result.estimated)} would be lost (NAT)`;
  for (const caveat of listCaveats(move, result)) note(caveat);
  return describeUnfinished(move, result);
}

/** Returns the VRRP instances whose MASTER role must be moved away from the director next. */
function listNextInstances(views: readonly DirectorView[], director: string, wanted: string | null): readonly string[] {
  const instances = views.find((view) => view.director === director)?.state?.vrrp.instances ?? [];
  const masters = instances.filter(({ name, state }) => state === 'MASTER' && (wanted === null || name === wanted));
  return selectNextInstances(masters.map(({ name }) => name));
}

const HEALTH_POLL_INTERVAL_MS = 2_000;

export async function waitUntilHealthy(
  context: TrafficContext,
  hosts: readonly string[],
  timeoutMs: number,
): Promise<ReadonlyMap<string, string>> {
  const fromMs = new Map<string, number>();
  const unhealthy = await pollUntil({
    signal: context.signal,
    intervalMs: HEALTH_POLL_INTERVAL_MS,
    timeoutMs,
    read: () =>
      withDirectorConnections(context, async (config, polledDirectors) => {
        const views = await pollDirectors(polledDirectors);
        const problems = hosts.map(
          (name) => [name, findHostProblem(config, views, toHealthSubject(config, name), fromMs)] as const,
        );
        return new Map(problems.flatMap(([name, why]) => (why === null ? [] : [[name, why]])));
      }),
    isDone: ({ size }) => size === 0 || context.stopping(),
    onWait: (problems) => problems.forEach((why, host) => void context.doing(host, why)),
  });
  if (unhealthy.size > 0 && (context.stopping() || context.signal?.aborted))
    throw new HostError(hosts.join(', '), 'interrupted while waiting for health checks');
  return unhealthy;
}

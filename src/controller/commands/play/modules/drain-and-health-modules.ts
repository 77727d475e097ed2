/** Implements the playbook modules `drain`, which behaves like `lvsctl drain`, and `wait_healthy`. */

import type { Config } from '../../../../model/config/config.ts';
import type { AgentState } from '../../../../model/status/agent-state.ts';
import type { DirectorView } from '../../../../model/status/director-view.ts';
import { createHarmFinder } from '../../../jobs/maintain/drain-harm.ts';
import { findHostProblem, toHealthSubject } from '../../../jobs/maintain/host-health.ts';
import { openCluster } from '../../../load/load-cluster.ts';
import { EXIT } from '../../../output/exit-code.ts';
import type { DrainTaskOptions, ResultsByHost } from '../../../playbook/definition/cluster-operations.ts';
import type { ModuleResult } from '../../../playbook/definition/module-result.ts';
import { withDirectorPool } from '../../../reach/director-pool.ts';
import { HostError } from '../../../reach/host-failure.ts';
import { pollUntil } from '../../../reach/poll-clock.ts';
import { drain, type RealserverDrainResult } from '../../../steps/drain/drain.ts';
import { formatClients } from '../../../steps/drain/drain-messages.ts';
import { findDrainObjections, getDrainTimeout } from '../../../steps/drain/drain-plan.ts';
import { formatRemaining } from '../../../steps/drain/progress.ts';
import { releaseDrains } from '../../../steps/drain/undrain.ts';
import { planDrainRelease, planWorkDrains } from '../../../steps/drain/work-drains.ts';
import { type DirectorSession, requireDrainTargets, withDirectors } from '../../context/director-session.ts';
import { getOperatorId } from '../../context/operator-identity-and-prompt.ts';
import type { PlayWatch, PlayWatchOptions } from './play-watch.ts';

export interface TrafficContext extends PlayWatchOptions {
  readonly signal: AbortSignal;
  readonly watch: PlayWatch;
}

export async function drainHosts(
  context: TrafficContext,
  hosts: readonly string[],
  task: DrainTaskOptions,
): Promise<ResultsByHost> {
  const names = filterServingHosts(context.config, hosts, task.services);
  const others = mapAllTo(hosts, { changed: false });
  if (names.length === 0) return others;
  const { objection } = context.watch;
  if (objection !== null) return mapAllTo(hosts, createRefusal(`nothing was drained: ${objection}`));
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
  { doing, note, stopping, drainedHosts, watch }: TrafficContext,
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
  for (const name of names) watch.onTakeOut(name, states, reason);
  const findHarm = createHarmFinder(config, states, force ? [] : subjects);
  let harm: string | null = null;
  const isHarmful = (now: readonly AgentState[]): boolean => {
    harm ??= watch.objection ?? (wait ? findHarm(now) : null);
    return harm !== null;
  };
  const { realservers, failures, warnings } = await drain({
    targets: subjects,
    requests: orders,
    directors: agents,
    absent,
    owner: getOperatorId(),
    config,
    doing,
    note,
    stopping,
    isHarmful,
    openRealserver,
    onTimeout,
    waitMs: wait ? (timeoutMs ?? getDrainTimeout(config, subjects)) : null,
  });
  if (harm === null) await watch.settle();
  const objection = harm ?? watch.objection;
  if (objection !== null) {
    const own = subjects.filter(({ realserver }) => isNew(realserver));
    const outcome = await callOffDrain(agents, own, reason, drainedHosts);
    return mapAllTo(names, createRefusal(`${outcome}: ${objection}`));
  }
  const [failure] = failures;
  if (failure !== undefined) return mapAllTo(names, createFailedResult(failure.message));
  const shown = warnings.length === 0 ? {} : { shown: warnings.join('; ') };
  return new Map(
    realservers.map((result) => [result.realserver, { ...toDrainResult(result, isNew(result.realserver)), ...shown }]),
  );
}

/** @returns what has happened, as a clause */
async function callOffDrain(
  agents: DirectorSession['agents'],
  targets: DirectorSession['subjects'],
  reason: string,
  drainedHosts: Set<string>,
): Promise<string> {
  const states = await Promise.all([...agents.values()].map((agent) => agent.state()));
  const releases = targets.map((target) => planDrainRelease(states, target, (text) => text === reason));
  const [failure] = (await releaseDrains(releases, agents)).failures;
  if (failure !== undefined) return `the drain should end, but cannot (${failure.message})`;
  for (const { realserver } of targets) drainedHosts.delete(realserver);
  return 'the drain was called off';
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

/** The result of a task that a safety check has stopped. */
export function createRefusal(msg: string): ModuleResult {
  return { ...createFailedResult(msg), exit_code: EXIT.policy };
}

export async function watchHosts(
  { watch }: TrafficContext,
  hosts: readonly string[],
  forMs: number | null,
): Promise<ResultsByHost> {
  if (hosts.length > 0) await watch.add(hosts, forMs);
  return new Map([...watch.failures].map(([host, why]) => [host, createRefusal(why)]));
}

const HEALTH_POLL_INTERVAL_MS = 2_000;

export async function waitUntilHealthy(
  context: TrafficContext,
  hosts: readonly string[],
  timeoutMs: number,
): Promise<ReadonlyMap<string, string>> {
  const fromMs = new Map<string, number>();
  const cluster = await openCluster(context.options, { needsSecrets: false });
  const { config } = cluster;
  const listProblems = (views: readonly DirectorView[]): Map<string, string> => {
    const problems = hosts.map(
      (name) => [name, findHostProblem(config, views, toHealthSubject(config, name), fromMs)] as const,
    );
    return new Map(problems.flatMap(([name, why]) => (why === null ? [] : [[name, why]])));
  };
  const unhealthy = await withDirectorPool(cluster, (pool) =>
    pollUntil({
      signal: context.signal,
      intervalMs: HEALTH_POLL_INTERVAL_MS,
      timeoutMs,
      read: async () => listProblems(await pool.views()),
      isDone: ({ size }) => size === 0 || context.stopping(),
      onWait: (problems) => problems.forEach((why, host) => void context.doing(host, why)),
    }),
  );
  if (unhealthy.size > 0 && (context.stopping() || context.signal?.aborted))
    throw new HostError(hosts.join(', '), 'interrupted while waiting for health checks');
  return unhealthy;
}

/** Finds the configuration that serves the clients before an apply, and verifies the cluster with it. */

import type { Config } from '../../../model/config/config.ts';
import { getSyncInterface, SYNC_FLUSH_MS } from '../../../model/config/connection-sync.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { isRead } from '../../../model/status/director-view.ts';
import { countServingRoles } from '../../../model/status/external-vips.ts';
import { planHostChanges } from '../../host/operations/host-changes.ts';
import { restoreSysctls, setSysctls } from '../../host/operations/sysctls.ts';
import { buildHostContext, type ClusterContext } from '../../judge/plan/plan.ts';
import { type ChangedHosts, findAffectedPaths, type PathSample, samplePaths } from '../../judge/verify/path-sample.ts';
import type { Baseline } from '../../judge/verify/regressions.ts';
import { type Verification, verifyState } from '../../judge/verify/state-verification.ts';
import { type ClusterAccess, verifyClusterPaths } from '../../judge/verify/verify-cluster.ts';
import { SYSTEM_POLL_CLOCK } from '../../reach/poll-clock.ts';
import { getIntactConfig, readConfigFile } from '../../reach/running-config.ts';
import type { HostRun } from '../../steps/run/run.ts';

/** A configuration to which a director can return. */
export interface PreviousConfig {
  readonly config: Config;
  readonly hash: string;
  readonly generation: number;
}

export interface ApplyBaseline extends Baseline {
  /** null if the configuration file could not be read. `config` is then only an approximation. */
  readonly previous: PreviousConfig | null;
  /** The paths to test. They must be the same after the change, so that an old fault is not taken for a new one. */
  readonly sample: PathSample;
}

/** @param hosts - the hosts that the apply will change */
export function describeChangedHosts(hosts: readonly HostRun[], shared: ClusterContext): ChangedHosts {
  const changesSysctls = ({ target, facts }: HostRun): boolean =>
    planHostChanges(target.wanted, facts, buildHostContext(facts, shared)).steps.some(
      ({ name }) => name === setSysctls.name || name === restoreSysctls.name,
    );
  const toNames = (some: readonly HostRun[]): Set<string> => new Set(some.map(({ target }) => target.wanted.host));
  return { all: toNames(hosts), withSysctls: toNames(hosts.filter(changesSysctls)) };
}

/** null if there is nothing to protect: no director runs yet, or the new configuration already serves. */
export async function takeBaseline(
  access: ClusterAccess,
  views: Verification['views'],
  shared: ClusterContext,
  changedHosts: ChangedHosts,
): Promise<ApplyBaseline | null> {
  // A director that --limit leaves out may still have the trial of an interrupted run.
  const running = views.filter(isRead).filter(({ state }) => state.config.hash && !state.trial);
  const reference = chooseReference(running, shared.configHash);
  if (reference === undefined) return null;
  const { hash, generation } = reference.state.config;
  const exact = hash === shared.configHash ? access.config : await readConfig(access, reference.director, shared);
  const config = exact ?? keepRunningServices(access.config, reference.state);
  const newReleases = Object.values(shared.releases).flatMap((release) => ('hash' in release ? [release.hash] : []));
  const isAhead = ({ release }: AgentState): boolean =>
    newReleases.includes(release) && !newReleases.includes(reference.state.release);
  const directors = running.flatMap(({ director, state }) =>
    state.config.hash === hash && !isAhead(state) ? [director] : [],
  );
  const isAffected = exact === null ? () => true : findAffectedPaths(exact, access.config, changedHosts);
  const sample = samplePaths(access.config.services, isAffected);
  const paths = config.services.length === 0 ? [] : await verifyClusterPaths(access, { directors, views }, sample);
  if (restartsSyncDaemons(config, access.config)) await (access.time ?? SYSTEM_POLL_CLOCK).pause(SYNC_FLUSH_MS);
  return {
    config,
    previous: exact === null ? null : { config, hash, generation },
    sample,
    views,
    directors,
    findings: [...verifyState(config, views), ...paths],
  };
}

/**
 * A restart loses the sync message that the kernel holds back, which reports the end of the last path probe. The other
 * director would count the probe as an open connection, and a drain there would wait for its whole timeout.
 */
function restartsSyncDaemons(before: Config, after: Config): boolean {
  const isSynced = before.sync.enabled && before.directors.length > 1 && before.services.length > 0;
  const describe = (config: Config): unknown[] => {
    const { enabled, transport, id, group, port, ttl, maxlen } = config.sync;
    return [
      enabled,
      transport,
      id,
      group,
      port,
      ttl,
      maxlen,
      ...before.directors.map(({ name }) => getSyncInterface(config, name)),
    ];
  };
  return isSynced && describe(before).join() !== describe(after).join();
}

interface RunningDirector {
  readonly director: string;
  readonly state: AgentState;
}

/**
 * Chooses the director whose configuration counts as the previous one: the one with the most MASTER roles and external
 * VIPs. In a tie, the oldest generation wins, because a newer one comes from an apply that did not finish.
 */
function chooseReference(running: readonly RunningDirector[], configHash: string): RunningDirector | undefined {
  const outdated = running.filter(({ state }) => state.config.hash !== configHash);
  const [reference] = (outdated.length > 0 ? outdated : running).toSorted(
    (a, b) =>
      countServingRoles(b.state) - countServingRoles(a.state) || a.state.config.generation - b.state.config.generation,
  );
  const isOnlyCatchingUp =
    reference !== undefined &&
    countServingRoles(reference.state) === 0 &&
    running.some((other) => countServingRoles(other.state) > 0 && other.state.config.hash === configHash);
  return isOnlyCatchingUp ? undefined : reference;
}

async function readConfig(
  { connections, signal }: ClusterAccess,
  director: string,
  { digest }: ClusterContext,
): Promise<Config | null> {
  const connection = connections.get(director);
  return connection ? getIntactConfig(await readConfigFile(connection, signal ? { signal } : {}), digest) : null;
}

function keepRunningServices(config: Config, { ipvs }: AgentState): Config {
  const running = new Set(ipvs.services.map(({ name }) => name));
  return { ...config, services: config.services.filter(({ name }) => running.has(name)) };
}

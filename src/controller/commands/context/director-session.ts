/**
 * Connects to all directors for commands such as `lvsctl drain`, and records which directors are unavailable. These
 * commands do not acquire the cluster lock, so that they work in an emergency.
 */

import type { Config } from '../../../model/config/config.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { findReadState, listReadStates } from '../../../model/status/director-view.ts';
import { EMPTY_PATTERN_MESSAGE, isEmptyPattern } from '../../inventory/host-pattern.ts';
import type { WithAccess } from '../../jobs/maintain/maintenance-verifier.ts';
import { type ClusterOptions, type LoadedCluster, openCluster } from '../../load/load-cluster.ts';
import { EXIT, toExitCode } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import { toUrgent } from '../../reach/connect-deadline.ts';
import type { DirectorAgent } from '../../reach/director-agent.ts';
import type { DirectorFailure } from '../../reach/director-broadcast.ts';
import { withDirectorPool } from '../../reach/director-pool.ts';
import {
  collectObjections,
  type DrainTarget,
  resolveDrainTargets,
  UnknownNamesError,
} from '../../steps/drain/drain-plan.ts';
import { createRealserverOpener, type OpenRealserver } from '../../steps/drain/realserver-sockets.ts';
import { findFormerRealservers } from '../../steps/drain/removed-realservers.ts';
import { findMisnamedDrains } from '../../steps/drain/unapplied-topology.ts';
import { createClusterAccess } from './cluster-access.ts';

export interface DirectorAgents {
  readonly config: Config;
  readonly states: readonly AgentState[];
  readonly agents: ReadonlyMap<string, DirectorAgent>;
  readonly absent: readonly DirectorFailure[];
  readonly withAccess: WithAccess;
  readonly openRealserver: OpenRealserver;
}

export interface DirectorSession extends DirectorAgents {
  readonly subjects: readonly DrainTarget[];
}

interface DirectorAction {
  /** Completes the sentence "cannot …". */
  readonly verb: string;
  /** The arguments with which `lvs-agent ctl` does the same on a director, or null if it cannot. */
  readonly ctl: string | null;
}

interface DrainSelection {
  readonly verb: 'drain' | 'undrain' | 'change the weight';
  readonly names: readonly string[];
  readonly services: readonly string[] | null;
}

/**
 * Like {@link withDirectorAgents}, for a command that changes realservers.
 * @throws Failure if a name is unknown or no director responds
 */
export async function withDirectors<Result>(
  options: ClusterOptions,
  names: DrainSelection,
  work: (session: DirectorSession) => Promise<Result>,
  signal?: AbortSignal,
): Promise<Result> {
  if (names.names.some(isEmptyPattern))
    throw new Failure(EXIT.badInput, `cannot ${names.verb}: ${EMPTY_PATTERN_MESSAGE}`);
  const cluster = await openCluster(options, { needsSecrets: false });
  const { config } = cluster;
  // `lvsctl undrain` may name a realserver that was removed from the topology. Such names are checked later, against
  // the realservers that the directors report as drained.
  const unknownNames = names.verb === 'undrain' ? names.names.filter((name) => isUnknownRealserver(config, name)) : [];
  const rest = { ...names, names: names.names.filter((name) => !unknownNames.includes(name)) };
  const present = rest.names.length === 0 && unknownNames.length > 0 ? [] : requireDrainTargets(config, rest);
  const ctl = names.verb === 'change the weight' ? null : `${names.verb} REALSERVER`;
  const workOnTargets = (directors: DirectorAgents): Promise<Result> => {
    const former = findFormerRealservers(directors.states, { ...names, names: unknownNames });
    if (former.length < unknownNames.length) requireDrainTargets(config, names);
    const subjects = [...present, ...former];
    if (names.verb === 'undrain') requireRunningNames(config, directors.states, subjects);
    return work({ ...directors, subjects });
  };
  return await withDirectorAgents(cluster, { verb: names.verb, ctl }, workOnTargets, signal);
}

/**
 * Connects to the directors, runs `work`, and closes the connections.
 * @param signal - aborts pending agent requests
 * @throws Failure if no director responds
 */
export async function withDirectorAgents<Result>(
  { config, targets, connect }: LoadedCluster,
  action: DirectorAction,
  work: (directors: DirectorAgents) => Promise<Result>,
  signal?: AbortSignal,
): Promise<Result> {
  return withDirectorPool(toUrgent({ targets, connect }), async (pool) => {
    const views = await pool.poll();
    const absent = pool.listFailures(views).map((failure) => ({ ...failure, knows: false }));
    const states = listReadStates(views);
    if (states.length === 0) throw createNoDirectorFailure(absent, action);
    const isAnswering = ([name]: readonly [string, unknown]): boolean => findReadState(views, name) !== null;
    const connections = new Map([...pool.connections].filter(isAnswering));
    return work({
      config,
      states,
      agents: new Map([...pool.agents(signal)].filter(isAnswering)),
      absent,
      withAccess: createClusterAccess({ config, targets, connect }, async () => connections, signal),
      openRealserver: createRealserverOpener(targets, connect, signal),
    });
  });
}

function requireRunningNames(config: Config, states: readonly AgentState[], targets: readonly DrainTarget[]): void {
  const misnamed = collectObjections(states, (state) => findMisnamedDrains(config, state, targets));
  if (misnamed.length === 0) return;
  throw new Failure(EXIT.policy, `cannot undrain: ${misnamed.join('; ')}`, [
    'or run on a director, with the name in the running configuration: lvs-agent ctl undrain REALSERVER',
  ]);
}

function isUnknownRealserver(config: Config, name: string): boolean {
  return (
    !/[*?]/.test(name) &&
    !config.realservers.some((realserver) => realserver.name === name || realserver.groups.includes(name))
  );
}

/**
 * Resolves the names from the command line to the realservers to drain or undrain.
 * @throws Failure (bad input) if a realserver, group or service name is unknown
 */
export function requireDrainTargets(config: Config, names: Omit<DrainSelection, 'verb'>): DrainTarget[] {
  try {
    return resolveDrainTargets(config, names);
  } catch (error) {
    if (!(error instanceof UnknownNamesError)) throw error;
    throw new Failure(EXIT.badInput, error.message, error.hints, { cause: error });
  }
}

function createNoDirectorFailure(absent: readonly DirectorFailure[], { verb, ctl }: DirectorAction): Failure {
  const code = toExitCode(absent.map(({ kind }) => kind));
  return new Failure(
    code,
    `cannot ${verb}: no director is available: ${absent.map(({ message }) => message).join('; ')}`,
    [
      ...new Set(absent.flatMap(({ hints }) => hints)),
      ...(ctl === null ? [] : [`or log in to a director and run: lvs-agent ctl ${ctl}`]),
    ],
  );
}

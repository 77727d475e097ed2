/** Decides from the directors' reported state whether a host is healthy, for the `wait_healthy` module. Does no I/O. */
import type { Config } from '../../model/config/config.ts';
import type { AgentState } from '../../model/status/agent-state.ts';
import type { DirectorView } from '../../model/status/status-tables.ts';
import { findHealthProblem as findFailingCheck } from '../cluster/maintenance/realserver-health.ts';

/**
 * Returns a short description of why the host is unhealthy, or null if it is healthy.
 * @param fromMs - the time when each director was first polled, on that director's clock. Health check results from
 * before that time are ignored.
 */
export function findHostHealthProblem(
  config: Config,
  views: readonly DirectorView[],
  host: string,
  fromMs: ReadonlyMap<string, number>,
): string | null {
  const unreachable = views.find(({ state, foreign }) => state === null && foreign === undefined);
  if (unreachable !== undefined) return `cannot query ${unreachable.director}: ${unreachable.silence}`;
  const states = views.flatMap(({ state }) => state ?? []);
  const directorProblem = config.directors.some(({ name }) => name === host)
    ? findDirectorProblem(config, states, host)
    : null;
  return directorProblem ?? findRealserverProblem(config, states, host, fromMs);
}

/**
 * Returns why a realserver is unhealthy, or null if it is healthy. A realserver is healthy if all its health checks
 * pass on every director.
 */
function findRealserverProblem(
  config: Config,
  states: readonly AgentState[],
  realserver: string,
  fromMs: ReadonlyMap<string, number>,
): string | null {
  const serving = config.services.filter(({ realservers }) => realservers.some(({ name }) => name === realserver));
  const target = { realserver, services: serving.map(({ name }) => name), isWhole: true };
  return findFirstProblem(states, (state) =>
    findFailingCheck(config, state, target, fromMs.get(state.director) ?? state.at),
  );
}

/**
 * Returns why a director is unhealthy, or null if it is healthy. A healthy director is able to become MASTER of each of
 * its VRRP instances. In addition, each of these instances must have exactly one MASTER.
 */
function findDirectorProblem({ instances }: Config, states: readonly AgentState[], host: string): string | null {
  const state = states.find(({ director }) => director === host);
  if (state === undefined) return 'lvs-agent is not responding';
  const ownInstances = instances.filter(({ speakers }) => speakers.some(({ director }) => director === host));
  return (
    findAgentProblem(state, states) ??
    findFirstProblem(ownInstances, ({ name }) => findInstanceProblem(state, states, name))
  );
}

function findAgentProblem({ vrrp, ipvs, config }: AgentState, states: readonly AgentState[]): string | null {
  if (!vrrp.alive) return 'the VRRP process is not responding';
  if (!ipvs.inSync) return `the IPVS table does not match the configuration${ipvs.error ? `: ${ipvs.error}` : ''}`;
  const newest = Math.max(...states.map((state) => state.config.generation));
  return config.generation < newest
    ? `its configuration is outdated (generation ${config.generation}, another director has ${newest})`
    : null;
}

function findInstanceProblem({ vrrp }: AgentState, states: readonly AgentState[], name: string): string | null {
  const instance = vrrp.instances.find((candidate) => candidate.name === name);
  if (instance === undefined) return `VRRP instance ${name} is not configured in its agent`;
  if (instance.state !== 'MASTER' && instance.state !== 'BACKUP')
    return `VRRP instance ${name} is in state ${instance.state}: ${instance.cause}`;
  if (instance.waitingFor !== null) return `VRRP instance ${name} is waiting for ${instance.waitingFor}`;
  const all = states.flatMap((state) => state.vrrp.instances);
  const masters = all.filter((candidate) => candidate.name === name && candidate.state === 'MASTER').length;
  return masters === 1 ? null : `VRRP instance ${name} has ${masters === 0 ? 'no MASTER' : 'more than one MASTER'}`;
}

function findFirstProblem<Item>(all: readonly Item[], findProblem: (item: Item) => string | null): string | null {
  for (const item of all) {
    const found = findProblem(item);
    if (found !== null) return found;
  }
  return null;
}

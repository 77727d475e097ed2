/** Whether a host of the cluster is as it should be, by what the directors say: null, or why not in one clause. Pure. */
import type { Config } from '../../model/config/config.ts';
import type { AgentState } from '../../model/status/agent-state.ts';
import type { DirectorView } from '../../model/status/status-tables.ts';
import { findHealthProblem as whyUnhealthy } from '../cluster/maintenance/realserver-health.ts';

/** @param fromMs - when each director was asked first, by its own clock: what its checks found before does not count */
export function findHealthProblem(
  config: Config,
  views: readonly DirectorView[],
  host: string,
  fromMs: ReadonlyMap<string, number>,
): string | null {
  const unreachable = views.find(({ state, foreign }) => state === null && foreign === undefined);
  if (unreachable !== undefined) return `${unreachable.director} cannot be asked: ${unreachable.silence}`;
  const states = views.flatMap(({ state }) => state ?? []);
  const directorProblem = config.directors.some(({ name }) => name === host)
    ? findDirectorProblem(config, states, host)
    : null;
  return directorProblem ?? findRealserverProblem(config, states, host, fromMs);
}

/** Every check at every director has passed. */
function findRealserverProblem(
  config: Config,
  states: readonly AgentState[],
  realserver: string,
  fromMs: ReadonlyMap<string, number>,
): string | null {
  const serving = config.services.filter(({ realservers }) => realservers.some(({ name }) => name === realserver));
  const target = { realserver, services: serving.map(({ name }) => name), isWhole: true };
  return findFirstProblem(states, (state) =>
    whyUnhealthy(config, state, target, fromMs.get(state.director) ?? state.at),
  );
}

/** Its agent could take every role that it takes part in, and nobody is missing where it serves. */
function findDirectorProblem({ instances }: Config, states: readonly AgentState[], host: string): string | null {
  const state = states.find(({ director }) => director === host);
  if (state === undefined) return 'its agent does not answer';
  const ownInstances = instances.filter(({ speakers }) => speakers.some(({ director }) => director === host));
  return (
    findAgentProblem(state, states) ??
    findFirstProblem(ownInstances, ({ name }) => findInstanceProblem(state, states, name))
  );
}

function findAgentProblem({ vrrp, ipvs, config }: AgentState, states: readonly AgentState[]): string | null {
  if (!vrrp.alive) return 'its VRRP process does not answer';
  if (!ipvs.inSync) return `its IPVS table is not as it should be${ipvs.error ? `: ${ipvs.error}` : ''}`;
  const newest = Math.max(...states.map((state) => state.config.generation));
  return config.generation < newest ? `it has configuration ${config.generation}, others have ${newest}` : null;
}

function findInstanceProblem({ vrrp }: AgentState, states: readonly AgentState[], name: string): string | null {
  const instance = vrrp.instances.find((candidate) => candidate.name === name);
  if (instance === undefined) return `its agent does not know ${name}`;
  if (instance.state !== 'MASTER' && instance.state !== 'BACKUP')
    return `${name} is ${instance.state}: ${instance.cause}`;
  if (instance.waitingFor !== null) return `${name} waits for ${instance.waitingFor}`;
  const all = states.flatMap((state) => state.vrrp.instances);
  const masters = all.filter((candidate) => candidate.name === name && candidate.state === 'MASTER').length;
  return masters === 1 ? null : `${name} has ${masters === 0 ? 'no MASTER' : 'more than one MASTER'}`;
}

function findFirstProblem<Item>(
  all: readonly Item[],
  findProblem: (nonNullable: Item) => string | null,
): string | null {
  for (const nonNullable of all) {
    const found = findProblem(nonNullable);
    if (found !== null) return found;
  }
  return null;
}

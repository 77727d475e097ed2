/** Whether a host of the cluster is as it should be, by what the directors say: null, or why not in one clause. Pure. */
import type { Config } from '../../model/config/config.ts';
import type { AgentState } from '../../model/status/agent-state.ts';
import type { DirectorView } from '../../model/status/status-tables.ts';
import { whyUnhealthy } from '../cluster/maintenance/realserver-health.ts';

/** @param fromMs - when each director was asked first, by its own clock: what its checks found before does not count */
export function whyUnwell(
  config: Config,
  views: readonly DirectorView[],
  host: string,
  fromMs: ReadonlyMap<string, number>,
): string | null {
  const silent = views.find(({ state, foreign }) => state === null && foreign === undefined);
  if (silent !== undefined) return `${silent.director} cannot be asked: ${silent.silence}`;
  const states = views.flatMap(({ state }) => state ?? []);
  const own = config.directors.some(({ name }) => name === host) ? whyDirector(config, states, host) : null;
  return own ?? whyRealserver(config, states, host, fromMs);
}

/** Every check at every director has passed. */
function whyRealserver(
  config: Config,
  states: readonly AgentState[],
  realserver: string,
  fromMs: ReadonlyMap<string, number>,
): string | null {
  const serving = config.services.filter(({ realservers }) => realservers.some(({ name }) => name === realserver));
  const subject = { realserver, services: serving.map(({ name }) => name), isWhole: true };
  return firstOf(states, (state) => whyUnhealthy(config, state, subject, fromMs.get(state.director) ?? state.at));
}

/** Its agent could take every role that it takes part in, and nobody is missing where it serves. */
function whyDirector({ instances }: Config, states: readonly AgentState[], host: string): string | null {
  const state = states.find(({ director }) => director === host);
  if (state === undefined) return 'its agent does not answer';
  const taking = instances.filter(({ speakers }) => speakers.some(({ director }) => director === host));
  return whyAgent(state, states) ?? firstOf(taking, ({ name }) => whyRole(state, states, name));
}

function whyAgent({ vrrp, ipvs, config }: AgentState, states: readonly AgentState[]): string | null {
  if (!vrrp.alive) return 'its VRRP process does not answer';
  if (!ipvs.inSync) return `its IPVS table is not as it should be${ipvs.error ? `: ${ipvs.error}` : ''}`;
  const newest = Math.max(...states.map((state) => state.config.generation));
  return config.generation < newest ? `it has configuration ${config.generation}, others have ${newest}` : null;
}

function whyRole({ vrrp }: AgentState, states: readonly AgentState[], name: string): string | null {
  const own = vrrp.instances.find((one) => one.name === name);
  if (own === undefined) return `its agent does not know ${name}`;
  if (own.state !== 'MASTER' && own.state !== 'BACKUP') return `${name} is ${own.state}: ${own.cause}`;
  if (own.waitingFor !== null) return `${name} waits for ${own.waitingFor}`;
  const all = states.flatMap((state) => state.vrrp.instances);
  const masters = all.filter((one) => one.name === name && one.state === 'MASTER').length;
  return masters === 1 ? null : `${name} has ${masters === 0 ? 'no MASTER' : 'more than one MASTER'}`;
}

function firstOf<One>(all: readonly One[], why: (one: One) => string | null): string | null {
  for (const one of all) {
    const found = why(one);
    if (found !== null) return found;
  }
  return null;
}

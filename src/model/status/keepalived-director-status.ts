/**
 * Determines the VRRP state of a director that runs keepalived instead of an agent. The state is inferred from the
 * advertisements that the agents on other directors receive.
 */
import type { AgentState, InstanceState } from './agent-state.ts';

/** A director that runs another VRRP daemon instead of an agent. */
export interface UnmanagedDirector {
  readonly program: 'keepalived';
  /** The director's own addresses, which are the sources of its advertisements. */
  readonly addresses: readonly string[];
}

/**
 * Finds an agent that currently receives the advertisements of this keepalived director. Returns the instance state
 * that the agent reports, or undefined if there is no such agent.
 */
function findAdvertReceiver(
  name: string,
  { addresses }: UnmanagedDirector,
  states: readonly (AgentState | null)[],
): (InstanceState & { readonly lastAdvert: NonNullable<InstanceState['lastAdvert']> }) | undefined {
  for (const state of states) {
    const instance = state?.vrrp.instances.find((candidate) => candidate.name === name);
    const { lastAdvert } = instance ?? {};
    if (state == null || instance === undefined || lastAdvert == null) continue;
    // An advertisement counts as recent for the master-down interval, plus one second for clock differences.
    const isFresh = state.at - lastAdvert.at <= 4 * instance.advertIntervalMs + 1_000;
    if (isFresh && lastAdvert.priority > 0 && addresses.includes(lastAdvert.source)) return { ...instance, lastAdvert };
  }
  return undefined;
}

export function buildUnmanagedRow(
  name: string,
  director: string,
  foreign: UnmanagedDirector,
  states: readonly (AgentState | null)[],
): string[] {
  const cause = `${foreign.program} (not managed yet)`;
  const receiver = findAdvertReceiver(name, foreign, states);
  if (receiver === undefined) return [name, '', director, 'no adverts', '', '', '', cause];
  const { lastAdvert, vips, vrid } = receiver;
  return [name, String(vrid), director, 'MASTER', String(lastAdvert.priority), '', vips.join(' '), cause];
}

/**
 * Finds realservers that were removed from the topology but are still drained, so that `lvsctl undrain` accepts their
 * names. Does no I/O.
 */
import type { AgentState } from '../../../model/status/agent-state.ts';
import type { DrainRequest, DrainTarget } from './drain-plan.ts';

/**
 * Returns the realservers in the request that are still drained, or have a manually set weight, on at least one
 * director.
 */
export function findFormerRealservers(states: readonly AgentState[], { names, services }: DrainRequest): DrainTarget[] {
  const drained = new Set(states.flatMap(({ overrides }) => overrides.map(({ realserver }) => realserver)));
  const found = names.filter((name) => drained.has(name));
  return found.map((realserver) => ({ realserver, services: services ?? [], isWhole: services === null }));
}

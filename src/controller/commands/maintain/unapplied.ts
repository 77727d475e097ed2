/** Finds the differences between the topology and the directors that would make maintenance unsafe. Does no I/O. */
import type { Config } from '../../../model/config/config.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { getConfirmedConfig } from '../../../model/status/trial.ts';
import { listDrainTargets, type MaintainedHost } from '../../jobs/maintain/batches.ts';
import { collectObjections } from '../../steps/drain/drain-plan.ts';
import { findMissingChecks, findMovedPeers, findOtherNames } from '../../steps/drain/unapplied-topology.ts';

/** A local command may itself apply the topology. */
export function findUnapplied(
  config: Config,
  states: readonly AgentState[],
  hosts: readonly MaintainedHost[],
  isLocal: boolean,
): string[] {
  const targets = listDrainTargets(hosts);
  const misnamed = collectObjections(states, (state) => findOtherNames(config, state, targets));
  if (isLocal) return misnamed;
  const newest = Math.max(...states.map((state) => getConfirmedConfig(state).generation));
  const selected = states.filter(({ director }) => hosts.some(({ name }) => name === director));
  const outdated = selected
    .filter((state) => state.config.generation < newest)
    .map(({ director }) => `the configuration of ${director} is outdated; run lvsctl apply first`);
  const moved = new Set(selected.flatMap((state) => findMovedPeers(config, state)));
  const unchecked = collectObjections(states, (state) => findMissingChecks(config, state, targets));
  return [...misnamed, ...outdated, ...moved, ...unchecked];
}

/** Notices that a drain, which was safe when it began, now keeps clients from being served. Does no I/O. */
import type { Config } from '../../../model/config/config.ts';
import { selectDirectorConfig } from '../../../model/config/per-director.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { findActiveDrain } from '../../../model/status/drain.ts';
import { listServiceChecks } from '../../judge/verify/service-lookup.ts';
import { type DrainTarget, findQuorumGaps } from '../../steps/drain/drain-plan.ts';
import { findUnlistedQuorumLosses } from '../../steps/drain/unapplied-topology.ts';
import { findRoleObjections } from './role-holders.ts';

/**
 * Returns a function that tells why the drain must end: a role has moved to a target, or the other realservers have
 * failed. A target that was drained before counts only for its role, because the end of this drain would not return it.
 * @param before - the states before the drain
 */
export function createHarmFinder(
  config: Config,
  before: readonly AgentState[],
  targets: readonly DrainTarget[],
): (states: readonly AgentState[]) => string | null {
  const couldServe = (state: AgentState, realserver: string, service: string): boolean =>
    before.every((own) => findActiveDrain(own, realserver, service) === undefined) &&
    listServiceChecks(state, service).every((check) => check.realserver !== realserver || check.verdict === 'up');
  const names = targets.map(({ realserver }) => realserver).join(', ');
  // A service that had lost its quorum before is no reason to refuse the work that may repair it.
  const hadQuorum = findQuorumGaps(config, before, targets, couldServe).length === 0;
  return (states) => {
    const [gap] = hadQuorum ? findQuorumGaps(config, states, targets, couldServe) : [];
    const quorum = gap && `cannot keep ${names} drained, because other realservers no longer serve: ${gap}`;
    const [unlisted] = states.flatMap((state) =>
      findUnlistedQuorumLosses(selectDirectorConfig(config, state.director), state, targets),
    );
    const outdated = unlisted && `cannot drain ${names}: ${unlisted}`;
    return findRoleObjections(states, targets)[0] ?? outdated ?? quorum ?? null;
  };
}

/** The safety check that stops a run from replacing a newer agent (see `--allow-downgrade`). */
import type { ClusterSnapshot } from '../../judge/plan/cluster-snapshot.ts';
import { describeNewerAgents } from '../../judge/plan/newer-agents.ts';
import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import { getVersion } from '../version.ts';

/**
 * @param override - how the operator allows the downgrade, such as `add --allow-downgrade`
 * @throws Failure (policy) if an agent is newer than lvsctl, or reports a state that lvsctl cannot read
 */
export function requireNoNewerAgent({ hostSnapshots }: Pick<ClusterSnapshot, 'hostSnapshots'>, override: string): void {
  const reasons = describeNewerAgents(hostSnapshots, getVersion());
  if (reasons.length === 0) return;
  throw new Failure(EXIT.policy, `nothing was changed: ${reasons.join('; ')}`, [
    'use an lvsctl that is at least as new as the agents',
    `to replace these agents anyway, ${override}`,
  ]);
}

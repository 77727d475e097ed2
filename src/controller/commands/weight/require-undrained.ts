/** Refuses a new weight for a drained realserver, because it would end the drain or have no effect. */
import type { AgentState } from '../../../model/status/agent-state.ts';
import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import type { DrainTarget } from '../../steps/drain/drain-plan.ts';
import { findDrain } from '../../steps/drain/weight-plan.ts';

export function requireUndrained(states: readonly AgentState[], targets: readonly DrainTarget[]): void {
  const drains = targets.flatMap((target) => findDrain(states, target) ?? []);
  if (drains.length === 0) return;
  const causes = drains.map(
    ({ realserver, service, owner, reason }) =>
      `${realserver} is drained${service === null ? '' : ` in ${service}`} by ${owner}${reason === null ? '' : ` (${reason})`}`,
  );
  const hints = drains.map(
    ({ realserver, service }) =>
      `to end the drain, run lvsctl undrain ${realserver}${service === null ? '' : ` --service ${service}`}`,
  );
  throw new Failure(EXIT.policy, `no weight was changed: ${causes.join('; ')}`, hints);
}

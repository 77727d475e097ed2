/** Finds the checks of one service without a search, because a large cluster can have a finding for every service. */
import { memoize } from '../../../model/memoize.ts';
import type { AgentState, CheckState } from '../../../model/status/agent-state.ts';

const indexChecks = memoize((checks: readonly CheckState[]) => Map.groupBy(checks, ({ service }) => service));

export function listServiceChecks({ checks }: AgentState, service: string): readonly CheckState[] {
  return indexChecks(checks).get(service) ?? [];
}

/** Finds the parts of one service without a search, because a large cluster can have a finding for every service. */
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import { memoize } from '../../../model/memoize.ts';
import type { AgentState, CheckState } from '../../../model/status/agent-state.ts';

export const indexServices = memoize(
  (services: readonly ServiceConfig[]): ReadonlyMap<string, ServiceConfig> =>
    new Map(services.map((service) => [service.name, service])),
);

const indexChecks = memoize((checks: readonly CheckState[]) => Map.groupBy(checks, ({ service }) => service));

export function listServiceChecks({ checks }: AgentState, service: string): readonly CheckState[] {
  return indexChecks(checks).get(service) ?? [];
}

/** The table that an agent settles on while no realserver is drained. The exports are derived from it. */

import type { ServiceConfig } from '../config/virtual-service.ts';
import { getDestinationLabel } from '../destination-label.ts';
import { buildDesiredTable, DEFAULT_POLICY, type DesiredService } from './desired-table.ts';
import { getShares, isIdle } from './shares.ts';
import type { RealserverHealth } from './table-inputs.ts';

const FOR_LONG = Number.POSITIVE_INFINITY;

/** The weights are not multiplied for a slow start. A role check counts as passing on every realserver. */
export function buildHealthyTable(service: ServiceConfig): DesiredService[] {
  return buildSettledTable(service, { verdict: 'up', forMs: FOR_LONG });
}

/** Whether the agent deletes a failed realserver from the service, and does not only set weight 0. */
export function removesFailed(service: ServiceConfig): boolean {
  const failed = buildSettledTable(service, { verdict: 'down', forMs: FOR_LONG, hasFailed: true });
  return failed.some(({ removed }) => removed.length > 0);
}

function buildSettledTable(service: ServiceConfig, health: RealserverHealth): DesiredService[] {
  const shares = getShares(service, [], 0);
  const able = service.realservers.filter((own) => own.weight > 0 && !isIdle(own, shares));
  const normal = able.filter(({ standby }) => !standby);
  const weigh = (members: typeof able): number => members.reduce((sum, { weight }) => sum + weight, 0);
  const { weight: quorum, hysteresis } = service.quorum;
  const needed = weigh(normal) >= quorum ? normal : [...normal, ...able.filter(({ standby }) => standby)];
  const serving = new Set(
    needed.slice(0, service.oneWriter ? 1 : undefined).map((own) => getDestinationLabel(service, own)),
  );
  const policy = {
    ...DEFAULT_POLICY,
    isWaiting: (label: string) => !serving.has(label),
    isSorryActive: health.verdict === 'up' && service.sorry !== null && weigh(able) < Math.max(1, quorum - hysteresis),
  };
  const inputs = { getHealth: () => health, policy: () => policy, overrides: [], wallMs: 0 };
  return buildDesiredTable({ services: [{ ...service, slowStartMs: 0 }] }, inputs);
}

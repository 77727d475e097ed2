/**
 * Builds the section of `GET /v1/state` that shows quorum, standbys, fail-open, sorry server, suspects and slow start
 * for each service. Does no I/O.
 */

import { getWeightScale } from '../../model/config/scheduler-traits.ts';
import type { ServiceConfig } from '../../model/config/virtual-service.ts';
import { getDestinationLabel } from '../../model/destination-label.ts';
import type { PolicyState } from '../../model/status/agent-state.ts';
import type { WriterReport } from '../../model/status/roles-and-standbys.ts';
import type { HealthStatus } from './health/check-state.ts';
import type { ServiceHealth } from './health/service-health.ts';

interface PolicyRecord {
  readonly service: ServiceConfig;
  readonly health: ServiceHealth;
  readonly suspicions: number;
  readonly writer?: WriterReport | undefined;
}

/**
 * @param sorry - health status of the sorry server
 * @param toEpochMs - converts monotonic ms to epoch ms
 */
export function buildPolicyState(
  { service, health, suspicions, writer }: PolicyRecord,
  sorry: HealthStatus,
  nowMs: number,
  toEpochMs: (monotonicMs: number) => number,
): PolicyState {
  const { quorum, quorumSinceMs, healthyWeight, failOpen } = health;
  const { weight: needed, hysteresis } = service.quorum;
  const { open } = failOpen;
  return {
    name: service.name,
    quorum: { state: quorum, since: toEpochMs(quorumSinceMs), ...healthyWeight, needed, hysteresis },
    ...(service.failBack && { standbys: describeStandbys(service, health, toEpochMs) }),
    ...(writer && { writer }),
    sorry: service.sorry === null ? null : getSorryState(health, sorry),
    failOpen: open === null ? null : { since: toEpochMs(open.sinceMs), realservers: [...open.held] },
    ...(suspicions > 0 && { suspects: { realservers: [...health.suspects], count: suspicions } }),
    rising: listSlowStarts(service, health, nowMs, toEpochMs),
  };
}

function describeStandbys(
  service: ServiceConfig,
  { standbys, waiting }: ServiceHealth,
  toEpochMs: (monotonicMs: number) => number,
): PolicyState['standbys'] {
  return {
    realservers: service.realservers.flatMap((own) => (own.standby ? getDestinationLabel(service, own) : [])),
    since: standbys && toEpochMs(standbys.sinceMs),
    failBackAt: standbys?.failBackMs == null ? null : toEpochMs(standbys.failBackMs),
    waiting: [...waiting],
  };
}

function getSorryState({ isSorryActive }: ServiceHealth, verdict: HealthStatus): PolicyState['sorry'] {
  if (isSorryActive) return 'serves';
  return verdict === 'down' ? 'down' : 'ready';
}

function listSlowStarts(
  service: ServiceConfig,
  { servingSince }: ServiceHealth,
  nowMs: number,
  toEpochMs: (monotonicMs: number) => number,
): PolicyState['rising'] {
  const { realservers, slowStartMs } = service;
  if (slowStartMs === 0) return [];
  const scale = getWeightScale(service);
  return realservers.flatMap((destination) => {
    const { weight } = destination;
    const realserver = getDestinationLabel({ realservers }, destination);
    const untilMs = (servingSince.get(realserver) ?? Number.NEGATIVE_INFINITY) + slowStartMs;
    return weight * scale > 1 && untilMs > nowMs ? [{ realserver, weight, until: toEpochMs(untilMs) }] : [];
  });
}

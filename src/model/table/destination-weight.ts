/** Decides the weight of one destination, and what happens to its connections. Does no I/O. */

import { hasRoleCheck } from '../config/roles-and-standbys.ts';
import type { DestinationConfig, ServiceConfig } from '../config/virtual-service.ts';
import { getDestinationLabel } from '../destination-label.ts';
import { getShares, isIdle, type Shares } from './shares.ts';
import { computeRampedWeight } from './slow-start.ts';
import { quiescesRealservers } from './sorry-server.ts';
import type { RealserverHealth, ServicePolicy, TableInputs } from './table-inputs.ts';
import { findOverride } from './weight-override.ts';

export interface DestinationWeight {
  readonly weight: number;
  /** The weight after a slow start. Absent without `slow_start`, and for a weight that an operator has set. */
  readonly fullWeight?: number;
  /**
   * - `removed`: it is deleted at once.
   * - `leaving`: it is deleted when its connections have ended.
   * - `reset`: its connections are ended.
   * - `suspect`: it has weight 0 only for a moment.
   */
  readonly fate?: 'removed' | 'leaving' | 'reset' | 'suspect';
}

export interface Traits {
  /** Whether clients keep using a realserver with weight 0. */
  readonly isSticky: boolean;
  /** The factor between the operator's weight and the kernel's. With shares, it can be a fraction. */
  readonly scale: number;
  readonly shares: Shares;
}

const UNUSED = { weight: 0 };

export function decideWeight(
  service: ServiceConfig,
  destination: DestinationConfig,
  { getHealth, overrides, wallMs, defersReset }: TableInputs,
  policy: ServicePolicy,
  { isSticky, scale, shares }: Traits,
): DestinationWeight {
  const name = getDestinationLabel(service, destination);
  if (policy.isSuperseded(name)) return { weight: 0, fate: 'reset' };
  const health = getHealth(service.name, name);
  const override = findSetWeight(service, destination, { overrides, wallMs }, shares);
  const isDrained = override === 0;
  const isAlive = isUp(service, health) || policy.isFailOpen(name);
  const failAction = (): 'reset' | 'removed' | undefined =>
    service.onFail.action === 'reset'
      ? chooseReset(service, destination, health, policy)
      : chooseRemoval(service, health, isSticky, isDrained);
  const hasFailed = !isAlive && health.verdict === 'down' && !health.mayBeHealthy;
  const fate = (hasFailed ? failAction() : undefined) ?? chooseFailBackAction(service, destination, policy, isDrained);
  if (fate !== undefined)
    return mayWait(service, fate) && defersReset?.(service, destination) ? UNUSED : { weight: 0, fate };
  if (policy.isSorryActive) return yieldToSorryServer(service, isDrained);
  if (!isAlive || policy.isWaiting(name)) return UNUSED;
  if (policy.isSuspect(name)) return { weight: 0, fate: 'suspect' };
  if (override !== undefined) return { weight: Math.round(override * scale) };
  return ramp(Math.round((health.weight ?? destination.weight) * scale), policy.servedMs(name), service);
}

/** Returns the weight that replaces the configured one: that of an override, or 0 in a group with 0%. */
export function findSetWeight(
  service: ServiceConfig,
  destination: DestinationConfig,
  { overrides, wallMs }: Pick<TableInputs, 'overrides' | 'wallMs'>,
  shares = getShares(service, overrides, wallMs),
): number | undefined {
  return isIdle(destination, shares) ? 0 : findOverride(overrides, destination.name, service.name, wallMs)?.weight;
}

function isUp({ start }: ServiceConfig, { verdict, lacksRole }: RealserverHealth): boolean {
  return verdict === 'up' || (verdict === 'unknown' && start === 'up' && !lacksRole);
}

/** A removal that `on_fail` has not asked for is that of UDP flows, which weight 0 does not move. */
function mayWait({ onFail }: ServiceConfig, fate: 'removed' | 'reset'): boolean {
  return fate === 'reset' || onFail.action === 'remove';
}

function yieldToSorryServer(service: ServiceConfig, isDrained: boolean): DestinationWeight {
  return quiescesRealservers(service) || isDrained ? UNUSED : { weight: 0, fate: 'leaving' };
}

function ramp(fullWeight: number, servedMs: number, { slowStartMs }: ServiceConfig): DestinationWeight {
  if (slowStartMs === 0) return { weight: fullWeight };
  return { weight: computeRampedWeight(fullWeight, servedMs, slowStartMs), fullWeight };
}

function chooseReset(
  service: ServiceConfig,
  destination: DestinationConfig,
  { forMs, hasFailed, isAway, isSilent, lacksRole }: RealserverHealth,
  { isReplaced, hasJoinedWithin }: ServicePolicy,
): 'reset' | undefined {
  // The sessions of a former primary must end even during its own drain, or there would be two writers.
  if (!hasFailed || (isAway && !lacksRole)) return undefined;
  // A primary that only does not answer may still work, and its clients have nowhere else to go.
  const isPrimary = service.oneWriter || hasRoleCheck(destination);
  if (isPrimary && isSilent && !isReplaced(getDestinationLabel(service, destination))) return undefined;
  return forMs >= service.onFail.afterMs || (lacksRole && hasJoinedWithin(forMs)) ? 'reset' : undefined;
}

function chooseRemoval(
  { onFail: { action, afterMs } }: ServiceConfig,
  { forMs }: RealserverHealth,
  isSticky: boolean,
  isDrained: boolean,
): 'removed' | undefined {
  // Keep a drained realserver in the table even if it fails, because its connections continue and the drain's progress
  // is read from the table. Remove it only if weight 0 would not move its clients to another realserver (`isSticky`).
  const isDue = action === 'remove' ? forMs >= afterMs : isSticky;
  return isDue && (!isDrained || isSticky) ? 'removed' : undefined;
}

/** A drain lets the connections end by themselves, also those of a standby. */
function chooseFailBackAction(
  { failBack }: ServiceConfig,
  { standby }: DestinationConfig,
  { hasFailedBack }: ServicePolicy,
  isDrained: boolean,
): 'reset' | undefined {
  return standby && !isDrained && hasFailedBack && failBack?.connections === 'reset' ? 'reset' : undefined;
}

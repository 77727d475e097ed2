/**
 * The shares of a service's groups: which ones are in effect, and the kernel weights that give each group its share.
 * A shift by an operator is stored and synced as one override per group, with the percentage as its weight.
 */

import type { DestinationConfig, ServiceConfig } from '../config/virtual-service.ts';
import { findOverride, type Override, type OverrideTarget } from './weight-override.ts';

/** No realserver has a colon in its name, so an older agent passes such an override on and does not act on it. */
const SHIFT_PREFIX = 'share:';
/** The highest weight that ipvsadm and keepalived accept. */
const MAX_WEIGHT = 65_535;
/** How far a rounded weight may be from the exact one. */
const TOLERANCE = 0.01;

export type Shares = ReadonlyMap<string, number>;

export function toShiftName(group: string): string {
  return SHIFT_PREFIX + group;
}

/** Returns undefined for the drain or weight of a realserver. */
export function getShiftedGroup({ realserver }: OverrideTarget): string | undefined {
  return realserver.startsWith(SHIFT_PREFIX) ? realserver.slice(SHIFT_PREFIX.length) : undefined;
}

/** A shift has no effect if it would leave no realserver with a share, as after the removal of the group with 100%. */
export function getShares(service: ServiceConfig, overrides: readonly Override[], wallMs: number): Shares {
  const configured = Object.entries(service.shares ?? {});
  const shifted = new Map(
    configured.map(([group, percent]) => [
      group,
      findOverride(overrides, toShiftName(group), service.name, wallMs)?.weight ?? percent,
    ]),
  );
  const hasTarget = configured.length > 0 && service.realservers.some((own) => shifted.get(own.shareGroup ?? ''));
  return hasTarget ? shifted : new Map(configured);
}

/** Whether a realserver is in a group with 0%. It then counts as drained. */
export function isIdle({ shareGroup }: DestinationConfig, shares: Shares): boolean {
  return shareGroup !== undefined && shares.get(shareGroup) === 0;
}

/**
 * Returns a whole weight for each destination. The weights are as small as possible, because wrr sends the difference
 * of two weights to one realserver in a row. Returns no weights while standbys serve.
 * @param weights - the operator's weights of the destinations that serve
 */
export function divideShares(
  weights: ReadonlyMap<DestinationConfig, number>,
  shares: Shares,
): ReadonlyMap<DestinationConfig, number> {
  const groups = Map.groupBy(weights, ([{ shareGroup }]) => shareGroup);
  if (groups.has(undefined)) return new Map();
  const parts = [...groups].flatMap(([group = '', members]) => {
    const total = members.reduce((sum, [, weight]) => sum + weight, 0);
    return members.map(([own, weight]) => [own, ((shares.get(group) ?? 0) * weight) / total] as const);
  });
  const distinct = [...new Set(parts.map(([, part]) => part))].sort((a, b) => a - b);
  const [smallest = 1, largest = 1] = [distinct[0], distinct.at(-1)];
  const isClose = (exact: number): boolean => Math.abs(Math.round(exact) - exact) <= exact * TOLERANCE;
  let unit = 1;
  while (!distinct.every((part) => isClose((part * unit) / smallest))) unit++;
  const factor = Math.min(unit / smallest, MAX_WEIGHT / largest);
  return new Map(parts.map(([own, part]) => [own, Math.max(1, Math.round(part * factor))]));
}

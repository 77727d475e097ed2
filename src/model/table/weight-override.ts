/**
 * Manual weights. An operator sets an override to replace the configured weight of a realserver. An override with
 * weight 0 is a drain.
 */

/** The realserver and service that an override applies to. */
export interface OverrideTarget {
  readonly realserver: string;
  /** The service name, or null for every service. */
  readonly service: string | null;
}

export interface Override extends OverrideTarget {
  readonly weight: number;
  readonly owner: string;
  readonly reason: string | null;
  /** When the override was set, in epoch ms. */
  readonly since: number;
  /** Expiry time (epoch ms), or null if the override lasts until it is removed. */
  readonly until: number | null;
}

/**
 * Finds the active override for a realserver in a service. The first of these that exists is used: a drain in all
 * services, an override for this service, an override for all services.
 */
export function findOverride(
  overrides: readonly Override[],
  realserver: string,
  service: string,
  wallMs: number,
): Override | undefined {
  const active = overrides.filter((override) => override.realserver === realserver && !hasExpired(override, wallMs));
  const forAll = active.find((override) => override.service === null);
  return forAll?.weight === 0 ? forAll : (active.find((override) => override.service === service) ?? forAll);
}

export function hasExpired({ until }: Override, wallMs: number): boolean {
  return until !== null && until <= wallMs;
}

/** Adds overrides. Each one replaces any existing override for the same realserver and service. */
export function withOverrides(overrides: readonly Override[], added: readonly Override[]): Override[] {
  const kept = overrides.filter((old) => !added.some((override) => isSameOverrideTarget(old, override)));
  return [...kept, ...added];
}

/**
 * Removes the overrides of these realservers. If `services` is a list, only the overrides for those services are
 * removed. A null item in the list selects the override that applies to all services.
 */
export function withoutOverrides(
  overrides: readonly Override[],
  realservers: readonly string[],
  services: readonly (string | null)[] | null,
): Override[] {
  const isSelected = (override: Override): boolean =>
    realservers.includes(override.realserver) && (services === null || services.includes(override.service));
  return overrides.filter((override) => !isSelected(override));
}

/** Whether `left` and `right` refer to the same realserver and the same service. */
export function isSameOverrideTarget(left: OverrideTarget, right: OverrideTarget): boolean {
  return left.realserver === right.realserver && left.service === right.service;
}

/** What an operator has said about a realserver beside its checks: a weight in place of the configured one, 0 for a drain. */

/** Of whom something is said. */
export interface OverrideTarget {
  readonly realserver: string;
  /** null: in every service. */
  readonly service: string | null;
}

export interface Override extends OverrideTarget {
  readonly weight: number;
  readonly owner: string;
  readonly reason: string | null;
  /** Epoch ms. */
  readonly since: number;
  /** Epoch ms from which it no longer holds; null: until it is taken back. */
  readonly until: number | null;
}

/** The override that holds for a realserver in a service, or undefined: a drain, else one for this service, else one for all. */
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

/** With `added` in it: each takes the place of what was said of the same realserver and service. */
export function withOverrides(overrides: readonly Override[], added: readonly Override[]): Override[] {
  const kept = overrides.filter((old) => !added.some((override) => isSameOverrideTarget(old, override)));
  return [...kept, ...added];
}

/** Without what was said of these realservers; of these services only, where some are named (null: what was said of all at once). */
export function withoutOverrides(
  overrides: readonly Override[],
  realservers: readonly string[],
  services: readonly (string | null)[] | null,
): Override[] {
  const isSelected = (override: Override): boolean =>
    realservers.includes(override.realserver) && (services === null || services.includes(override.service));
  return overrides.filter((override) => !isSelected(override));
}

/** Whether both are said of the same realserver and service. */
export function isSameOverrideTarget(left: OverrideTarget, right: OverrideTarget): boolean {
  return left.realserver === right.realserver && left.service === right.service;
}

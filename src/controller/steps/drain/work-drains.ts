/**
 * Decides who owns a drain. "Work" means a run of `lvsctl maintain` or of a playbook. Does no I/O.
 *
 * - A drain belongs to the work that is identified by the drain's reason text.
 * - Someone else's drain without an end time is left unchanged, because it already keeps traffic away.
 * - A manual weight or a drain with an end time does not keep traffic away reliably. If the work's drain replaces
 *   such an override, the override is restored later.
 */
import type { AgentState, OverrideState } from '../../../model/status/agent-state.ts';
import { findActiveDrain, isManualWeight } from '../../../model/status/drain.ts';
import type { DrainBody, DrainTarget } from './drain-plan.ts';
import { formatWorkDrainReason, parseWorkDrainReason, type ReplacedOverride } from './work-drain-reason.ts';

/** Recognises the drains of one kind of work by the reason that the work gave. */
export type DrainClaim = (reason: string) => boolean;

export function isClaimed({ weight, reason }: OverrideState, claim: DrainClaim): boolean {
  return weight === 0 && reason !== null && claim(parseWorkDrainReason(reason).text);
}

/** Builds the requests that keep the realservers drained until the work ends. Existing drains need no request. */
export function planWorkDrains(
  states: readonly AgentState[],
  targets: readonly DrainTarget[],
  reason: string,
  claim: DrainClaim,
): DrainBody[] {
  const drains = targets.flatMap((target) =>
    listServicesToDrain(states, target, claim).flatMap((service) => {
      const { realserver } = target;
      const existing = listOverrides(states, realserver).find((override) => override.service === service);
      const replaced = existing !== undefined && isClaimed(existing, claim) ? getReplaced(existing) : existing;
      const drain = {
        realserver,
        service,
        reason: formatWorkDrainReason({ text: reason, replaced: replaced ?? null }),
      };
      return states.every((state) => hasDrain(state, drain)) ? [] : [drain];
    }),
  );
  const groups = Map.groupBy(drains, (drain) => JSON.stringify([drain.service, drain.reason]));
  return [...groups.values()].flatMap((group) =>
    group.slice(0, 1).map((first) => ({
      realservers: group.map(({ realserver }) => realserver),
      services: first.service === null ? null : [first.service],
      reason: first.reason,
      until: null,
    })),
  );
}

/** Lists the services in which the realserver must be drained. `[null]` means one drain that covers all services. */
function listServicesToDrain(states: readonly AgentState[], target: DrainTarget, claim: DrainClaim): (string | null)[] {
  const isDrainedByOthers = (service: string): boolean =>
    states.every((state) => {
      const found = findActiveDrain(state, target.realserver, service);
      return found !== undefined && found.until === null && !isManualWeight(found) && !isClaimed(found, claim);
    });
  const services = target.services.filter((service) => !isDrainedByOthers(service));
  return target.isWhole && services.length === target.services.length ? [null] : services;
}

function hasDrain({ overrides }: AgentState, drain: Pick<OverrideState, 'realserver' | 'service' | 'reason'>): boolean {
  return overrides.some(
    ({ realserver, service, reason, weight, until }) =>
      realserver === drain.realserver &&
      service === drain.service &&
      reason === drain.reason &&
      weight === 0 &&
      until === null,
  );
}

function listOverrides(states: readonly AgentState[], realserver: string): OverrideState[] {
  const all = states.flatMap(({ overrides }) => overrides.filter((override) => override.realserver === realserver));
  return [...new Map(all.toSorted((a, b) => a.since - b.since).map((item) => [item.service, item])).values()];
}

function getReplaced({ reason }: OverrideState): ReplacedOverride | null {
  return parseWorkDrainReason(reason ?? '').replaced;
}

export interface DrainRelease {
  readonly target: DrainTarget;
  /** The services whose override is removed. null stands for the override that applies to all services. */
  readonly removed: readonly (string | null)[];
  readonly restored: readonly (ReplacedOverride & Pick<OverrideState, 'service'>)[];
  /** A drain that remains after the release, or null. */
  readonly remaining: Pick<OverrideState, 'owner' | 'reason'> | null;
  /** True if the target names only some services, but a single drain covers all of them. Nothing is released then. */
  readonly isRefused: boolean;
}

/**
 * Decides how to end the work's drains of a realserver.
 * @param claim - null removes every drain and manual weight, like `lvsctl undrain`
 */
export function planDrainRelease(
  states: readonly AgentState[],
  target: DrainTarget,
  claim: DrainClaim | null,
): DrainRelease {
  const nowMs = Math.max(0, ...states.map(({ at }) => at));
  const isCurrent = ({ until }: ReplacedOverride): boolean => until === null || until > nowMs;
  const overrides = listOverrides(states, target.realserver).filter(
    ({ service }) => target.isWhole || service === null || target.services.includes(service),
  );
  const own = overrides.filter((override) => claim === null || isClaimed(override, claim));
  if (!target.isWhole && own.some(({ service }) => service === null))
    return { target, removed: [], restored: [], remaining: null, isRefused: true };
  const restored = own.flatMap((drain) => {
    const replaced = claim === null ? null : getReplaced(drain);
    return replaced !== null && isCurrent(replaced) ? [{ ...replaced, service: drain.service }] : [];
  });
  const kept = [...overrides.filter((override) => !own.includes(override)), ...restored];
  return {
    target,
    removed: own.map(({ service }) => service).filter((service) => !restored.some((item) => item.service === service)),
    restored,
    remaining: kept.find((override) => override.weight === 0 && isCurrent(override)) ?? null,
    isRefused: false,
  };
}

export function hasChanges({ removed, restored }: DrainRelease): boolean {
  return removed.length + restored.length > 0;
}

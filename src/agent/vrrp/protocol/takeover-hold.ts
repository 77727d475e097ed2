/**
 * Implements holds (an extension to the RFC). A hold prevents an instance from becoming MASTER, but normally does not
 * affect an instance that is already MASTER. The supervisor always sends the complete list of holds, so a hold that is
 * missing from the list has ended. Holds can also expire, so that a dead supervisor does not block an instance
 * permanently. Does no I/O.
 */
import type { Instance } from './instance-state.ts';
import { masterDownMs } from './timer-intervals.ts';
import type { Eligibility } from './tracked-state.ts';

export interface Hold {
  /** The name of the instance that must not become MASTER, or null for every instance of this director. */
  readonly instance: string | null;
  /** What the instance is waiting for, as a noun phrase. Shown in the status. */
  readonly reason: string;
  /**
   * When the hold (the ban on becoming MASTER) expires, in milliseconds of CLOCK_MONOTONIC. The supervisor and the VRRP
   * process share this clock. If null, the hold lasts until the supervisor removes it.
   */
  readonly untilMs: number | null;
  /**
   * If true, this ban on becoming MASTER ends when no advertisement has arrived for {@link ALONE_AFTER_MASTER_DOWNS} ×
   * master_down. Use true for an outdated configuration, because an outdated MASTER is better than none. Use false
   * during a configuration change that makes the instance reject the advertisements of a live MASTER.
   */
  readonly endsAlone: boolean;
  /**
   * If true, the instance goes to FAULT with `reason` as the cause, and a MASTER releases its VIPs at once. Release
   * 0.1.0 treats such a hold as an ordinary one.
   */
  readonly isFault?: true;
  /** If set, an advertisement after this time ends the hold. Releases before 0.19.0 ignore it. */
  readonly silentSinceMs?: number;
}

/**
 * The number of master_down intervals without an advertisement after which an instance that is forced to stay BACKUP
 * assumes that no other director is left.
 */
const ALONE_AFTER_MASTER_DOWNS = 3;

/**
 * Returns `eligibility` with the active holds applied. A hold prevents an instance from becoming MASTER. While a hold
 * is active, its reason replaces any other reason for waiting. Only a hold with `isFault` applies to an instance
 * that is already MASTER.
 */
export function applyHolds(
  eligibility: Eligibility,
  holds: readonly Hold[],
  instance: Instance,
  nowMs: number,
): Eligibility {
  if (holds.length === 0) return eligibility;
  const faults = [...eligibility.faults, ...listHoldFaults(holds, instance.setup.name, nowMs)];
  if (instance.state === 'MASTER') return { ...eligibility, faults };
  const active = listHoldsOf(holds, instance.setup.name)
    .filter(({ silentSinceMs = Number.POSITIVE_INFINITY }) => (instance.heardAtMs ?? 0) <= silentSinceMs)
    .map((hold) => ({ reason: hold.reason, endsAtMs: getHoldEndMs(hold, instance) }))
    .filter(({ endsAtMs }) => endsAtMs === null || nowMs < endsAtMs);
  if (active.length === 0) return eligibility;
  const times = active.flatMap(({ endsAtMs }) => endsAtMs ?? []);
  return {
    ...eligibility,
    faults,
    waitingFor: [...new Set(active.map(({ reason }) => reason))].join('; '),
    opensAtMs: times.length === 0 ? null : Math.min(...times),
  };
}

export function listHoldFaults(holds: readonly Hold[], name: string, nowMs: number): string[] {
  return listHoldsOf(holds, name)
    .filter(({ isFault }) => isFault)
    .flatMap(({ reason, untilMs }) => (untilMs === null || nowMs < untilMs ? [reason] : []));
}

/** Every instance may have a hold, and searching the list for each advertisement would take quadratic time. */
const holdsByInstance = new WeakMap<readonly Hold[], Map<string, readonly Hold[]>>();

function listHoldsOf(holds: readonly Hold[], name: string): readonly Hold[] {
  return holdsByInstance
    .getOrInsertComputed(holds, () => new Map())
    .getOrInsertComputed(name, () => holds.filter(({ instance }) => instance === null || instance === name));
}

function getHoldEndMs({ untilMs, endsAlone }: Hold, { setup, priority, masterAdvertMs, heardAtMs, sinceMs }: Instance) {
  if (!endsAlone) return untilMs;
  const aloneAtMs =
    Math.max(heardAtMs ?? sinceMs, sinceMs) +
    ALONE_AFTER_MASTER_DOWNS * masterDownMs(setup.version, priority, masterAdvertMs);
  return untilMs === null ? aloneAtMs : Math.min(untilMs, aloneAtMs);
}

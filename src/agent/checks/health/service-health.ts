/**
 * What a service as a whole makes of the verdicts on its realservers: whether nearly all failed at once (fail-open), whether
 * enough of it lives (quorum), whether the sorry server has their place, and since when each realserver has been given
 * connections (slow start). Pure: each look gives the next standing. All times are milliseconds of one monotonic clock.
 */
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { HealthStatus } from './check-state.ts';
import { type FailOpenRules, type FailOpenState, INITIAL_FAIL_OPEN_STATE, updateFailOpen } from './fail-open.ts';
import { type Quorum, updateQuorum } from './quorum.ts';
import type { HealthyWeight } from './service-tracker.ts';

export interface ServiceHealth {
  readonly quorum: Quorum;
  /** When the quorum came to be so. */
  readonly quorumSinceMs: number;
  /** Sums of the weights that realservers have while they live. */
  readonly living: HealthyWeight;
  readonly failOpen: FailOpenState;
  /** The sorry server has the place of the realservers. */
  readonly isSorryActive: boolean;
  /** Who is given connections, and since when. */
  readonly servingSince: ReadonlyMap<string, number>;
}

/** A realserver at one look. */
export interface ServiceMember {
  readonly name: string;
  readonly verdict: HealthStatus;
  /** Down by weight 0 in the kernel alone, as an agent that starts finds it: no check has said so yet. */
  readonly isPresumed: boolean;
  /** Down because somebody wants it so (a `file` check): that all of them are says nothing of a broken check. */
  readonly isDeliberate: boolean;
  readonly sinceMs: number;
  /** That it has while it lives; 0: drained. */
  readonly weight: number;
  /** Why it is down, one sentence; null: it is not. */
  readonly error: string | null;
}

export interface ServiceRules {
  readonly quorum: Pick<ServiceConfig['quorum'], 'weight' | 'hysteresis'>;
  readonly failOpen: FailOpenRules;
  /** Whether a realserver serves before its first verdict. */
  readonly startsUp: boolean;
  readonly hasSorry: boolean;
}

/** Before the first look. */
export function createServiceHealth(nowMs: number, adopted: Partial<ServiceHealth> = {}): ServiceHealth {
  return {
    quorum: 'unknown',
    quorumSinceMs: nowMs,
    living: { alive: 0, undecided: 0 },
    failOpen: INITIAL_FAIL_OPEN_STATE,
    isSorryActive: false,
    servingSince: new Map(),
    ...adopted,
  };
}

/** @param sorry - the verdict on the sorry server: one that is dead is no better than the realservers that are left */
export function updateServiceHealth(
  before: ServiceHealth,
  rules: ServiceRules,
  members: readonly ServiceMember[],
  sorry: HealthStatus,
  nowMs: number,
): ServiceHealth {
  const undrained = members.filter(({ weight }) => weight > 0);
  const candidates = undrained.filter(({ isDeliberate }) => !isDeliberate);
  const failOpen = updateFailOpen(before.failOpen, rules.failOpen, candidates, nowMs);
  const isHealthy = ({ name, verdict }: ServiceMember): boolean =>
    verdict === 'up' || (verdict === 'unknown' && rules.startsUp) || isKeptByFailOpen({ failOpen }, name);
  const sum = (some: readonly ServiceMember[]): number => some.reduce((total, { weight }) => total + weight, 0);
  const living = {
    alive: sum(undrained.filter(isHealthy)),
    undecided: sum(
      undrained.filter((member) => !isHealthy(member) && (member.verdict === 'unknown' || member.isPresumed)),
    ),
  };
  const quorum = updateQuorum(before.quorum, living, rules.quorum);
  // One that was never asked is not begun with; one that serves goes on until its check says otherwise.
  const canServe = sorry === 'up' || (sorry === 'unknown' && before.isSorryActive);
  const isSorryActive = rules.hasSorry && quorum === 'down' && canServe;
  const serving = isSorryActive ? [] : undrained.filter(isHealthy);
  // What nearly all are held for was no failure of theirs: they go on where they were.
  const getServingSince = ({ name }: ServiceMember): number =>
    before.servingSince.get(name) ?? (isKeptByFailOpen({ failOpen }, name) ? Number.NEGATIVE_INFINITY : nowMs);
  return {
    quorum,
    quorumSinceMs: quorum === before.quorum ? before.quorumSinceMs : nowMs,
    living,
    failOpen,
    isSorryActive,
    servingSince: new Map(serving.map((member) => [member.name, getServingSince(member)])),
  };
}

/** It fails, and serves all the same. */
export function isKeptByFailOpen({ failOpen }: Pick<ServiceHealth, 'failOpen'>, realserver: string): boolean {
  return failOpen.open?.held.has(realserver) ?? false;
}

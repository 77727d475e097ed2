/**
 * Derives the health of a service from the status of its realservers. The normal realservers serve first, then the
 * standbys, and then the sorry server or fail-open. Does no I/O: each update returns the next state. All times are
 * milliseconds on one monotonic clock.
 */

import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { HealthStatus } from './check-state.ts';
import { type FailOpenRules, type FailOpenState, INITIAL_FAIL_OPEN_STATE, updateFailOpen } from './fail-open.ts';
import { type Quorum, updateQuorum } from './quorum.ts';
import { evaluateHealthyWeight, type HealthyWeight } from './service-tracker.ts';
import { type Lead, type ServingStandbys, updateStandbys } from './standbys.ts';
import { chooseSuspects, type Doubt } from './suspects.ts';

export interface ServiceHealth {
  /** The quorum according to the health checks. Notify commands, events and the reported state follow this value. */
  readonly quorum: Quorum;
  /** The quorum if the realservers that fail-open keeps in service count as healthy. It controls the sorry server. */
  readonly servingQuorum: Quorum;
  /** When `quorum` last changed. */
  readonly quorumSinceMs: number;
  /**
   * Two totals: the weight of the healthy realservers, and the weight of the realservers that have no check result yet.
   */
  readonly healthyWeight: HealthyWeight;
  readonly failOpen: FailOpenState;
  /** null unless standbys serve. */
  readonly standbys: ServingStandbys | null;
  /** The realservers that could serve, but wait: the standbys, or the normal ones until the fail-back. */
  readonly waiting: ReadonlySet<string>;
  /** The serving realservers that get no new connections at the moment. Nothing else depends on them. */
  readonly suspects: ReadonlySet<string>;
  /** Whether the sorry server is replacing the realservers. */
  readonly isSorryActive: boolean;
  /** The realservers that receive connections, each with the time at which it started to receive them. */
  readonly servingSince: ReadonlyMap<string, number>;
}

/** The state of one realserver, as input for computing the health of its service. */
export interface ServiceMember {
  readonly name: string;
  /** The result of the ordinary checks. */
  readonly verdict: HealthStatus;
  /** The result of the role checks, if it has any. */
  readonly role?: HealthStatus;
  /** Set if each role check has passed a probe, and is not only presumed up. */
  readonly hasShownRole?: true;
  /** Why a role check is down. Absent until a probe has failed. */
  readonly roleError?: string;
  readonly isStandby?: true;
  readonly doubt?: Doubt;
  /** Set if it is down after its own drain, which is no fault. */
  readonly isAway?: true;
  /**
   * True if the realserver is assumed to be down because it had weight 0 in the kernel when the agent started. No check
   * has confirmed this yet.
   */
  readonly isPresumed: boolean;
  /** True if the realserver is up only because of its earlier state, and has not yet passed each of its checks. */
  readonly isPresumedUp: boolean;
  /** True if the realserver is down, but has passed the latest probe of each check that is down. */
  readonly isRecovering: boolean;
  /**
   * True if the realserver is down because a `file` check fails, or is away. That happens on purpose, so it does not
   * count towards fail-open.
   */
  readonly isDeliberate: boolean;
  readonly sinceMs: number;
  /** The weight that the realserver has when it is healthy. It is 0 if the realserver is drained. */
  readonly weight: number;
  /** Why the realserver is down. It is null if the realserver is not down, or is only presumed down. */
  readonly error: string | null;
}

export interface ServiceRules {
  readonly quorum: Pick<ServiceConfig['quorum'], 'weight' | 'hysteresis'>;
  readonly failOpen: FailOpenRules;
  /** Whether a realserver serves before its first check result. */
  readonly startsUp: boolean;
  readonly hasSorry: boolean;
  /** Absent if the service has no standbys. */
  readonly failBackAfterMs?: number | undefined;
  readonly lead?: Lead | undefined;
  /** Set while the standbys would be a second writer beside the normal realservers of a peer. */
  readonly defersStandbys?: boolean;
  readonly allowsSuspects?: boolean;
}

const NO_REALSERVERS: ReadonlySet<string> = new Set();

/** Returns the initial health state of a service, before the first update. */
export function createServiceHealth(nowMs: number, adopted: Partial<ServiceHealth> = {}): ServiceHealth {
  return {
    quorum: 'unknown',
    servingQuorum: 'unknown',
    quorumSinceMs: nowMs,
    healthyWeight: { alive: 0, undecided: 0 },
    failOpen: INITIAL_FAIL_OPEN_STATE,
    standbys: null,
    waiting: NO_REALSERVERS,
    suspects: NO_REALSERVERS,
    isSorryActive: false,
    servingSince: new Map(),
    ...adopted,
  };
}

/**
 * Returns the next health state of a service, based on the current status of its realservers.
 * @param sorry - the status of the sorry server. A sorry server that is down does not replace the remaining
 * realservers.
 */
export function updateServiceHealth(
  before: ServiceHealth,
  rules: ServiceRules,
  members: readonly ServiceMember[],
  sorry: HealthStatus,
  nowMs: number,
): ServiceHealth {
  const undrained = listEligible(members);
  // A presumed result keeps a realserver in service or in reserve. It may come from another service, so it brings in only
  // a realserver that has just answered that it has the role.
  const isKnown = ({ name, isPresumedUp, hasShownRole }: ServiceMember): boolean =>
    !isPresumedUp || hasShownRole || before.servingSince.has(name) || before.waiting.has(name);
  const isUp = (member: ServiceMember): boolean =>
    hasRole(member) && (member.verdict === 'up' ? isKnown(member) : member.verdict === 'unknown' && rules.startsUp);
  const candidates = undrained.filter((member) => hasRole(member) && !member.isDeliberate);
  const opened = updateFailOpen(before.failOpen, rules.failOpen, candidates, nowMs);
  const failOpen = opened.open && standbysSuffice(rules, undrained, isUp) ? { ...opened, open: null } : opened;
  const isServing = (member: ServiceMember): boolean => isUp(member) || isKeptByFailOpen({ failOpen }, member.name);
  // After an agent restart during fail-open, the weights in the kernel make dead realservers look up. A lost quorum is
  // therefore regained only through probes that have passed.
  const isHealthy = (member: ServiceMember): boolean =>
    isUp(member) && !(member.isPresumedUp && before.quorum === 'down');
  const healthyWeight = sumWeights(undrained, isHealthy);
  const quorum = updateQuorum(before.quorum, healthyWeight, rules.quorum);
  const servingQuorum = updateQuorum(before.servingQuorum, sumWeights(undrained, isServing), rules.quorum);
  // A sorry server without a check result is not activated. If it is already active, it stays active until its check
  // fails.
  const canServe = sorry === 'up' || (sorry === 'unknown' && before.isSorryActive);
  const isSorryActive = rules.hasSorry && servingQuorum === 'down' && canServe;
  const { standbys, waiting } = takeTurns(before, rules, members, { isUp, isServing }, nowMs);
  const serving = isSorryActive ? [] : undrained.filter((member) => isServing(member) && !waiting.has(member.name));
  // Skip slow start for a realserver that stays in service despite failing checks (fail-open). The check is then
  // assumed to be at fault, so the realserver needs no time to warm up.
  const getServingSince = ({ name }: ServiceMember): number =>
    before.servingSince.get(name) ?? (isKeptByFailOpen({ failOpen }, name) ? Number.NEGATIVE_INFINITY : nowMs);
  return {
    quorum,
    servingQuorum,
    quorumSinceMs: quorum === before.quorum ? before.quorumSinceMs : nowMs,
    healthyWeight,
    failOpen,
    standbys,
    waiting,
    suspects: rules.allowsSuspects && failOpen.open === null ? new Set(chooseSuspects(serving)) : NO_REALSERVERS,
    isSorryActive,
    servingSince: new Map(serving.map((member) => [member.name, getServingSince(member)])),
  };
}

/** Leaves out the drained realservers and those without the role, which get no traffic even if they are healthy. */
export function listEligible(members: readonly ServiceMember[]): ServiceMember[] {
  return members.filter(({ weight, role }) => weight > 0 && role !== 'down');
}

export function hasRole({ role = 'up' }: ServiceMember): boolean {
  return role === 'up';
}

export function isFailingNormal({ isStandby, weight, error, role }: ServiceMember): boolean {
  return !isStandby && weight > 0 && (error !== null || role === 'down');
}

type MemberTest = (member: ServiceMember) => boolean;

/**
 * Whether the standbys make fail-open needless. Normal realservers that are recovering count as up, so that the traffic
 * does not move to a standby just because a repaired check has reached it first.
 */
function standbysSuffice({ quorum }: ServiceRules, members: readonly ServiceMember[], isUp: MemberTest): boolean {
  const normal = sumWeights(members, (member) => !member.isStandby && (isUp(member) || member.isRecovering));
  return normal.alive < quorum.weight && sumWeights(members, isUp).alive >= quorum.weight;
}

function takeTurns(
  before: ServiceHealth,
  { quorum, failBackAfterMs, failOpen, lead, defersStandbys }: ServiceRules,
  all: readonly ServiceMember[],
  { isUp, isServing }: { readonly isUp: MemberTest; readonly isServing: MemberTest },
  nowMs: number,
): Pick<ServiceHealth, 'standbys' | 'waiting'> {
  if (failBackAfterMs === undefined) return { standbys: null, waiting: NO_REALSERVERS };
  const members = listEligible(all);
  // A director that joins a peer's wait has no connections on the normal realservers.
  const isInterim = ({ name, isStandby }: ServiceMember): boolean =>
    isStandby || (before.standbys !== null && before.servingSince.has(name));
  const inputs = {
    needed: quorum.weight,
    failBackAfterMs,
    lead,
    windowMs: failOpen.windowMs,
    normal: sumWeights(
      members.filter(({ isStandby }) => !isStandby),
      isServing,
    ),
    wasEmpty: before.servingQuorum === 'down',
    hasStandby: members.some((member) => member.isStandby && isServing(member)),
    interimWeight: sumWeights(members.filter(isInterim), isUp).alive,
  };
  const standbys = updateStandbys(before.standbys, inputs, nowMs);
  // A drain reaches the peers too, so the standbys that it brings in are no second writer. Standbys that
  // already serve stay.
  const followsDrain = all.some(
    ({ name, weight, isStandby }) => before.servingSince.has(name) && (weight === 0 || isStandby),
  );
  const isDeferred = defersStandbys && !followsDrain && all.some(isFailingNormal);
  const isInReserve = standbys === null || (isDeferred && standbys.failBackMs === null);
  // A realserver that has just been made a standby serves until its replacements have results.
  const isUndecided = standbys === null && evaluateHealthyWeight(inputs.normal, quorum.weight) === 'unknown';
  const isReserve = ({ name, isStandby }: ServiceMember): boolean =>
    isStandby === true && !(isUndecided && before.servingSince.has(name));
  const waits = (member: ServiceMember): boolean =>
    isInReserve ? isReserve(member) : standbys.failBackMs !== null && !isInterim(member);
  return { standbys, waiting: new Set(members.filter((own) => isServing(own) && waits(own)).map(({ name }) => name)) };
}

function sumWeights(members: readonly ServiceMember[], isAlive: MemberTest): HealthyWeight {
  const sum = (some: readonly ServiceMember[]): number => some.reduce((total, { weight }) => total + weight, 0);
  const isUndecided = ({ verdict, isPresumed }: ServiceMember): boolean => verdict !== 'down' || isPresumed;
  return {
    alive: sum(members.filter(isAlive)),
    undecided: sum(members.filter((member) => !isAlive(member) && isUndecided(member))),
  };
}

export function isKeptByFailOpen({ failOpen }: Pick<ServiceHealth, 'failOpen'>, realserver: string): boolean {
  return failOpen.open?.held.has(realserver) ?? false;
}

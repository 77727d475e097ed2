/**
 * Derives the health of a service from the status of its realservers. The normal realservers serve first, then the
 * standbys, and then the sorry server or fail-open. Does no I/O: each update returns the next state. All times are
 * milliseconds on one monotonic clock.
 */

import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { HealthStatus } from './check-state.ts';
import { type FailOpenRules, type FailOpenState, INITIAL_FAIL_OPEN_STATE, updateFailOpen } from './fail-open.ts';
import { updateWriter, type WriterFacts, type WriterState } from './one-writer.ts';
import { type Quorum, updateQuorum } from './quorum.ts';
import type { ServiceMember } from './service-member.ts';
import { evaluateHealthyWeight, type HealthyWeight } from './service-tracker.ts';
import { type Lead, type ServingStandbys, updateStandbys } from './standbys.ts';
import { chooseSuspects } from './suspects.ts';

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
  /** Present with `one_writer`. */
  readonly writer?: WriterState | undefined;
  /** The realservers that could serve, but wait: standbys, the normal ones until the fail-back, or spare writers. */
  readonly waiting: ReadonlySet<string>;
  /** The serving realservers that get no new connections at the moment. Nothing else depends on them. */
  readonly suspects: ReadonlySet<string>;
  /** Whether the sorry server is replacing the realservers. */
  readonly isSorryActive: boolean;
  /** The realservers that receive connections, each with the time at which it started to receive them. */
  readonly servingSince: ReadonlyMap<string, number>;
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
  /** Present with `one_writer`. */
  readonly writer?: WriterFacts | undefined;
}

/** Added to the window of the checks. A director that still has its clients by then has no peer to leave them to. */
export const WITHDRAWAL_MS = 6_000;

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
  const chosen = chooseWriter(before, rules, members, { isUp, isServing }, nowMs);
  const weigh = (isAlive: MemberTest): HealthyWeight => limitToWriter(sumWeights(undrained, isAlive), chosen?.writer);
  const healthyWeight = weigh(isHealthy);
  const quorum = updateQuorum(before.quorum, healthyWeight, rules.quorum);
  const servingQuorum = updateQuorum(before.servingQuorum, weigh(isServing), rules.quorum);
  // A sorry server without a check result is not activated. If it is already active, it stays active until its check
  // fails.
  const canServe = sorry === 'up' || (sorry === 'unknown' && before.isSorryActive);
  const isSorryActive = rules.hasSorry && servingQuorum === 'down' && canServe;
  const { standbys, waiting } = chosen ?? takeTurns(before, rules, members, { isUp, isServing }, nowMs);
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
    ...(chosen && { writer: chosen.writer }),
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
type MemberTests = Readonly<Record<'isUp' | 'isServing', MemberTest>>;

function chooseWriter(
  before: ServiceHealth,
  { writer: facts, failOpen }: ServiceRules,
  members: readonly ServiceMember[],
  { isUp, isServing }: MemberTests,
  nowMs: number,
): Pick<ServiceHealth, 'standbys' | 'waiting' | 'writer'> | undefined {
  if (facts === undefined || before.writer === undefined) return undefined;
  const usable = listEligible(members)
    .filter(isServing)
    .toSorted((a, b) => Number(isUp(b)) - Number(isUp(a)));
  const patienceMs = failOpen.windowMs + WITHDRAWAL_MS;
  const writer = updateWriter(before.writer, { ...facts, members, usable, patienceMs }, nowMs);
  const waiting = usable.filter(({ id }) => id !== writer.selected || writer.awaits !== undefined);
  return { writer, standbys: null, waiting: new Set(waiting.map(({ name }) => name)) };
}

/** Healthy realservers do not count towards the quorum while no writer is selected. */
function limitToWriter(weight: HealthyWeight, writer: WriterState | undefined): HealthyWeight {
  if (writer?.selected !== null) return weight;
  return { alive: 0, undecided: writer.awaits === undefined ? 0 : weight.alive + weight.undecided };
}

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
  { isUp, isServing }: MemberTests,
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

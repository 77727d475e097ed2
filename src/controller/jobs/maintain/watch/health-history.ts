/**
 * Decides from successive states of the directors whether a host that had passed its tests has failed again. One lost
 * probe is no failure. Does no I/O.
 */
import type { AgentState, CheckState } from '../../../../model/status/agent-state.ts';
import { type DirectorView, isRead, isUnread, listReadStates } from '../../../../model/status/director-view.ts';
import { listServiceChecks } from '../../../judge/verify/service-lookup.ts';
import { findJoinProblem } from '../../../steps/take-out/await-announcement.ts';
import type { MaintainedHost } from '../batches.ts';
import { listDownTrackers, listServingTrackers } from '../host-health.ts';

/** A *lapse* is a fault that may end by itself. Two within this time are a failure, as in a crash loop. */
const LAPSE_WINDOW_MS = 60_000;
/** A director's fault is a failure after this time. A restart of its agent or a new SSH connection takes less. */
const DIRECTOR_GRACE_MS = 10_000;

export interface WatchedHost extends MaintainedHost {
  /** The trackers that may be down (`listExcusedTrackers`). */
  readonly excused: ReadonlySet<string>;
  readonly runsVrrp: boolean;
}

export interface Trouble {
  readonly why: string;
  /** False while later probes must decide. */
  readonly isFailure: boolean;
}

interface CheckRecord {
  readonly check: CheckState;
  readonly lapsesMs: readonly number[];
  /** The count of failed probes when the check was last seen passing. */
  readonly baseline: number;
  readonly trouble: Trouble | null;
}

interface LostService {
  readonly name: string;
  readonly why: string;
}

interface DirectorRecord {
  readonly lapsesMs: readonly number[];
  readonly faultSinceMs: number | null;
  readonly startedAt: number | undefined;
  /** The trackers that have been up while the director served. They are no longer excused while it does. */
  readonly working: readonly string[];
  readonly lost: LostService | undefined;
  readonly trouble: Trouble | null;
}

/** The records of one director's ordinary checks, by realserver. */
type CheckRecords = ReadonlyMap<string, readonly CheckRecord[]>;

export class HealthHistory {
  #checks = new Map<string, Map<string, readonly CheckRecord[]>>();
  readonly #directors = new Map<string, DirectorRecord>();

  /** Forgets what was seen of a host, because its work made it fail on purpose. */
  reset(host: string): void {
    for (const records of this.#checks.values()) records.delete(host);
    this.#directors.delete(host);
  }

  /**
   * Adds one reading, and returns the trouble of each watched host that has any.
   * @param views - the directors that are in service
   */
  judge(views: readonly DirectorView[], watched: readonly WatchedHost[], nowMs: number): Map<string, Trouble> {
    this.#checks = new Map(
      views.map((view) => {
        const before = this.#checks.get(view.director) ?? new Map();
        return [view.director, isRead(view) ? recordChecks(view.state, before, nowMs) : before];
      }),
    );
    const witnesses = [...this.#checks].flatMap(([name, records]) =>
      views.some((view) => view.director === name && isRead(view)) ? [records] : [],
    );
    return new Map(
      watched.flatMap((host) => {
        const all = [...this.#judgeDirector(host, views, nowMs), ...judgeRealserver(host, witnesses)];
        const worst = all.find(({ isFailure }) => isFailure) ?? all[0];
        return worst === undefined ? [] : [[host.name, worst] as const];
      }),
    );
  }

  #judgeDirector(host: WatchedHost, views: readonly DirectorView[], nowMs: number): Trouble[] {
    const { name } = host;
    const view = views.find(({ director }) => director === name);
    // If no director answers, the controller's own network is the likely cause.
    if (view === undefined || !views.some(isRead)) return [];
    const record = recordDirector(view, views, host, this.#directors.get(name), nowMs);
    this.#directors.set(name, record);
    return record.trouble === null ? [] : [record.trouble];
  }
}

function addLapse(earlierMs: readonly number[] | undefined, hasLapsed: boolean, nowMs: number): number[] {
  return [...(earlierMs ?? []).filter((atMs) => nowMs - atMs < LAPSE_WINDOW_MS), ...(hasLapsed ? [nowMs] : [])];
}

/** A role that moves is no fault, so role checks are left out. */
function recordChecks({ director, checks }: AgentState, before: CheckRecords, nowMs: number) {
  const ordinary = checks.filter(({ role }) => !role);
  return new Map(
    [...Map.groupBy(ordinary, ({ realserver }) => realserver)].map(([realserver, own]) => [
      realserver,
      own.map((check, index) => recordCheck(director, check, before.get(realserver)?.[index], nowMs)),
    ]),
  );
}

function isPassing({ verdict, lastError }: CheckState): boolean {
  return verdict !== 'down' && lastError === null;
}

/** It compares the agent's counter, so that a crash between two readings counts. Agents before 0.29.0 have none. */
function recordCheck(
  director: string,
  check: CheckState,
  earlier: CheckRecord | undefined,
  nowMs: number,
): CheckRecord {
  const { failures = 0, verdict, lastError } = check;
  const isSame = earlier?.check.check === check.check && earlier.check.service === check.service;
  // The counter starts again with the agent.
  const last = isSame && (earlier.check.failures ?? 0) <= failures ? earlier : undefined;
  const wasPassing = last === undefined || isPassing(last.check);
  const baseline = last === undefined ? failures : wasPassing ? (last.check.failures ?? 0) : last.baseline;
  const lapsesMs = addLapse(last?.lapsesMs, wasPassing && (lastError !== null || failures > baseline), nowMs);
  const hasFailedTwice = check.failures === undefined ? lastError !== null : failures - baseline >= 2;
  const hasBeenDown = verdict === 'down' || (last !== undefined && last.check.since !== check.since);
  return {
    check,
    lapsesMs,
    baseline,
    trouble: describeCheck(director, check, hasBeenDown && hasFailedTwice, lapsesMs),
  };
}

function describeCheck(
  director: string,
  check: CheckState,
  wasDown: boolean,
  lapsesMs: readonly number[],
): Trouble | null {
  const isFailure = wasDown || lapsesMs.length >= 2;
  if (!isFailure && isPassing(check)) return null;
  const how = wasDown ? 'went down' : isFailure ? 'failed, passed and failed again within a minute' : 'is failing';
  const cause = check.lastError === null ? '' : ` (${check.lastError})`;
  return { why: `check ${check.check} ${how} on ${director}${cause}`, isFailure };
}

function judgeRealserver({ name, drainTarget }: WatchedHost, witnesses: readonly CheckRecords[]): Trouble[] {
  const isQuiet = (records: CheckRecords, realserver: string, service: string): boolean | undefined => {
    const own = records.get(realserver)?.filter(({ check }) => check.service === service) ?? [];
    return own.length === 0 ? undefined : own.every(({ trouble, lapsesMs }) => !trouble && lapsesMs.length === 0);
  };
  // A director that reaches no realserver of a service is itself the cause, if another one reaches this host.
  const isCutOff = (records: CheckRecords, service: string): boolean => {
    if (!witnesses.some((other) => isQuiet(other, name, service))) return false;
    const all = [...records.keys()].flatMap((realserver) => isQuiet(records, realserver, service) ?? []);
    return all.length > 1 && !all.includes(true);
  };
  return witnesses.flatMap((records) =>
    (records.get(name) ?? []).flatMap(({ check: { service }, trouble }) =>
      trouble !== null && drainTarget?.services.includes(service) && !isCutOff(records, service) ? trouble : [],
    ),
  );
}

function recordDirector(
  view: DirectorView,
  views: readonly DirectorView[],
  host: WatchedHost,
  last: DirectorRecord | undefined,
  nowMs: number,
): DirectorRecord {
  const serving = isRead(view) ? listServingTrackers(view.state) : [];
  const working = serving.flatMap(({ key, isDown }) => (!isDown || last?.working.includes(key) ? key : []));
  const excused = new Set([...host.excused].filter((key) => !working.includes(key)));
  const lost = isRead(view) ? findLostService(view.state, listReadStates(views), last?.lost) : last?.lost;
  const fault = isUnread(view)
    ? `it is not responding: ${view.silence}`
    : (findOwnFault(view.state, { ...host, excused }) ?? lost?.why ?? null);
  const startedAt = isRead(view) ? view.state.startedAt : last?.startedAt;
  const hasRestarted = startedAt !== (last?.startedAt ?? startedAt);
  // A lost SSH connection is no lapse, because clients do not notice it.
  const hasLapsed = isRead(view) && (hasRestarted || (fault !== null && last?.faultSinceMs == null));
  const lapsesMs = addLapse(last?.lapsesMs, hasLapsed, nowMs);
  const faultSinceMs = fault === null ? null : (last?.faultSinceMs ?? nowMs);
  const isLasting = nowMs - (faultSinceMs ?? nowMs) >= DIRECTOR_GRACE_MS;
  return { lapsesMs, faultSinceMs, startedAt, working, lost, trouble: describeFault(fault, isLasting, lapsesMs) };
}

function describeFault(fault: string | null, isLasting: boolean, lapsesMs: readonly number[]): Trouble | null {
  if (lapsesMs.length >= 2)
    return { why: `second fault within a minute: ${fault ?? 'its agent restarted'}`, isFailure: true };
  return fault === null ? null : { why: fault, isFailure: isLasting };
}

/**
 * Finds a service that lacks its quorum on this director, because of checks that pass on another one.
 * @param before - it stays lost if the other director fails too, for example through the same release
 */
function findLostService(own: AgentState, all: readonly AgentState[], before?: LostService): LostService | undefined {
  for (const { name, quorum } of own.policies ?? []) {
    if (quorum.state !== 'down') continue;
    if (name === before?.name) return before;
    const failing = listOrdinaryChecks(own, name).filter(({ verdict, lastError }) => verdict === 'down' && lastError);
    // One director always notices a change first, so each must have probed again since the other's verdict.
    const contradicts = (peer: AgentState, { realserver, check, since, ranAt }: CheckState): boolean =>
      listOrdinaryChecks(peer, name).some(
        (other) =>
          other.realserver === realserver &&
          other.check === check &&
          other.verdict === 'up' &&
          other.lastError === null &&
          peer.at - (other.ranAt ?? 0) < own.at - since &&
          own.at - (ranAt ?? 0) < peer.at - other.since,
      );
    const witness = all.find(
      (peer) =>
        peer.policies?.some((other) => other.name === name && other.quorum.state === 'up') &&
        failing.some((check) => contradicts(peer, check)),
    );
    if (witness !== undefined)
      return { name, why: `the checks of service ${name} fail here, but pass on ${witness.director}` };
  }
  return undefined;
}

function listOrdinaryChecks(state: AgentState, service: string): readonly CheckState[] {
  return listServiceChecks(state, service).filter(({ role }) => !role);
}

/** Leaves out what the maintenance of another host causes, such as a silent peer or a tracked service that is down. */
function findOwnFault(state: AgentState, { excused, runsVrrp }: WatchedHost): string | null {
  const { vrrp, ipvs } = state;
  const [tracker] = listDownTrackers(state, excused);
  if (tracker !== undefined) return tracker;
  if (runsVrrp && !vrrp.alive) return 'its VRRP process is not responding';
  if (!ipvs.inSync && ipvs.error !== null) return `it cannot program its IPVS table: ${ipvs.error}`;
  const faulty = vrrp.instances.find(
    (own) => own.state === 'FAULT' && !own.trackers.some(({ isDown, role }) => isDown && !role),
  );
  if (faulty !== undefined) return `${faulty.name} is in FAULT: ${faulty.cause}`;
  const join = findJoinProblem(state);
  return join === null || join.isWithdrawn ? null : join.why;
}

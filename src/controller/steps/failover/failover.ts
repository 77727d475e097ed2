/**
 * Performs one planned failover from the controller:
 * 1. Waits until the next MASTER has copied the connection table, and prevents the other BACKUPs from becoming MASTER.
 * 2. Tells the MASTER to step down, and polls the old and the new MASTER. The old MASTER keeps serving its existing
 * connections for a while (its "lame-duck" period).
 * 3. Ends that period once the new MASTER has passed its test and has all connections.
 *
 * If lvsctl is killed, the agents complete the hand-over by themselves.
 */

import type { Address } from '../../../model/address.ts';
import { MAX_REFRESH_PERIOD_MS, SYNC_FLUSH_MS } from '../../../model/config/connection-sync.ts';
import type { AgentState, InstanceState, ResyncState } from '../../../model/status/agent-state.ts';
import {
  type HandOverProgress,
  NEW_HAND_OVER,
  updateHandOverProgress,
} from '../../../model/status/planned-failover-progress.ts';
import { isUnderWay } from '../../../model/status/resync.ts';
import { UNTRACKED_HINT } from '../../judge/diagnose/untracked-connections.ts';
import { formatInstanceNames } from '../../judge/verify/path-finding.ts';
import type { DirectorAgent } from '../../reach/director-agent.ts';
import { HostError, toHostFailure } from '../../reach/host-failure.ts';
import { type PollClock, pollUntil, SYSTEM_POLL_CLOCK } from '../../reach/poll-clock.ts';
import { formatConnectionCount } from '../drain/drain-messages.ts';
import { awaitResync, withResyncRequest } from './await-resync.ts';
import { listParts } from './batch-moves.ts';
import type { FailoverMove } from './failover-move.ts';
import { type Counts, type HandOverResult, toResyncOutcome } from './hand-over-result.ts';
import type { TakeoverVerdict } from './judge-takeover.ts';
import {
  countDoomedConnections,
  requestTemplates,
  type SessionStep,
  waitForConntrackd,
  waitForSourceNat,
} from './session-state.ts';
import { createUnsyncedCounter, type UnsyncedCount } from './unsynced-connections.ts';

/**
 * How long to wait for the chosen BACKUP to become MASTER. This timeout does not apply while the old MASTER reports
 * that it is still handing over, because its agent has its own timeout for that.
 */
const TAKEOVER_TIMEOUT_MS = 20_000;
const HOLD_MS = 30_000;
/**
 * The owner name that `lvsctl failover` uses when it forces a director to stay BACKUP. With this name, the command
 * later lifts only its own restrictions.
 */
const HOLD_OWNER = 'lvsctl failover';
/** The agents end a hand-over themselves much sooner. */
const MAX_HAND_OVER_MS = 3_600_000;
const POLL_MS = 200;
/**
 * How long to wait for IPVS connection sync to catch up. Without a resync, a director that has just started learns a
 * busy connection within one refresh period, and the kernel buffers sync entries for up to 3 s.
 */
const SYNC_TIMEOUT_MS = MAX_REFRESH_PERIOD_MS + 5_000;
const SYNC_POLL_MS = 500;
const CONNECTIONS_POLL_MS = 1_000;

const ALL_SYNCED: UnsyncedCount = { count: 0, isEstimate: false };

export interface HandOverOptions {
  readonly move: FailoverMove;
  readonly directors: ReadonlyMap<string, DirectorAgent>;
  /**
   * The addresses of the old MASTER. After the hand-over, the new MASTER forwards packets of connections that it does
   * not know yet to one of these addresses.
   */
  readonly oldAddresses: readonly Address[];
  /** The addresses of all directors. Their probes do not count as connections. */
  readonly directorAddresses?: readonly Address[];
  /**
   * How long to wait for connections to be synced to the new MASTER. With 0, lvsctl does not wait, and the agents
   * finish the hand-over by themselves.
   */
  readonly waitMs: number;
  /**
   * How long to wait for a resync of the new MASTER.
   * @default waitMs
   */
  readonly resyncWaitMs?: number;
  /** Asks whether to continue with a hand-over that would lose this many NAT connections. */
  readonly mayLose: (connections: number, isEstimate: boolean) => Promise<boolean>;
  /** Tests the new MASTER while the old one still accepts packets for the VIPs. */
  readonly test?: (() => Promise<TakeoverVerdict>) | undefined;
  /** Leaves the end of the lame-duck period to the agents, because a provider may not have moved the address yet. */
  readonly keepsLameDuck?: boolean;
  readonly doing: (director: string, what: string) => void;
  readonly warn: (message: string) => void;
  readonly stopping: () => boolean;
  /**
   * The clock for polling.
   * @default the system clock
   */
  readonly time?: PollClock;
}

/**
 * Moves the MASTER role from one director to another.
 * @throws HostError, ConnectionFailure
 */
export async function handOver(options: HandOverOptions): Promise<HandOverResult> {
  const { move, mayLose, waitMs, resyncWaitMs = waitMs, stopping } = options;
  if (resyncWaitMs > 0) await requestTemplates(toStep(options));
  const before = await waitForResync(options, resyncWaitMs);
  if (before.some(isUnderWay) && stopping()) return toFailedResult(`interrupted, so ${move.from} stays MASTER`);
  const lost = await countLosses(options);
  if (lost.count > 0 && !(await mayLose(lost.count, lost.isEstimate))) return { outcome: 'refused', ...toCounts(lost) };
  const held = new Set(move.others);
  try {
    await holdOtherBackups(options, held);
    return await moveRole(options, before, lost);
  } finally {
    await releaseHolds(options, held);
  }
}

async function moveRole(
  options: HandOverOptions,
  before: readonly ResyncState[],
  lost: UnsyncedCount,
): Promise<HandOverResult> {
  const { move, waitMs, resyncWaitMs = waitMs } = options;
  const doomed = await countDoomedConnections(toStep(options));
  const transfer = await transferRole(options);
  if (transfer.outcome === 'failed') return transfer;
  const { problems = [], warnings = [] } = (await options.test?.()) ?? {};
  if (problems.length > 0) return { ...toFailedResult(problems.join('; ')), isUnfit: true };
  const { left, after } = waitMs > 0 ? await finishHandOver(options, resyncWaitMs) : { after: [] };
  const outcomes = [doomed, ...(waitMs > 0 ? [await waitForSourceNat(toStep(options), waitMs)] : [])];
  const reset = outcomes.reduce((sum, own) => sum + own.reset, 0);
  const done = {
    outcome: 'done',
    seconds: transfer.seconds,
    ...(reset > 0 && { reset }),
    ...toResyncOutcome(move, before, after, [...warnings, ...outcomes.flatMap(({ caveats }) => caveats)]),
  } as const;
  if (left?.isUnknown) return { ...done, left: null, ...toCounts(lost), uncounted: true };
  return { ...done, left: left?.count ?? null, ...toCounts(lost, left) };
}

function toCounts(lost: UnsyncedCount, left?: UnsyncedCount): Counts {
  return { lost: lost.count, ...((lost.isEstimate || left?.isEstimate) && { estimated: true }) };
}

function toStep({ move, directors, doing, time = SYSTEM_POLL_CLOCK }: HandOverOptions): SessionStep {
  return { move, doing, time, old: getAgent(directors, move.from), successor: getAgent(directors, move.to) };
}

/** Counts the connections that no relay can save, and that the next MASTER does not learn in time. */
async function countLosses(options: HandOverOptions): Promise<UnsyncedCount> {
  const { translated, hasConntrackd } = options.move;
  const nat = translated.length === 0 ? ALL_SYNCED : await waitForConnectionSync(options);
  if (!hasConntrackd) return nat;
  const routed = await waitForConntrackd(toStep(options));
  if (routed.count > 0)
    options.warn(`conntrackd has not copied all connections to ${options.move.to}: ${UNTRACKED_HINT}`);
  return { count: nat.count + routed.count, isEstimate: nat.isEstimate || (routed.count > 0 && routed.isEstimate) };
}

/** @returns the next MASTER's resync from the old one, unless it is complete */
async function waitForResync(options: HandOverOptions, timeoutMs: number): Promise<ResyncState[]> {
  const { move, directors, doing, stopping, time } = options;
  const resyncs = await awaitResync({
    time,
    stopping,
    timeoutMs,
    readState: () => getAgent(directors, move.to).state(),
    doing: (what) => doing(move.to, what),
  });
  return resyncs.filter(({ director }) => director === move.from);
}

/** Waits until the new MASTER no longer needs the old one, and then releases that. */
async function finishHandOver(
  options: HandOverOptions,
  resyncWaitMs: number,
): Promise<{ readonly left?: UnsyncedCount; readonly after: readonly ResyncState[] }> {
  const left = await waitForRelayedConnections(options);
  // The takeover or the count can start another resync, and only a lame duck still offers its entries.
  const after = await waitForResync(options, left.count === 0 ? resyncWaitMs : 0);
  // An estimate can miss a few connections, so the agents then end the relay themselves.
  const isFinished = left.count === 0 && !left.isEstimate && !after.some(isUnderWay);
  if (isFinished && !options.keepsLameDuck) await endRelay(options);
  return { left, after };
}

/**
 * Waits for NAT connections to be synced to the next MASTER. A connection that is not synced is lost, because
 * realservers send their replies to the gateway address, which also moves to the next MASTER.
 * @returns the connections that are still not synced
 */
function waitForConnectionSync(options: HandOverOptions): Promise<UnsyncedCount> {
  const { move, old, successor, doing, time } = toStep(options);
  return pollUntil({
    time,
    intervalMs: SYNC_POLL_MS,
    timeoutMs: SYNC_TIMEOUT_MS,
    read: withResyncRequest(
      successor,
      time,
      createUnsyncedCounter({
        old,
        successor,
        listeners: move.translated,
        directorAddresses: options.directorAddresses,
        time,
      }),
    ),
    isDone: ({ count }) => count === 0,
    onWait: ({ count, isEstimate }) =>
      doing(move.to, `waiting for ${formatConnectionCount(count, isEstimate)} to sync from ${move.from}`),
  });
}

/**
 * Prevents the other BACKUPs from becoming MASTER during the hand-over.
 * @param held - loses the directors whose agent refuses, as an older one does
 */
async function holdOtherBackups({ move, directors }: HandOverOptions, held: Set<string>): Promise<void> {
  const hold = { owner: HOLD_OWNER, forMs: HOLD_MS, reason: `failover to ${move.to}` };
  const bodies = move.instances.map((instance) => ({ instance, ...hold }));
  const post = (name: string) => getAgent(directors, name).post('/v1/hold', ...bodies);
  const forget = (name: string) => (error: unknown) => {
    ignoreHostError(error);
    held.delete(name);
  };
  await Promise.all(move.others.map((name) => post(name).catch(forget(name))));
}

async function releaseHolds({ move, directors, warn }: HandOverOptions, held: ReadonlySet<string>): Promise<void> {
  const bodies = move.instances.map((instance) => ({ instance, owner: HOLD_OWNER }));
  const release = async (name: string): Promise<void> => {
    try {
      await getAgent(directors, name).post('/v1/release', ...bodies);
    } catch (error) {
      if (!held.has(name)) return;
      const cause = toHostFailure(name, error).message;
      warn(`${name}: it may stay BACKUP for up to ${HOLD_MS / 1_000} s, because its hold was not ended: ${cause}`);
    }
  };
  await Promise.all(move.others.map(release));
}

type TransferResult =
  { readonly outcome: 'taken'; readonly seconds: number } | Extract<HandOverResult, { outcome: 'failed' }>;

async function transferRole(options: HandOverOptions): Promise<TransferResult> {
  const { move, old, successor, doing, time } = toStep(options);
  // The first member of a sync group takes the others with it.
  const leaders = listParts(move).flatMap(({ instances }) => instances.slice(0, 1));
  doing(move.from, `handing ${formatInstanceNames(move.instances)} over to ${move.to}`);
  await old.post('/v1/yield', ...leaders.map((instance) => ({ instance }))).catch(async (error: unknown) => {
    // A preemption or a takeover may have come first. The new MASTER then decides the result.
    const state = error instanceof HostError ? await old.state('quick').catch(() => null) : null;
    const isKept = (name: string): boolean =>
      state === null || (getRole(state, name) === 'MASTER' && findInstance(state, name)?.handingOver === undefined);
    if (leaders.some(isKept)) throw error;
  });
  const startMs = time.now();
  const progress = new Map<string, HandOverProgress>();
  const findFailure = (name: string, before: AgentState, after: AgentState, elapsedMs: number): string | undefined => {
    const instance = findInstance(before, name);
    if (instance !== undefined)
      progress.set(name, updateHandOverProgress(progress.get(name) ?? NEW_HAND_OVER, instance, elapsedMs));
    if (progress.get(name)?.outcome === 'kept')
      return `${move.from} is still MASTER of ${name}: ${instance?.cause}; ${describeSuccessorState(after, name)}`;
    if (elapsedMs <= TAKEOVER_TIMEOUT_MS || instance?.handingOver !== undefined) return undefined;
    return `${move.to} did not become MASTER of ${name}: ${describeSuccessorState(after, name)}`;
  };
  const read = async (): Promise<TransferResult | null> => {
    const [before, after] = await Promise.all([old.state(), successor.state()]);
    const elapsedMs = time.now() - startMs;
    const open = listParts(move).filter(({ instances }) => instances.some((name) => getRole(after, name) !== 'MASTER'));
    if (open.length === 0) return { outcome: 'taken', seconds: Math.round(elapsedMs / 10) / 100 };
    const failures = open.flatMap(({ instances: [name = ''] }) => findFailure(name, before, after, elapsedMs) ?? []);
    if (failures.length < open.length) return null;
    const movedCount = leaders.length - open.length;
    const count = move.parts
      ? `; ${movedCount} of the ${leaders.length} instances or sync groups in this batch moved`
      : '';
    return toFailedResult(`${failures[0]}${count}`);
  };
  const result = await pollUntil({ time, intervalMs: POLL_MS, timeoutMs: MAX_HAND_OVER_MS, read });
  return (
    result ?? toFailedResult(`${move.from} is still handing ${formatInstanceNames(leaders)} over; see lvsctl status`)
  );
}

function describeSuccessorState(state: AgentState, name: string): string {
  const instance = findInstance(state, name);
  if (instance === undefined) return `${state.director} does not report this instance`;
  const why = instance.waitingFor === null ? instance.cause : `waiting for ${instance.waitingFor}`;
  return `${state.director} is ${instance.state} (${why})`;
}

/**
 * Waits after a hand-over until IPVS has synced the old MASTER's connections to the new MASTER. Until then, the new
 * MASTER forwards their packets to the old MASTER.
 * @returns the connections that are still not synced
 */
async function waitForRelayedConnections(options: HandOverOptions): Promise<UnsyncedCount> {
  const { move, directors, oldAddresses, waitMs, doing, stopping, time = SYSTEM_POLL_CLOCK } = options;
  const [old, successor] = [getAgent(directors, move.from), getAgent(directors, move.to)];
  // NAT connections are not counted again, so this alone keeps the last one from being lost in a power-off.
  if (move.relayed.length + move.translated.length > 0) await time.pause(SYNC_FLUSH_MS);
  const query = {
    old,
    successor,
    listeners: move.relayed,
    oldAddresses,
    directorAddresses: options.directorAddresses,
    time,
  };
  const count = withResyncRequest(successor, time, createUnsyncedCounter(query));
  return pollUntil({
    time,
    intervalMs: CONNECTIONS_POLL_MS,
    timeoutMs: waitMs,
    read: () => (move.relayed.length === 0 ? ALL_SYNCED : count()),
    isDone: (unsynced) => unsynced.count === 0 || unsynced.isUnknown || stopping(),
    onWait: (unsynced) =>
      doing(
        move.to,
        `relaying ${formatConnectionCount(unsynced.count, unsynced.isEstimate)} to ${move.from} until ${unsynced.count === 1 ? 'it is' : 'they are'} synced`,
      ),
  });
}

/**
 * Ends the last phase of a hand-over, in which the new MASTER forwards unsynced connections to the old MASTER. Both
 * directors are told to stop. Errors from the agents are ignored, because older agents neither support nor need these
 * requests. SSH errors are thrown.
 */
async function endRelay({ move, directors }: HandOverOptions): Promise<void> {
  // Ending relays takes a second, so the first request names them all. An agent before 0.12.0 ignores `others`.
  const [instance, ...others] = move.instances;
  const rest = others.map((other) => ({ instance: other }));
  await getAgent(directors, move.to)
    .post('/v1/relay/end', { instance, others }, ...rest)
    .catch(ignoreHostError);
  await getAgent(directors, move.from)
    .post('/v1/lame-duck/end', { instance }, ...rest)
    .catch(ignoreHostError);
}

function ignoreHostError(error: unknown): void {
  if (!(error instanceof HostError)) throw error;
}

function toFailedResult(message: string): Extract<HandOverResult, { outcome: 'failed' }> {
  return { outcome: 'failed', message };
}

export function getAgent(directors: ReadonlyMap<string, DirectorAgent>, name: string): DirectorAgent {
  const agent = directors.get(name);
  if (agent === undefined) throw new RangeError(`no connection to ${name}`);
  return agent;
}

function getRole(state: AgentState, name: string): string | undefined {
  return findInstance(state, name)?.state;
}

function findInstance(state: AgentState, name: string): InstanceState | undefined {
  return state.vrrp.instances.find((instance) => instance.name === name);
}

/**
 * The cluster verification that the commands share. It polls the directors until their state has settled, and then
 * tests the paths.
 */

import type { Config } from '../../../model/config/config.ts';
import { type Finding, grade, hasCode, type VerificationReport } from '../../../model/finding.ts';
import { formatCount } from '../../../model/input-limits.ts';
import { type DirectorView, isRead, type UnreadDirector } from '../../../model/status/director-view.ts';
import { createDirectorAgent, runNewChecks } from '../../reach/director-agent.ts';
import { toHostFailure } from '../../reach/host-failure.ts';
import { orLate, type PollClock, pollUntil, SYSTEM_POLL_CLOCK } from '../../reach/poll-clock.ts';
import type { Connection } from '../../transport/ssh/connection.ts';
import { toFinding } from './path-finding.ts';
import { type PathSample, samplePaths } from './path-sample.ts';
import { type PathVerificationOptions, selectPaths, verifyHandshakes, verifyPaths } from './path-verification.ts';
import { listUnsettledChecks } from './service-state.ts';
import { createSettleTimes } from './settle-times.ts';
import { type Verification, verifyState } from './state-verification.ts';
import { type ChangeHistory, isWorthWaitingFor, judgeVerification } from './verdict.ts';

const POLL_MS = 200;
/** How much longer than the awaited directors another one may take to answer. */
const PATIENCE_MS = 1_500;

export interface ClusterAccess {
  readonly config: Config;
  /** The open connections to directors and realservers, by host name. A host without one is not verified. */
  readonly connections: ReadonlyMap<string, Connection>;
  readonly signal?: AbortSignal | undefined;
  /** The hosts that a verdict is about. Any other host counts as unread if it answers late. @default all hosts */
  readonly awaited?: readonly string[] | undefined;
  /** The directors whose agent hung when the command began. They get no more time than at that first read. */
  readonly hung?: readonly UnreadDirector[];
  /** @default the system clock */
  readonly time?: PollClock | undefined;
  /** @default verifyPaths */
  readonly testPaths?: typeof verifyPaths | undefined;
}

export interface VerificationOptions {
  /** The paths to test, or false for the state part only. The default is a sample through all responding directors. */
  readonly paths?: false | Partial<Pick<PathVerificationOptions, 'directors' | 'services' | 'realservers'>>;
  /** Whether to look at the handshakes of clients also in the services that `paths` leaves out. */
  readonly watchesAllTraffic?: boolean;
  /** Selects the findings that are worth waiting for. The default is all failures and pending results. */
  readonly isAwaited?: (finding: Finding, state: Verification) => boolean;
  /** Whether to wait until failed checks have had time to recover, because a realserver has just been repaired. */
  readonly awaitsRecovery?: boolean;
  /** The director on which to wait for checks that are new or coming up. The agent probes no realserver that is down. */
  readonly awaitsChecksOn?: string;
  readonly onWait?: (finding: Finding) => void;
}

/** Verifies the cluster. A host that cannot be read gives a `not-verified` finding. Throws only if `signal` aborts. */
export async function verifyCluster(access: ClusterAccess, options: VerificationOptions = {}): Promise<Verification> {
  const { paths = {}, watchesAllTraffic } = options;
  const { findings, views } = await waitUntilSettled(access, options);
  const responding = views.filter(isRead).map(({ director }) => director);
  const more = await Promise.all([
    paths ? verifyClusterPaths(access, { directors: responding, ...paths }) : [],
    watchesAllTraffic ? verifyHandshakes(access, views, paths === false ? [] : (paths.services ?? [])) : [],
  ]);
  return { findings: [...findings, ...more.flat()], views };
}

/** Verifies the cluster at the end of a command, and decides whether the command may report success. */
export async function verifyOutcome(
  access: ClusterAccess,
  options: Omit<VerificationOptions, 'isAwaited'> = {},
  history: ChangeHistory = {},
): Promise<VerificationReport> {
  const verification = await verifyCluster(access, {
    ...options,
    isAwaited: (finding, { views }) => isWorthWaitingFor(access.config, finding, views, history),
  });
  return judgeVerification(access.config, verification, history);
}

/**
 * Runs only the path part of the verification.
 * @param sample - by default, all paths of named realservers, or else a random sample
 */
export async function verifyClusterPaths(
  { config, connections, signal, awaited, testPaths = verifyPaths }: ClusterAccess,
  scope: Pick<PathVerificationOptions, 'directors' | 'services' | 'realservers' | 'views'>,
  sample?: PathSample,
): Promise<Finding[]> {
  if (scope.directors.length === 0) return [];
  const { omitted, tested, total } =
    sample ?? samplePaths(selectPaths(config.services, scope), () => scope.realservers !== undefined);
  const options = { ...scope, connections, awaited, ...(signal ? { signal } : {}) };
  if (tested === total) return testPaths(options);
  const message = `tested ${formatCount(tested)} of ${formatCount(total)} paths: ${sample ? 'all that the change can affect, and ' : ''}a random sample; lvsctl doctor tests all`;
  return [
    ...scope.directors.map((director) => toFinding(director, { code: 'path.sampled', message })),
    ...(await testPaths({ ...options, omitted })),
  ];
}

async function waitUntilSettled(access: ClusterAccess, options: VerificationOptions): Promise<Verification> {
  const { config, signal, time = SYSTEM_POLL_CLOCK } = access;
  const { isAwaited = () => true, awaitsRecovery = false, awaitsChecksOn, onWait } = options;
  const getSettleMs = createSettleTimes(config, awaitsRecovery);
  const firstSeenMs = new Map<string, number>();
  const hurried = new Set<string>();
  const read = async () => {
    const views = await readDirectors(access);
    signal?.throwIfAborted();
    const state = {
      findings: verifyState(config, views).filter((finding) => grade(finding, 'verify') !== 'ignore'),
      views,
    };
    // Each finding code has its own timeout, because one finding can follow another: a failed check, then a FAULT.
    const unsettled = [...state.findings, ...findUnsettledChecks(views, awaitsChecksOn)].filter((finding) => {
      const sinceMs = firstSeenMs.get(finding.code) ?? time.now();
      if (time.now() - sinceMs >= getSettleMs(finding) || !isAwaited(finding, state)) return false;
      firstSeenMs.set(finding.code, sinceMs);
      return true;
    });
    if (unsettled[0] !== undefined) onWait?.(unsettled[0]);
    for (const finding of unsettled) {
      if (!hasCode(finding, 'state.check_pending') || finding.director === null || hurried.has(finding.director))
        continue;
      hurried.add(finding.director);
      const connection = access.connections.get(finding.director);
      if (connection !== undefined) await runNewChecks(finding.director, connection, access.signal);
    }
    return { state, isSettled: unsettled.length === 0 };
  };
  return (
    await pollUntil({ time, intervalMs: POLL_MS, timeoutMs: Infinity, read, isDone: ({ isSettled }) => isSettled })
  ).state;
}

function findUnsettledChecks(views: readonly DirectorView[], director: string | undefined): Finding[] {
  const view = views.filter(isRead).find((candidate) => candidate.director === director);
  return view === undefined ? [] : listUnsettledChecks(view.director, view.state);
}

/** The reads that have had no answer in time. Another read of that director would only wait behind them. */
const lateReads = new WeakSet<Connection>();

export function readDirectors(access: ClusterAccess, patienceMs = PATIENCE_MS): Promise<DirectorView[]> {
  const { config, connections, signal, awaited } = access;
  const isAwaited = (director: string): boolean => awaited?.includes(director) ?? true;
  const reads = config.directors.map(({ name: director }) => {
    const connection = connections.get(director);
    const unread = (silence: string): DirectorView => ({ director, silence });
    if (connection === undefined) return { view: unread('this run has no connection to it') };
    const late = unread('it does not answer');
    if (!isAwaited(director) && lateReads.has(connection)) return { view: late };
    const view = createDirectorAgent(director, connection, signal)
      .state(isAwaited(director) && !access.hung?.some((own) => own.director === director) ? 'patient' : 'quick')
      .then(
        (state): DirectorView => ({ director, state }),
        (error: unknown) => unread(toHostFailure(director, error).message.replace(`${director}: `, '')),
      )
      .finally(() => lateReads.delete(connection));
    const giveUp = (): DirectorView => {
      lateReads.add(connection);
      return late;
    };
    return isAwaited(director) ? { view } : { view, giveUp };
  });
  const first = Promise.all(reads.map(({ view, giveUp }) => giveUp ?? view));
  return Promise.all(
    reads.map(({ view, giveUp }) => (giveUp ? first.then(() => orLate(view, patienceMs, giveUp)) : view)),
  );
}

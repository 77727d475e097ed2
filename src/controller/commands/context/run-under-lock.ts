/** Runs work on hosts while holding the cluster lock, with progress output, run history and Ctrl-C handling. */

import type { Config } from '../../../model/config/config.ts';
import { formatQuantity } from '../../../model/input-limits.ts';
import type { ClusterSnapshot } from '../../judge/plan/cluster-snapshot.ts';
import type { ClusterContext } from '../../judge/plan/plan.ts';
import type { Output } from '../../output/output.ts';
import { createProgress, type LiveProgressFactory } from '../../output/progress.ts';
import { rethrowOwnerConflict } from '../../reach/cluster-ownership.ts';
import { type HostFailure, toHostFailure } from '../../reach/host-failure.ts';
import { acquireLock, type Lock } from '../../reach/lock.ts';
import { type HostSnapshot, rereadHosts } from '../../reach/read-hosts.ts';
import { createRedactor } from '../../reach/records/find-secrets.ts';
import type { RunEvent } from '../../steps/run/progress-event.ts';
import type { HostRun, Run } from '../../steps/run/run.ts';
import { openRunHistory, type RunHistoryWriter } from '../../steps/run/run-history.ts';
import { undoAbandonedTrials } from '../../steps/update-directors/trials.ts';
import type { Connect, Connection, HostConnection } from '../../transport/ssh/connection.ts';
import { handleInterrupts, type Interrupt } from './interrupt-handler.ts';
import { toLockFailure } from './lock-failure.ts';
import { createLockHolder } from './operator-identity-and-prompt.ts';
import { shareRun } from './share-run.ts';

export interface LockedRunOptions extends ExcludedDirectors {
  /** The purpose of the run, shown to other runs that wait for the lock. */
  readonly why: string;
  readonly config: Config;
  readonly hostSnapshots: readonly HostSnapshot[];
  readonly shared: ClusterContext;
  /** Recomputes the desired state from the facts that were read under the lock. */
  readonly rebuild?: (hostSnapshots: readonly HostSnapshot[]) => ClusterSnapshot;
  /** Repeats the safety checks on the facts that were read under the lock. It throws to cancel the work. */
  readonly recheck?: (now: ClusterSnapshot) => void;
  /** Directors that the run skips. */
  readonly absent: readonly string[];
  /** Opens a new SSH connection, for work that must test whether a host is still reachable. */
  readonly connect?: Connect;
  /** Renders the hosts' progress on a terminal. */
  readonly live?: LiveProgressFactory;
  /** How long to wait for another run to release the lock. */
  readonly lockWaitMs?: number | undefined;
  /** The interrupt handler of the enclosing run, such as a playbook. */
  readonly interrupt?: Interrupt;
  /** Set if the work removes the folder in which the run would share its progress. */
  readonly removesAgents?: true;
}

/** Locks all reachable directors, ends abandoned trials, reads the hosts again, and then runs `work`. */
export async function runUnderLock<Result extends string | { readonly ended: string }>(
  options: LockedRunOptions,
  output: Output,
  work: (run: Run) => Promise<Result>,
): Promise<Result> {
  const { why, config, hostSnapshots, absent, connect, lockWaitMs } = options;
  const present = hostSnapshots.flatMap((reading) => ('connection' in reading ? [reading] : []));
  const directors = present.filter(({ target }) => target.wanted.director !== null).map(({ connection }) => connection);
  const progress = createProgress(output, { live: options.live });
  const interrupt =
    options.interrupt ??
    handleInterrupts(() => progress.line('stopping after the current host; press Ctrl-C again to stop immediately'));
  const endInterrupt = options.interrupt === undefined ? interrupt.end : () => {};
  const holder = createLockHolder(why);
  const lock = await lockWithExcludedDirectors(
    options,
    (line) => progress.line(line),
    (others) =>
      acquireLock([...directors, ...others], holder, {
        signal: interrupt.first,
        onWait: (host, reason) => progress.doing(host, reason),
        ...(lockWaitMs === undefined ? {} : { waitMs: lockWaitMs }),
      }),
  ).catch((error: unknown) => {
    endInterrupt();
    progress.end();
    throw toLockFailure(error, interrupt.first);
  });
  const hosts = hostSnapshots.map(({ target }) => target.wanted.host);
  const journal = openRunHistory({ cluster: config.cluster, why, who: holder.who, hosts });
  const mask = createRedactor(config);
  const warnings: string[] = [];
  let ended = 'done';
  let failure: string | undefined;
  const endSharing = shareRun(() => (options.removesAgents ? [] : directors));
  try {
    recordUnreadableHosts(hostSnapshots, journal);
    const now = await readUnderLock(options, (host, what) => progress.doing(host, what));
    const result = await work({
      shared: now.shared,
      hosts: now.hostSnapshots.flatMap((reading) =>
        'facts' in reading && !absent.includes(reading.target.wanted.host) ? [createHostRun(reading)] : [],
      ),
      absent,
      ...(connect ? { connect } : {}),
      signature: `${holder.who}: ${why}`,
      mask,
      emit: (event) => {
        const masked = event.type === 'failed' ? { ...event, message: mask(event.message) } : event;
        if (masked.type === 'failed') [ended, failure] = ['failed', masked.message];
        journal.write(masked);
        if (event.type === 'warning') warnings.push(mask(event.message));
        showRunEvent(masked, progress);
      },
      signal: interrupt.signal,
      stopping: interrupt.stopping,
    });
    failure ??= describeFailure(typeof result === 'string' ? result : result.ended);
    return result;
  } catch (error) {
    failure = mask((error as Error).message);
    throw error;
  } finally {
    journal.write({ type: 'end', ended: interrupt.stopping() ? 'stopped' : ended });
    journal.close();
    progress.end();
    // Warnings are printed last, so that the progress lines do not push them off the screen.
    for (const warning of warnings) output.warn(warning);
    endInterrupt();
    await endSharing(failure);
    await lock.release();
  }
}

/** A run can fail without a failed host, for example in its verification. */
function describeFailure(ended: string): string | undefined {
  if (ended === 'done') return undefined;
  return ended === 'stopped' ? 'it was interrupted' : 'it has failed; its output says why';
}

async function readUnderLock(
  { config, hostSnapshots, shared, rebuild, recheck }: LockedRunOptions,
  report: (host: string, what: string) => void,
): Promise<ClusterSnapshot> {
  const [release = null] = [shared.releases.x64, shared.releases.arm64].flatMap((item) =>
    'hash' in item ? [item.hash] : [],
  );
  const read = async (): Promise<ClusterSnapshot> => {
    const now = await rereadHosts(hostSnapshots, release);
    return rebuild?.(now) ?? { config, hostSnapshots: now, shared };
  };
  const found = await read();
  recheck?.(found);
  return (await undoAbandonedTrials(found.hostSnapshots, report)) ? read() : found;
}

/** Marks each unreadable host as failed in the run history, so that `--limit @failed` selects it. */
function recordUnreadableHosts(hostSnapshots: readonly HostSnapshot[], journal: RunHistoryWriter): void {
  for (const reading of hostSnapshots) {
    if (!('failure' in reading)) continue;
    const { host, message, hints } = reading.failure;
    journal.write({ type: 'failed', host, message, hints });
  }
}

function createHostRun({ target, connection, facts }: Extract<HostSnapshot, { facts: unknown }>): HostRun {
  return { target, connection, facts, ok: 1, changed: 0, failure: null, activity: '' };
}

function showRunEvent(event: RunEvent, progress: ReturnType<typeof createProgress>): void {
  if (event.type === 'doing') progress.doing(event.host, event.what);
  if (event.type === 'step' && event.done !== undefined) progress.doing(event.host, event.done);
  if (event.type === 'failed')
    progress.done(event.host, joinHints(stripHostPrefix(event.host, event.message), event.hints), 'bad');
  if (event.type === 'changed') {
    const count = event.changes.length;
    progress.done(
      event.host,
      count === 0 ? event.what : `${event.what} (${formatQuantity(count, 'change')})`,
      'changed',
    );
  }
}

function joinHints(message: string, hints: readonly string[]): string {
  return hints.reduce((text, hint) => `${text.replace(/\.$/, '')}; ${hint}`, message);
}

/** Removes the host name from a message, because the progress line already starts with it. */
function stripHostPrefix(host: string, message: string): string {
  if (message.startsWith(`${host}: `)) return message.slice(host.length + 2);
  return message.startsWith(`${host} (`) ? message.slice(host.length + 2).replace('):', ':') : message;
}

/** This is short, because a director that `--limit` excludes is often down. */
const CONNECT_TIMEOUT_MS = 5_000;

export interface ExcludedDirectors {
  /** The directors that `--limit` excludes. The run locks them, but does not read or change them. */
  readonly excludedDirectors?: readonly HostConnection[];
  readonly connect?: Connect;
}

/**
 * Acquires the cluster lock on all directors, including those that `--limit` excludes. An excluded director that is
 * unreachable is reported and skipped.
 * @param acquire - receives the connections to the excluded directors, and must lock both them and the selected
 * directors
 */
async function lockWithExcludedDirectors(
  { excludedDirectors = [], connect }: ExcludedDirectors,
  printLine: (line: string) => void,
  acquire: (others: readonly Connection[]) => Promise<Lock>,
): Promise<Lock> {
  const failures: HostFailure[] = [];
  const tryConnect = async (host: HostConnection): Promise<Connection | undefined> =>
    connect?.(host, { connectTimeoutMs: CONNECT_TIMEOUT_MS }).catch((error: unknown) => {
      failures.push(toHostFailure(host.name, error));
      return undefined;
    });
  const others = (await Promise.all(excludedDirectors.map(tryConnect))).filter(
    (connection) => connection !== undefined,
  );
  const close = () => Promise.allSettled(others.map((connection) => connection.close()));
  try {
    failures.forEach(rethrowOwnerConflict);
    for (const { message } of failures) printLine(`continuing without the lock on an excluded director: ${message}`);
    const lock = await acquire(others);
    return { release: () => lock.release().finally(close) };
  } catch (error) {
    await close();
    throw error;
  }
}

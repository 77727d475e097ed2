/**
 * The cluster lock is a folder in /run on each director. Directors are locked in name order, so that two runs cannot
 * deadlock. The lock stores the process ID and start time of the shell that acquired it. If the run, the connection or
 * the host dies, that shell dies too, and the next run takes over the lock. A run that finds the lock taken waits
 * briefly, because the shell of a killed or disconnected run may still be exiting.
 */
import { LOCK_FOLDER as FOLDER } from '../host/facts/lock-paths.ts';
import { extractErrorCause, suggestRemedy } from '../transport/shell/error-cause.ts';
import type { Connection } from '../transport/ssh/connection.ts';
import { HostError } from './host-failure.ts';
import {
  buildAcquireScript,
  buildBreakScript,
  buildEndedScript,
  buildInspectScript,
  buildReleaseScript,
  buildSweepScript,
  HOLDER_STATES,
} from './lock-script.ts';
import { pollUntil } from './poll-clock.ts';
import type { HostSnapshot } from './read-hosts.ts';

const DEFAULT_WAIT_MS = 20_000;
const POLL_MS = 1_000;

/**
 * The environment variable through which `maintain --local` shares its lock with its command. An lvsctl command that
 * finds this token on a director works under that lock and leaves it in place.
 */
export const LOCK_TOKEN_VARIABLE = 'LVSCTL_LOCK_TOKEN';

export interface LockHolder {
  /** Uniquely identifies the run. */
  readonly token: string;
  /** The user who holds the lock, as user@machine. */
  readonly who: string;
  /** Since when the lock has been held, in ISO 8601 format. */
  readonly since: string;
  readonly why: string;
}

export class LockHeldError extends Error {
  readonly hints: readonly string[];

  constructor(host: string, { who, since, why }: Partial<LockHolder>) {
    super(
      `${host}: the cluster is locked by ${who ?? 'an unknown user'} since ${since ?? 'an unknown time'} (${why ?? 'no reason given'})`,
    );
    this.name = 'LockHeldError';
    this.hints = [
      'wait for the lock with --lock-wait 10m, or inspect it with lvsctl lock status; if that run hangs, use lvsctl lock release --force',
    ];
  }
}

export interface Lock {
  /**
   * Releases the acquired locks. On an unreachable host, the lock remains until the host reboots or a later run detects
   * that the lock is stale.
   */
  release(): Promise<void>;
}

export interface LockOptions {
  /** The folder that represents the lock. @default the folder of the cluster lock */
  readonly folder?: string;
  /** How long to wait for another run to release the lock. @default 20000 */
  readonly waitMs?: number;
  readonly signal?: AbortSignal;
  /** Called with a progress message, once for each director whose lock is busy. */
  readonly onWait?: (host: string, why: string) => void;
}

/**
 * Acquires the lock on every director, one after another.
 * @throws LockHeldError, HostError or ConnectionFailure, after releasing the locks acquired so far
 */
export async function acquireLock(
  directors: readonly Connection[],
  holder: LockHolder,
  options: LockOptions = {},
): Promise<Lock> {
  const ordered = [...directors].sort((a, b) => (a.host.name < b.host.name ? -1 : 1));
  const acquired: Connection[] = [];
  const { folder = FOLDER } = options;
  const release = async () => {
    await Promise.all(acquired.map((connection) => unlock(connection, buildReleaseScript(folder, holder.token))));
  };
  try {
    for (const connection of ordered) {
      await acquireOnHost(connection, holder, options);
      acquired.push(connection);
    }
  } catch (error) {
    await release();
    throw error;
  }
  return { release };
}

/**
 * Moves a run's lock to its new connection to a director. The shell of the old one may still hold it.
 * @returns null if an operator has ended the run with `lock release --force`
 * @throws LockHeldError, HostError, ConnectionFailure
 */
export async function replaceLock(connection: Connection, holder: LockHolder): Promise<Lock | null> {
  const { steps } = await connection.runScript([{ name: 'ended', text: buildEndedScript(FOLDER, holder.token) }]);
  if (steps[0]?.stdout.includes('ended')) return null;
  await unlock(connection, buildReleaseScript(FOLDER, holder.token));
  return acquireLock([connection], holder, { waitMs: 0 });
}

async function acquireOnHost(connection: Connection, holder: LockHolder, options: LockOptions): Promise<void> {
  const { waitMs = DEFAULT_WAIT_MS, signal, onWait } = options;
  const host = connection.host.name;
  const other = await pollUntil({
    signal,
    intervalMs: POLL_MS,
    timeoutMs: waitMs,
    read: () => tryAcquire(connection, holder, options),
    isDone: (owner) => owner === null || isSharedWithUs(owner),
    onWait: (owner, isFirst) =>
      isFirst &&
      onWait?.(
        host,
        `waiting for the lock held by ${owner?.who ?? 'an unknown user'} (${owner?.why ?? 'no reason given'})`,
      ),
  });
  if (other !== null && !isSharedWithUs(other)) throw new LockHeldError(host, other);
}

function isSharedWithUs({ token }: Partial<LockHolder>): boolean {
  return token !== undefined && token === process.env[LOCK_TOKEN_VARIABLE];
}

/** Tries once to acquire the lock on a director. Returns null on success, otherwise the current holder of the lock. */
async function tryAcquire(
  connection: Connection,
  holder: LockHolder,
  { signal, folder = FOLDER }: LockOptions,
): Promise<Partial<LockHolder> | null> {
  const line = JSON.stringify(holder).replaceAll("'", '’');
  const steps = [{ name: 'lock', text: buildAcquireScript(folder, line) }];
  const result = await connection.runScript(steps, signal ? { signal } : {});
  if (result.failed) {
    const cause = extractErrorCause(result.failed.stderr);
    throw new HostError(connection.host.name, `cannot create the lock ${folder}: ${cause}`, [
      suggestRemedy(cause) ?? 'Fix this on the host, then try again.',
    ]);
  }
  const [status, found = ''] = (result.steps[0]?.stdout ?? '').split('\n');
  return status === 'held' ? parseHolder(found) : null;
}

export interface LockStatus {
  readonly holder: Partial<LockHolder>;
  readonly shell: (typeof HOLDER_STATES)[number];
}

/**
 * Returns the state of the lock on a director, or null if the director is not locked.
 * @throws HostError, ConnectionFailure
 */
export async function inspectLock(connection: Connection): Promise<LockStatus | null> {
  const { steps, failed } = await connection.runScript([{ name: 'lock', text: buildInspectScript(FOLDER) }]);
  if (failed) throw new HostError(connection.host.name, `cannot read the lock: ${extractErrorCause(failed.stderr)}`);
  const [status = '', line = ''] = (steps[0]?.stdout ?? '').split('\n');
  const shell = HOLDER_STATES.find((state) => state === status);
  return shell === undefined ? null : { shell, holder: parseHolder(line) };
}

/**
 * Removes the lock regardless of its holder. A run that is still active loses its connection to this director.
 * @throws HostError, ConnectionFailure
 */
export async function breakLock(connection: Connection): Promise<void> {
  const { failed } = await connection.runScript([{ name: 'lock', text: buildBreakScript(FOLDER) }]);
  if (failed) throw new HostError(connection.host.name, `cannot remove the lock: ${extractErrorCause(failed.stderr)}`);
}

/** Errors are ignored, because the next attempt to acquire the lock also removes a stale one. */
export async function removeStaleLocks(snapshots: readonly HostSnapshot[]): Promise<void> {
  const locked = snapshots.flatMap((snapshot) =>
    'facts' in snapshot && snapshot.facts.isLocked ? [snapshot.connection] : [],
  );
  await Promise.all(locked.map((connection) => unlock(connection, buildSweepScript(FOLDER))));
}

async function unlock(connection: Connection, text: string): Promise<void> {
  await connection.runScript([{ name: 'unlock', text }], { timeoutMs: 10_000 }).catch(() => undefined);
}

function parseHolder(line: string): Partial<LockHolder> {
  try {
    const value: unknown = JSON.parse(line);
    return typeof value === 'object' && value !== null ? value : {};
  } catch {
    return {};
  }
}

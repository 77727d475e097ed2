/**
 * Serializes changes to the managed files of one host. The cluster lock covers only a cluster's own directors, so it
 * does not keep apart two clusters that share a realserver.
 */

import { randomUUID } from 'node:crypto';
import { HOST_LOCK_FOLDER } from '../../host/facts/lock-paths.ts';
import { acquireLock, type Lock } from '../../reach/lock.ts';
import { getSystem } from '../../system.ts';
import type { Connection } from '../../transport/ssh/connection.ts';

/** The other run holds the lock for one script. The slowest script starts a unit, whose timeout is 90 s. */
const WAIT_MS = 120_000;

/**
 * Acquires the lock of a host.
 * @param signature - who makes the change and why, such as `ops@desk: apply of shop`
 * @throws LockHeldError, HostError or ConnectionFailure
 */
export function lockHost(connection: Connection, signature: string, signal: AbortSignal | undefined): Promise<Lock> {
  const holder = {
    token: randomUUID(),
    who: signature,
    since: new Date(getSystem().wall()).toISOString(),
    why: 'changing the files of this host',
  };
  return acquireLock([connection], holder, {
    folder: HOST_LOCK_FOLDER,
    waitMs: WAIT_MS,
    ...(signal ? { signal } : {}),
  });
}

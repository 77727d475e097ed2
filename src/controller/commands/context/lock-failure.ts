/** Converts a failure to acquire the cluster lock into an exit code and a message. */

import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import type { DirectorPool } from '../../reach/director-pool.ts';
import { LockHeldError, type LockHolder, type LockOptions } from '../../reach/lock.ts';

/** Takes the cluster lock until the pool is closed. `signal` interrupts the wait for it. */
export function lockDirectors(
  pool: DirectorPool,
  holder: LockHolder,
  options: LockOptions & { readonly signal: AbortSignal },
): Promise<void> {
  return pool.lock(holder, options).catch((error: unknown) => {
    throw toLockFailure(error, options.signal);
  });
}

/**
 * Converts an error from acquiring the cluster lock into a Failure with the matching exit code.
 * @param interrupted - a signal that is aborted if the operator interrupted the wait for the lock
 */
export function toLockFailure(error: unknown, interrupted: AbortSignal): unknown {
  if (error instanceof LockHeldError) return new Failure(EXIT.lockHeld, error.message, error.hints, { cause: error });
  if (!interrupted.aborted) return error;
  return new Failure(EXIT.interrupted, 'interrupted before anything was changed', [], { cause: error });
}

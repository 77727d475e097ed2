/** Why the cluster's lock was not had, as an exit code and a sentence. */

import { LockHeldError } from '../../cluster/lock.ts';
import { Failure } from '../../output/failure.ts';

/** @param interrupted - fired when it was not to be waited for any longer */
export function toLockFailure(error: unknown, interrupted: AbortSignal): unknown {
  if (error instanceof LockHeldError) return new Failure(6, error.message, error.hints, { cause: error });
  if (!interrupted.aborted) return error;
  return new Failure(130, 'interrupted before anything was changed', [], { cause: error });
}

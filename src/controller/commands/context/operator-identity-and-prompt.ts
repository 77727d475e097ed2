/**
 * Provides the operator's identity, which is stored in locks, drains, saved plans and the run history. Also asks the
 * operator to confirm changes.
 */

import { randomUUID } from 'node:crypto';
import { hostname, userInfo } from 'node:os';
import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import type { Output } from '../../output/output.ts';
import { canPrompt, confirm } from '../../output/prompt.ts';
import type { LockHolder } from '../../reach/lock.ts';
import { getSystem } from '../../system.ts';

/** Returns `user@host`. */
export function getOperatorId(): string {
  return `${userInfo().username}@${hostname()}`;
}

/**
 * Returns the data that identifies this run as the holder of the cluster lock.
 * @param why - the purpose of the run, shown to other runs that wait for the lock
 */
export function createLockHolder(why: string): LockHolder {
  return { token: randomUUID(), who: getOperatorId(), since: new Date(getSystem().wall()).toISOString(), why };
}

/**
 * Asks the operator a yes/no question, and returns only if the answer is yes.
 * @param command - the name of the command, for the hint about --yes
 * @throws Failure (bad input) if there is no terminal, or Failure (interrupted) if the operator declines
 */
export async function requireConfirmation(output: Output, command: string, question: string): Promise<void> {
  if (!canPrompt(output))
    throw new Failure(EXIT.badInput, 'cannot ask whether to continue: there is no terminal', [
      `use --yes to ${command} without being asked`,
    ]);
  if (!(await confirm(question))) throw new Failure(EXIT.interrupted, 'cancelled: nothing was changed');
}

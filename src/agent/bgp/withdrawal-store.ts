/** Keeps an operator's withdrawal of this director on disk, so that it survives a reboot. */

import * as z from 'zod/mini';
import { type Infer, timeSchema } from '../../model/config/field-schemas.ts';
import type { WithdrawalState } from '../../model/status/bgp-state.ts';
import type { Journal } from '../runtime/journal.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { StateFile } from '../runtime/state-file.ts';

const withdrawalSchema = z.object({ owner: z.string(), reason: z.nullable(z.string()), since: timeSchema });
export type Withdrawal = Infer<typeof withdrawalSchema>;

export function describeWithdrawal({ owner, reason }: Withdrawal): string {
  return `requested by ${owner}${reason === null ? '' : ` (${reason})`}`;
}

export class WithdrawalStore {
  readonly #file: StateFile<Withdrawal | undefined>;
  readonly #journal: Journal;
  #current: Withdrawal | undefined;

  constructor(runtime: Runtime, stateFolder: string) {
    this.#journal = runtime.journal;
    this.#file = new StateFile(runtime, {
      path: `${stateFolder}/withdrawal.json`,
      name: 'withdrawal',
      schema: z.optional(withdrawalSchema),
      consequence: 'this director stays withdrawn until lvsctl announce',
    });
    // The file exists only during a withdrawal, so a damaged one stands for a withdrawal too.
    const since = runtime.clock.wall();
    const unreadable = { owner: 'an unknown user', reason: 'withdrawal.json is unreadable', since };
    this.#current = this.#file.read() ?? (this.#file.readProblem === null ? undefined : unreadable);
  }

  get state(): WithdrawalState | undefined {
    return this.#current && { ...this.#current, writeError: this.#file.writeProblem };
  }

  /** @param next - undefined removes the withdrawal */
  set(next: Withdrawal | undefined): void {
    if (next === undefined && this.#current === undefined) return;
    this.#current = next;
    this.#file.write(next);
    if (next === undefined) this.#journal.log('notice', 'bgp.withdrawal_removed', 'the withdrawal was removed');
    else this.#journal.log('notice', 'bgp.withdrawal_set', `this director is withdrawn: ${describeWithdrawal(next)}`);
  }
}

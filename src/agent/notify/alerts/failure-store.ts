/**
 * Remembers the last failure of each alert channel until the channel works again. The failure is on disk, because a
 * rejected alert leaves nothing in the queue that would bring the alarm back after a restart.
 */

import * as z from 'zod/mini';
import { dictionary, type Infer, timeSchema } from '../../../model/config/field-schemas.ts';
import type { Runtime } from '../../runtime/runtime.ts';
import { StateFile } from '../../runtime/state-file.ts';
import type { ChannelName } from './channel.ts';

const failureSchema = z.object({
  target: z.string(),
  /** Contains no secrets. */
  problem: z.string(),
  /** The time of the first failure with this problem, in epoch ms. */
  at: timeSchema,
});
export type ChannelFailure = Infer<typeof failureSchema>;

type Failures = Readonly<Record<string, ChannelFailure>>;

export class FailureStore {
  readonly #file: StateFile<Failures>;
  #failures: Failures;

  constructor(runtime: Runtime, path: string) {
    this.#file = new StateFile<Failures>(runtime, {
      path,
      name: 'failures',
      schema: dictionary(failureSchema),
      entryDepth: 1,
      entryFields: Object.keys(failureSchema.shape),
      consequence: 'earlier failures of alerts are not shown',
    });
    this.#failures = this.#file.read() ?? {};
  }

  get(channel: ChannelName): ChannelFailure | undefined {
    return this.#failures[channel];
  }

  set(channel: ChannelName, failure: ChannelFailure): void {
    const known = this.get(channel);
    if (known?.problem !== failure.problem || known.target !== failure.target)
      this.#save({ ...this.#failures, [channel]: failure });
  }

  clear(channel: ChannelName): void {
    const { [channel]: known, ...others } = this.#failures;
    if (known !== undefined) this.#save(others);
  }

  #save(failures: Failures): void {
    this.#failures = failures;
    this.#file.write(failures);
  }
}

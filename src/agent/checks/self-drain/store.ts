/** Keeps the self-drains across a restart of the agent, because a realserver that reboots cannot repeat its answer. */
import { join } from 'node:path';
import * as z from 'zod/mini';
import { addressSchema, type Infer } from '../../../model/config/field-schemas.ts';
import type { Runtime } from '../../runtime/runtime.ts';
import { StateFile } from '../../runtime/state-file.ts';
import type { SelfDrain } from '../health/self-drain.ts';

const schema = z.array(
  z.object({
    service: z.string(),
    address: addressSchema,
    reason: z.literal(['shutdown', 'command', 'status']),
    since: z.number(),
    until: z.number(),
    hasLeft: z.boolean(),
    isNeeded: z.boolean(),
  }),
);

export class SelfDrainStore {
  readonly #file: StateFile<Infer<typeof schema>>;
  #text = '[]';

  constructor(options: Runtime & { readonly runtimeFolder: string }) {
    this.#file = new StateFile(options, {
      path: join(options.runtimeFolder, 'self-drains.json'),
      name: 'self-drains',
      schema,
      entryDepth: 1,
      consequence: 'a realserver that reboots at the moment counts as down',
    });
  }

  read(nowMs: number): SelfDrain[] {
    const saved = this.#file.read() ?? [];
    this.#text = JSON.stringify(saved);
    return saved.map((own) => ({ ...own, seenMs: nowMs, hasFailed: false, isDenied: false }));
  }

  save(drains: readonly SelfDrain[]): void {
    const saved = drains.map(({ seenMs: _seen, hasFailed: _failed, isDenied: _denied, ...lasting }) => lasting);
    const text = JSON.stringify(saved);
    if (text !== this.#text) this.#file.write(saved);
    this.#text = text;
  }
}

/** Stores the blocks in blocks.json, so that they survive a restart of the agent or the machine. */

import type { Clock } from '../kernel/clock.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { toListDigest } from '../runtime/signatures.ts';
import { StateFile } from '../runtime/state-file.ts';
import type { BlockRecord } from '../wire/block.ts';
import { blockRecordsSchema } from './block-schema.ts';
import { mergeBlocks, serializeBlock } from './block-set.ts';

export class BlockStore {
  readonly #file: StateFile<readonly BlockRecord[]>;
  readonly #clock: Clock;
  #records: readonly BlockRecord[];
  #digest: string;

  constructor(runtime: Runtime, folder: string) {
    this.#clock = runtime.clock;
    this.#file = new StateFile(runtime, {
      path: `${folder}/blocks.json`,
      name: 'blocks',
      schema: blockRecordsSchema,
      entryDepth: 1,
      consequence: 'saved blocks are missing unless another director has them',
    });
    this.#records = mergeBlocks(this.#file.read() ?? [], this.#clock.wall());
    this.#digest = computeDigest(this.#records);
  }

  /** The blocks and the records of ended blocks, newest first. */
  get records(): readonly BlockRecord[] {
    return this.#records;
  }

  /** A hash of the records. Directors that are in sync have the same one. */
  get digest(): string {
    return this.#digest;
  }

  /** Why the last change is only in memory, or null if it is on disk. */
  get writeProblem(): string | null {
    return this.#file.writeProblem;
  }

  /** Adds records that replace the known ones, even if those come from a director whose clock is ahead. */
  replace(changes: readonly Omit<BlockRecord, 'since'>[]): void {
    const known = new Map(this.#records.map(({ network, since }) => [network, since]));
    const wallMs = this.#clock.wall();
    this.merge(changes.map((change) => ({ ...change, since: Math.max(wallMs, (known.get(change.network) ?? 0) + 1) })));
  }

  /**
   * Adds the records that are newer than the known ones, and drops those that ended long ago.
   * @returns whether anything changed
   */
  merge(records: readonly BlockRecord[]): boolean {
    const merged = mergeBlocks([...this.#records, ...records], this.#clock.wall());
    const digest = computeDigest(merged);
    if (digest === this.#digest) return false;
    this.#file.write(merged);
    [this.#records, this.#digest] = [merged, digest];
    return true;
  }
}

function computeDigest(records: readonly BlockRecord[]): string {
  return toListDigest(records.map(serializeBlock).join('\n'));
}

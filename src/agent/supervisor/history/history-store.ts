/**
 * Keeps the last hour in a bounded amount of memory: small samples for graphs, and snapshots of the whole state. The
 * history is saved when the agent stops, so it survives an upgrade or a reboot, but not a crash.
 */

import { deflateRawSync, inflateRawSync } from 'node:zlib';
import * as z from 'zod/mini';
import { HISTORY_MS } from '../../../model/status/director-load.ts';
import type { HistorySample } from '../../../model/status/load-state.ts';
import type { Runtime } from '../../runtime/runtime.ts';
import { StateFile } from '../../runtime/state-file.ts';

export const MAX_SNAPSHOT_BYTES = 4 * 1024 * 1024;
const MIN_SNAPSHOT_INTERVAL_MS = 10_000;
/** Keeps the snapshots of a large table, which compresses well, at about a thousandth of a core. */
const PAUSE_MS_PER_CHARACTER = 0.2;
/** A low level keeps the pause short. */
const COMPRESSION = { level: 4, memLevel: 6 } as const;
/** Half of zlib's window, so that the same place in the dictionary is within reach. */
const MAX_DICTIONARY_LENGTH = 16_000;

interface Snapshot {
  readonly at: number;
  /** Compressed JSON. */
  readonly bytes: Uint8Array;
}

const [number, unknownOrNumber] = [z.number(), z.nullable(z.number())];
const savedSchema = z.object({
  samples: z.array(
    z.object({
      at: number,
      connections: number,
      bytes: number,
      cpu: unknownOrNumber,
      drops: unknownOrNumber,
      held: number,
      silentPeers: z.int(),
    }),
  ),
  dictionary: z.string(),
  snapshots: z.array(z.object({ at: number, base64: z.string() })),
});

export class HistoryStore {
  readonly #file: StateFile<z.infer<typeof savedSchema>>;
  #samples: HistorySample[] = [];
  #snapshots: Snapshot[] = [];
  /** The start of the first snapshot. The later ones differ little from it. */
  #dictionary = Buffer.alloc(0);
  /** The interval at which an hour of snapshots fits into the memory, and takes little CPU time. */
  snapshotIntervalMs = MIN_SNAPSHOT_INTERVAL_MS;

  constructor(runtime: Runtime, path: string) {
    const consequence = 'lvsctl top cannot show the time before this start';
    this.#file = new StateFile(runtime, { path, name: 'history', schema: savedSchema, consequence });
  }

  get samples(): readonly HistorySample[] {
    return this.#samples;
  }

  addSample(sample: HistorySample): void {
    this.#samples = [...selectHourBefore(this.#samples, sample.at), sample];
  }

  addSnapshot(at: number, json: string): void {
    const kept = selectHourBefore(this.#snapshots, at);
    if (kept.length === 0) this.#dictionary = Buffer.from(json.slice(0, MAX_DICTIONARY_LENGTH));
    // zlib returns a view of a much larger buffer.
    const bytes = new Uint8Array(deflateRawSync(json, { ...COMPRESSION, dictionary: this.#dictionary }));
    const neededMs = Math.max((HISTORY_MS * bytes.length) / MAX_SNAPSHOT_BYTES, json.length * PAUSE_MS_PER_CHARACTER);
    this.snapshotIntervalMs = Math.ceil(neededMs / MIN_SNAPSHOT_INTERVAL_MS) * MIN_SNAPSHOT_INTERVAL_MS;
    this.#snapshots = thinOut([...kept, { at, bytes }]);
  }

  /** Returns the JSON of the first snapshot from this time on, or else of the one before. Both must be close to it. */
  findSnapshot(at: number): string | undefined {
    const near = this.#snapshots.filter((own) => Math.abs(own.at - at) <= 2 * this.snapshotIntervalMs);
    const found = near.find((own) => own.at >= at) ?? near.at(-1);
    return found && inflateRawSync(found.bytes, { dictionary: this.#dictionary }).toString();
  }

  load(): void {
    const { samples = [], snapshots = [], dictionary = '' } = this.#file.read() ?? {};
    this.#dictionary = Buffer.from(dictionary);
    this.#samples = samples;
    this.#snapshots = thinOut(
      snapshots.map(({ at, base64 }) => ({ at, bytes: new Uint8Array(Buffer.from(base64, 'base64')) })),
    );
  }

  /** @throws the I/O error */
  save(): void {
    const snapshots = this.#snapshots.map(({ at, bytes }) => ({ at, base64: Buffer.from(bytes).toString('base64') }));
    if (this.#samples.length > 0)
      this.#file.writeOrThrow({ samples: this.#samples, dictionary: String(this.#dictionary), snapshots });
  }
}

/** Entries from the future are left out too, so that the order survives a clock that is set back. */
function selectHourBefore<Entry extends { readonly at: number }>(entries: readonly Entry[], at: number): Entry[] {
  return entries.filter((entry) => entry.at < at && entry.at >= at - HISTORY_MS);
}

/** Removes the snapshots whose neighbours are closest to each other, until the rest fits. */
function thinOut(snapshots: Snapshot[]): Snapshot[] {
  for (let total = snapshots.reduce((sum, { bytes }) => sum + bytes.length, 0); total > MAX_SNAPSHOT_BYTES;) {
    const gaps = snapshots.map(
      (_, index) => (snapshots[index + 1]?.at ?? Infinity) - (snapshots[index - 1]?.at ?? -Infinity),
    );
    const [removed] = snapshots.splice(gaps.indexOf(Math.min(...gaps)), 1);
    total -= removed?.bytes.length ?? 0;
  }
  return snapshots;
}

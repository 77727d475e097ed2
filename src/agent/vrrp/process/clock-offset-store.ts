/**
 * Saves the clock offsets that are used to sign and verify advertisements, so that the next VRRP process can continue
 * with them. Without the offsets, peers could reject the new process's advertisements as replays, and the new process
 * could reject the MASTER's advertisements. The file is in /run because the offsets are valid for one boot only.
 */

import { renameSync, writeFileSync } from 'node:fs';
import * as z from 'zod/mini';
import { decimal, dictionary } from '../../../model/config/field-schemas.ts';
import { readJson } from '../../runtime/json-file.ts';
import { validate } from '../../runtime/json-validator.ts';

export interface ClockOffsets {
  /** When the offsets were saved, in CLOCK_MONOTONIC ms. */
  readonly atMs: number;
  /**
   * This director's clock offset for each instance: the timestamp in its advertisements minus the monotonic time, in
   * ms.
   */
  readonly signing: Readonly<Record<string, number>>;
  /**
   * The clock offset of each sender, keyed by instance and source address: the timestamp in the sender's advertisements
   * minus the local monotonic time, in ms.
   */
  readonly senders: Readonly<Record<string, Readonly<Record<string, number>>>>;
}

export interface ClockOffsetStore {
  /** Returns the saved clock offsets, or undefined if no usable offsets are saved. */
  read(nowMs: number): ClockOffsets | undefined;
  write(clocks: ClockOffsets): void;
}

/**
 * The valid range of a saved clock offset. 1e13 ms covers wall-clock times until the year 2286, and an equally long
 * uptime.
 */
const offset = decimal(-1e13, 1e13);
const clockOffsetsSchema: z.ZodMiniType<ClockOffsets> = z.object({
  atMs: decimal(0, 1e13),
  signing: dictionary(offset),
  senders: dictionary(dictionary(offset)),
});

export function openClockOffsetStore(path: string): ClockOffsetStore {
  return {
    read(nowMs) {
      try {
        const clocks = validate(clockOffsetsSchema, readJson(path) ?? {}, path);
        return clocks.atMs <= nowMs ? clocks : undefined; // A time in the future comes from an earlier boot.
      } catch {
        return undefined;
      }
    },
    /**
     * Saves the clock offsets. This method runs every 10 s in a real-time process, so it does not call fsync and it
     * ignores errors.
     */
    write(clocks) {
      try {
        writeFileSync(`${path}.new`, JSON.stringify(clocks), { mode: 0o600 });
        renameSync(`${path}.new`, path);
      } catch {
        // Ignore the error. If the file is missing, the next process uses the wall clock instead of the saved offsets.
      }
    },
  };
}

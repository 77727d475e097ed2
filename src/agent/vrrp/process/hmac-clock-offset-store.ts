/**
 * Saves clock offsets across a restart of the VRRP process. HMAC-signed advertisements carry a timestamp against
 * replays, and each offset converts the local monotonic time to one sender's timestamps. Without the offsets, a
 * restarted process and its peers could reject each other's advertisements. The file is in /run because the offsets are
 * valid for one boot only.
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
   * For each instance, the timestamp that this director puts in its HMAC-signed advertisements minus its monotonic
   * time, in ms.
   */
  readonly signing: Readonly<Record<string, number>>;
  /**
   * The timestamp in each peer's HMAC-signed advertisements minus the local monotonic time, in ms. Keyed by instance
   * and source address.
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

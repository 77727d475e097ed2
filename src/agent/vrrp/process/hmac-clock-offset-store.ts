/**
 * Saves clock offsets across a restart of the VRRP process. HMAC-signed advertisements carry a timestamp against
 * replays, and each offset converts the local monotonic time to one sender's timestamps. Without the offsets, a
 * restarted process and its peers could reject each other's advertisements. The file is in /run because the offsets are
 * valid for one boot only.
 */

import fs from 'node:fs';
import * as z from 'zod/mini';
import { decimal, dictionary } from '../../../model/config/field-schemas.ts';
import { setAside } from '../../runtime/set-aside-files.ts';
import { readStateFile } from '../../runtime/state-file.ts';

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
  let mustSetAside = false;
  return {
    read(nowMs) {
      const { value, problem } = readStateFile(fs, path, { name: 'clocks', schema: clockOffsetsSchema, entryDepth: 2 });
      mustSetAside = problem !== null;
      // A time in the future comes from an earlier boot.
      return value !== undefined && value.atMs <= nowMs ? value : undefined;
    },
    /**
     * Saves the clock offsets. This method runs every 10 s in a real-time process, so it does not call fsync and it
     * ignores errors.
     */
    write(clocks) {
      try {
        if (mustSetAside && fs.existsSync(path)) setAside(fs, path); // The supervisor raises the alarm about this file.
        mustSetAside = false;
        fs.writeFileSync(`${path}.new`, JSON.stringify(clocks), { mode: 0o600 });
        fs.renameSync(`${path}.new`, path);
      } catch {
        // Ignore the error. If the file is missing, the next process uses the wall clock instead of the saved offsets.
      }
    },
  };
}

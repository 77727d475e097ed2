/**
 * Saves the clock offsets of signed advertisements for the next VRRP process. With them, peers do not reject the new
 * process's advertisements as replays, and the new process does not reject the MASTER's advertisements. The file is in
 * /run because the offsets are valid for one boot only.
 */

import { renameSync, writeFileSync } from 'node:fs';
import * as z from 'zod/mini';
import { decimal, dictionary } from '../../../model/config/field-schemas.ts';
import { readJson } from '../../runtime/json-file.ts';
import { validate } from '../../runtime/json-validator.ts';

export interface ClockOffsets {
  /** CLOCK_MONOTONIC ms. */
  readonly atMs: number;
  /** By instance: the time in our advertisements minus the monotonic time, in ms. */
  readonly signing: Readonly<Record<string, number>>;
  /** By instance and source address: the same offset for each sender. */
  readonly senders: Readonly<Record<string, Readonly<Record<string, number>>>>;
}

export interface ClockOffsetStore {
  /** Returns undefined if no usable offsets are saved. */
  read(nowMs: number): ClockOffsets | undefined;
  write(clocks: ClockOffsets): void;
}

/** 1e13 ms covers wall-clock times until the year 2286, and an equally long uptime. */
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
    /** Runs every 10 s in a real-time process, so it does not fsync and ignores errors. */
    write(clocks) {
      try {
        writeFileSync(`${path}.new`, JSON.stringify(clocks), { mode: 0o600 });
        renameSync(`${path}.new`, path);
      } catch {
        // Without the file, the next process starts from the wall clock.
      }
    },
  };
}

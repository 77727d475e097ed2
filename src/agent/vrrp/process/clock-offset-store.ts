/**
 * What the VRRP process knows of the clocks of signed advertisements, kept for the next process of the same boot: that one goes on
 * where this one stopped, and neither is it taken for a repetition, nor does it take a MASTER for one. In /run, where a reboot
 * leaves nothing.
 */
import { renameSync, writeFileSync } from 'node:fs';
import { readJson } from '../../runtime/json-file.ts';
import { decimal, object, record, type Schema, validate } from '../../runtime/validator.ts';

export interface ClockOffsets {
  /** CLOCK_MONOTONIC ms. */
  readonly atMs: number;
  /** By instance: our time in its advertisements less the monotonic one, ms. */
  readonly signing: Readonly<Record<string, number>>;
  /** By instance and source: theirs. */
  readonly senders: Readonly<Record<string, Readonly<Record<string, number>>>>;
}

export interface ClockOffsetStore {
  /** undefined: there are none that can be used. */
  read(nowMs: number): ClockOffsets | undefined;
  write(clocks: ClockOffsets): void;
}

/** Moments before 2286, and monotonic ones of a machine that has run for as long. */
const offset = decimal(-1e13, 1e13);
const clockOffsetsSchema: Schema<ClockOffsets> = object({
  atMs: decimal(0, 1e13),
  signing: record(offset),
  senders: record(record(offset)),
});

export function openClockOffsetStore(path: string): ClockOffsetStore {
  return {
    read(nowMs) {
      try {
        const clocks = validate(clockOffsetsSchema, readJson(path) ?? {}, path);
        return clocks.atMs <= nowMs ? clocks : undefined; // else of another boot
      } catch {
        return undefined;
      }
    },
    /** Every ten seconds and in real time: not synced, and no matter if it fails. */
    write(clocks) {
      try {
        writeFileSync(`${path}.new`, JSON.stringify(clocks), { mode: 0o600 });
        renameSync(`${path}.new`, path);
      } catch {
        // the next process then starts from the wall clock
      }
    },
  };
}

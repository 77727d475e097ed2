/** What most components of the supervisor need from their host. A test passes its own time, disk and random numbers. */
import type { Clock } from '../kernel/clock.ts';
import type { Journal } from './journal.ts';
import type { FileSystem } from './json-file.ts';

export interface Runtime {
  readonly clock: Clock;
  /** Runs `work` at the end of this event loop iteration. */
  readonly afterInput: (work: () => void) => void;
  readonly fs: FileSystem;
  readonly journal: Journal;
  /** Returns a number n, with 0 ≤ n < 1. */
  readonly random: () => number;
  readonly createUuid: () => string;
}

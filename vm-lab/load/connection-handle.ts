/** What is held open, and how it is asked whether it still works. */
import type { FailureCause } from './target.ts';

export interface HeldConnection {
  readonly kind: 'connection' | 'download';
  readonly openedMs: number;
  /** Which realserver serves it, once it has answered. */
  readonly server?: string;
  /** Answers so far, or bytes. */
  readonly received: number;
  readonly cut?: { readonly cause: FailureCause; readonly atMs: number };
}

export interface ConnectionHandle {
  getState(): HeldConnection;
  /** Asks once more, or waits for the next bytes; the outcome is in `now`. */
  verify(): Promise<void>;
  close(): void;
}

/** The common interface of long-lived connections: keep-alive connections and downloads. */
import type { FailureCause } from './connect-to-target.ts';

export interface HeldConnection {
  readonly kind: 'connection' | 'download';
  readonly openedMs: number;
  /** The realserver's name, known after the first response. */
  readonly server?: string;
  /** Number of responses for a keep-alive connection, or bytes for a download. */
  readonly received: number;
  readonly cut?: { readonly cause: FailureCause; readonly atMs: number };
}

export interface ConnectionHandle {
  getState(): HeldConnection;
  /** Sends one more request, or waits for more data, to test the connection. `getState` returns the outcome. */
  verify(): Promise<void>;
  close(): void;
}

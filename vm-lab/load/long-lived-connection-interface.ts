/** The common interface of long-lived connections: keep-alive connections and downloads. */
import type { FailureCause } from './connect-to-target.ts';

export interface LongLivedConnection {
  readonly kind: 'connection' | 'download';
  readonly openedMs: number;
  /** The name of the realserver that serves this connection. It is known only after the first response. */
  readonly server?: string;
  /**
   * The amount received so far: the number of responses for a keep-alive connection, or the number of bytes for a
   * download.
   */
  readonly received: number;
  readonly cut?: { readonly cause: FailureCause; readonly atMs: number };
}

export interface ConnectionHandle {
  getState(): LongLivedConnection;
  /**
   * Tests whether the connection still works, by sending one more request or by waiting for more data. Afterwards,
   * `getState` returns the result.
   */
  verify(): Promise<void>;
  close(): void;
}

/**
 * Limits the connect time for urgent commands: once the first host has connected, the others get only a short grace
 * period. Otherwise a powered-off host would delay the command for the full handshake timeout.
 */
import { getSystem } from '../system.ts';
import type { Connect, Connection } from '../transport/ssh/connection.ts';
import type { PoolSource } from './director-pool.ts';

/** A handshake with a healthy host takes at most a second, even over a long distance. */
const GRACE_MS = 5_000;

/** Returns the hosts and the `connect` function of an urgent command. */
export function toUrgent({ targets, connect }: PoolSource): PoolSource {
  return { targets, connect: withConnectDeadline(connect) };
}

/**
 * Wraps `connect` so that the remaining connection attempts fail shortly after the first host has connected.
 * @param graceMs - how long the other hosts may take after the first host has connected
 */
export function withConnectDeadline(connect: Connect, graceMs = GRACE_MS): Connect {
  const first = Promise.withResolvers<void>();
  return async (host, options = {}) => {
    const deadlineAbort = new AbortController();
    const signal =
      options.signal === undefined ? deadlineAbort.signal : AbortSignal.any([options.signal, deadlineAbort.signal]);
    let cancelTimer = (): void => {};
    let isPending = true;
    const deadline = first.promise.then(
      () =>
        new Promise<never>((_resolve, reject) => {
          if (!isPending) return;
          cancelTimer = getSystem().setTimer(graceMs, () => reject(new ConnectDeadlineError(host.name, graceMs)));
        }),
    );
    try {
      const connecting = connect(host, { ...options, signal });
      // Close a connection that succeeds after the deadline, since no caller will use it.
      const connection = await Promise.race([connecting, deadline]).catch((error: unknown) => {
        if (error instanceof ConnectDeadlineError) void connecting.then(close, () => undefined);
        throw error;
      });
      first.resolve();
      return connection;
    } catch (error) {
      if (error instanceof ConnectDeadlineError) deadlineAbort.abort();
      throw error;
    } finally {
      isPending = false;
      cancelTimer();
    }
  };
}

async function close(connection: Connection): Promise<void> {
  await connection.close().catch(() => undefined);
}

class ConnectDeadlineError extends Error {
  override name = 'ConnectDeadlineError';
  /** The exit code for an unreachable host. */
  readonly code = 4;

  constructor(host: string, graceMs: number) {
    super(`${host}: SSH connection timed out (${graceMs / 1_000} s after another host connected)`);
  }
}

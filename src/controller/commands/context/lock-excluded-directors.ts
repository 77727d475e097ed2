/** The lock is the whole cluster's, also for a run that `--limit` keeps away from directors. */
import { toHostFailure } from '../../cluster/failure.ts';
import type { Lock } from '../../cluster/lock.ts';
import type { Connect, Connection, HostConnection } from '../../transport/ssh/connection.ts';

/** A director is often left out because it is down. */
const CONNECT_TIMEOUT_MS = 5_000;

export interface ExcludedDirectors {
  /** Directors that are not read, only locked. */
  readonly leftOut?: readonly HostConnection[];
  readonly connect?: Connect;
}

/** @param take - locks these together with the run's own; those that cannot be reached are told of, and passed over */
export async function lockWithExcludedDirectors(
  { leftOut = [], connect }: ExcludedDirectors,
  printLine: (line: string) => void,
  acquire: (others: readonly Connection[]) => Promise<Lock>,
): Promise<Lock> {
  const tryConnect = async (host: HostConnection): Promise<Connection | undefined> =>
    connect?.(host, { connectTimeoutMs: CONNECT_TIMEOUT_MS }).catch((error: unknown) => {
      printLine(`not locked: ${toHostFailure(host.name, error).message}`);
      return undefined;
    });
  const others = (await Promise.all(leftOut.map(tryConnect))).filter((connection) => connection !== undefined);
  const close = () => Promise.allSettled(others.map((connection) => connection.close()));
  try {
    const lock = await acquire(others);
    return { release: () => lock.release().finally(close) };
  } catch (error) {
    await close();
    throw error;
  }
}

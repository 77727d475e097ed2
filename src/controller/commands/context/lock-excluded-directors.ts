/** Extends the cluster lock to the directors that `--limit` excludes: the lock always covers the whole cluster. */
import { rethrowOwnerConflict } from '../../cluster/cluster-ownership.ts';
import { type HostFailure, toHostFailure } from '../../cluster/host-failure.ts';
import type { Lock } from '../../cluster/lock.ts';
import type { Connect, Connection, HostConnection } from '../../transport/ssh/connection.ts';

/**
 * The timeout for connecting to a director that `--limit` excludes. It is short, because such a director is often down.
 */
const CONNECT_TIMEOUT_MS = 5_000;

export interface ExcludedDirectors {
  /** The directors that `--limit` excludes. The run locks them, but does not read or change them. */
  readonly excludedDirectors?: readonly HostConnection[];
  readonly connect?: Connect;
}

/**
 * Acquires the cluster lock on all directors, including those that `--limit` excludes. An excluded director that is
 * unreachable is reported and skipped.
 * @param acquire - receives the connections to the excluded directors, and must lock both them and the selected
 * directors
 */
export async function lockWithExcludedDirectors(
  { excludedDirectors = [], connect }: ExcludedDirectors,
  printLine: (line: string) => void,
  acquire: (others: readonly Connection[]) => Promise<Lock>,
): Promise<Lock> {
  const failures: HostFailure[] = [];
  const tryConnect = async (host: HostConnection): Promise<Connection | undefined> =>
    connect?.(host, { connectTimeoutMs: CONNECT_TIMEOUT_MS }).catch((error: unknown) => {
      failures.push(toHostFailure(host.name, error));
      return undefined;
    });
  const others = (await Promise.all(excludedDirectors.map(tryConnect))).filter(
    (connection) => connection !== undefined,
  );
  const close = () => Promise.allSettled(others.map((connection) => connection.close()));
  try {
    failures.forEach(rethrowOwnerConflict);
    for (const { message } of failures) printLine(`continuing without the lock on an excluded director: ${message}`);
    const lock = await acquire(others);
    return { release: () => lock.release().finally(close) };
  } catch (error) {
    await close();
    throw error;
  }
}

/** The lock is the whole cluster's, also for a run that `--limit` keeps away from directors. */
import { failureOf } from '../../cluster/failure.ts';
import type { Lock } from '../../cluster/lock.ts';
import type { Connect, Connection, HostConnection } from '../../transport/ssh/connection.ts';

/** A director is often left out because it is down. */
const CONNECT_MS = 5_000;

export interface LeftOut {
  /** Directors that are not read, only locked. */
  readonly leftOut?: readonly HostConnection[];
  readonly connect?: Connect;
}

/** @param take - locks these together with the run's own; those that cannot be reached are told of, and passed over */
export async function lockAll(
  { leftOut = [], connect }: LeftOut,
  tell: (line: string) => void,
  take: (others: readonly Connection[]) => Promise<Lock>,
): Promise<Lock> {
  const reach = async (host: HostConnection): Promise<Connection | undefined> =>
    connect?.(host, { connectTimeoutMs: CONNECT_MS }).catch((error: unknown) => {
      tell(`not locked: ${failureOf(host.name, error).message}`);
      return undefined;
    });
  const others = (await Promise.all(leftOut.map(reach))).filter((one) => one !== undefined);
  const close = () => Promise.allSettled(others.map((one) => one.close()));
  try {
    const lock = await take(others);
    return { release: () => lock.release().finally(close) };
  } catch (error) {
    await close();
    throw error;
  }
}

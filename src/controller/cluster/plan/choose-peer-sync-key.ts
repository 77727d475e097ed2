/** Chooses the key that authenticates peer state sync between the directors. Does no I/O. */
import type { HostSnapshot } from '../read-hosts.ts';
import type { ClusterContext } from './plan.ts';

/** The peer sync key in the form that host operations receive. During planning, only the key's fingerprint is known. */
export type ExchangeKey = ClusterContext['exchange'];

/**
 * Chooses the key that most directors have. If none has one, a new key is generated, but only if every director was
 * read.
 * @param directors - the number of directors in the topology, including those that were not read
 */
export function chooseExchangeKey(snapshots: readonly HostSnapshot[], directors: number): ExchangeKey {
  const read = snapshots.flatMap((snapshot) =>
    'facts' in snapshot && snapshot.facts.agent !== null ? [snapshot.facts.agent] : [],
  );
  const ids = read.flatMap(({ exchangeKey }) => exchangeKey ?? []);
  const count = (id: string): number => ids.filter((candidate) => candidate === id).length;
  const id = ids.reduce<string | null>(
    (best, item) => (best !== null && count(best) >= count(item) ? best : item),
    null,
  );
  return id === null && read.length < directors ? null : { id, file: null };
}

/** Chooses the key that authenticates peer state sync between the directors. Does no I/O. */
import type { HostSnapshot } from '../../reach/read-hosts.ts';
import type { ClusterContext } from './plan.ts';

/** The peer sync key. A plan knows only its fingerprint. */
export type ExchangeKey = ClusterContext['exchange'];

/**
 * Chooses the key with which the agents authenticate the state that they exchange. The newest key of `lvsctl replace-key`
 * wins, so that a director that has missed it cannot bring the old one back. Otherwise, the key of most directors wins.
 * If no director has a key, a new key is generated, but only if every director could be read.
 * @param directors - the number of directors in the topology, including those that were not read
 */
export function chooseExchangeKey(snapshots: readonly HostSnapshot[], directors: number): ExchangeKey {
  const read = snapshots.flatMap((snapshot) =>
    'facts' in snapshot && snapshot.facts.agent !== null ? [snapshot.facts.agent] : [],
  );
  const newest = Math.max(0, ...read.map(({ keyReplacements = 0 }) => keyReplacements));
  const ids = read.flatMap(({ exchangeKey, keyReplacements = 0 }) => (keyReplacements === newest && exchangeKey) || []);
  const count = (id: string): number => ids.filter((candidate) => candidate === id).length;
  const id = ids.reduce<string | null>(
    (best, item) => (best !== null && count(best) >= count(item) ? best : item),
    null,
  );
  return id === null && read.length < directors ? null : { id, file: null };
}

/** Gives a cluster verification the connections that it needs, for commands that are connected only to directors. */
import type { WithAccess } from '../../jobs/maintain/maintenance-verifier.ts';
import type { LoadedCluster } from '../../load/load-cluster.ts';
import type { Connection } from '../../transport/ssh/connection.ts';
import { withMoreConnections } from './verification.ts';

/** @param getDirectors - returns the connections to the directors that are open at the time of a verification */
export function createClusterAccess(
  { config, targets, connect }: Pick<LoadedCluster, 'config' | 'targets' | 'connect'>,
  getDirectors: () => Promise<ReadonlyMap<string, Connection>>,
  signal: AbortSignal | undefined,
): WithAccess {
  return async (realservers, work) => {
    const more = targets
      .filter(({ wanted }) => wanted.director === null && (realservers?.includes(wanted.host) ?? true))
      .map(({ connection }) => connection);
    return withMoreConnections([...(await getDirectors()).values()], more, connect, (connections) =>
      work({ config, connections, signal }),
    );
  };
}

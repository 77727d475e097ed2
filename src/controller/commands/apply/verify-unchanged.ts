/**
 * Verifies the cluster after an apply that has nothing to change. The packet paths are tested only for services with an
 * unmanaged realserver or an external VIP, because the plan cannot see what their owners have changed. The
 * handshakes of clients are read for all services.
 */
import { listUnmanagedRealservers } from '../../../model/config/unmanaged-realservers.ts';
import type { ApplyVerification } from '../../jobs/apply/apply-verifier.ts';
import type { ClusterSnapshot } from '../../judge/plan/cluster-snapshot.ts';
import { verifyOutcome } from '../../judge/verify/verify-cluster.ts';
import type { LoadedCluster } from '../../load/load-cluster.ts';
import { listConnections } from '../../reach/read-hosts.ts';
import { withMoreConnections } from '../context/verification.ts';

export function verifyUnchangedCluster(
  { excludedDirectors, connect }: LoadedCluster,
  { config, hostSnapshots }: ClusterSnapshot,
): Promise<ApplyVerification> {
  const unmanaged = listUnmanagedRealservers(config);
  const services = config.services
    .filter(
      ({ realservers, listen }) =>
        realservers.some(({ name }) => unmanaged.includes(name)) ||
        listen.some(({ address }) => config.externalVips?.includes(address)),
    )
    .map(({ name }) => name);
  return withMoreConnections(listConnections(hostSnapshots), excludedDirectors, connect, async (connections) => ({
    ...(await verifyOutcome(
      { config, connections },
      { paths: services.length > 0 && { services }, watchesAllTraffic: true },
    )),
    restored: [],
  }));
}

/** Verifies the cluster after an apply that has nothing to change. Checks the state, but not the packet paths. */
import type { ApplyVerification } from '../../cluster/apply/apply-verifier.ts';
import type { ClusterSnapshot } from '../../cluster/plan/cluster-snapshot.ts';
import { listConnections } from '../../cluster/read-hosts.ts';
import { verifyOutcome } from '../../cluster/verify/verify-cluster.ts';
import type { LoadedCluster } from '../context/load-cluster.ts';
import { withMoreConnections } from '../context/verification.ts';

export function verifyUnchangedCluster(
  { excludedDirectors, connect }: LoadedCluster,
  { config, hostSnapshots }: ClusterSnapshot,
): Promise<ApplyVerification> {
  return withMoreConnections(listConnections(hostSnapshots), excludedDirectors, connect, async (connections) => ({
    ...(await verifyOutcome({ config, connections }, { paths: false })),
    restored: [],
  }));
}

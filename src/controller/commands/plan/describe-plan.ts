/** Collects everything that `plan`, `apply` and `rollback` show before a change. */
import { readRecords } from '../../cluster/history/director-records.ts';
import { toHostFailure } from '../../cluster/host-failure.ts';
import { type ClusterPlan, planCluster } from '../../cluster/plan/cluster-plan.ts';
import type { ClusterSnapshot } from '../../cluster/plan/cluster-snapshot.ts';
import type { HostPlan } from '../../cluster/plan/plan.ts';
import { getVersion } from '../version.ts';
import { collectFileChanges, type DiffOptions, type FileChangesByHost } from './diff.ts';

export interface PlanDetails {
  readonly cluster: ClusterPlan;
  readonly contents: FileChangesByHost;
}

/** Reads the running configuration from the directors, and compares it and the hosts' files with the topology. */
export async function describePlan(
  snapshot: ClusterSnapshot,
  plans: readonly HostPlan[],
  options: DiffOptions,
): Promise<PlanDetails> {
  const failures: string[] = [];
  const reading = snapshot.hostSnapshots.map(async (host) => {
    const { host: name, director } = host.target.wanted;
    if (director === null || !('connection' in host)) return [];
    return readRecords(name, host.connection, snapshot.shared.digest).catch((error: unknown) => {
      failures.push(`cannot read the running configuration: ${toHostFailure(name, error).message}`);
      return [];
    });
  });
  const cluster = planCluster(snapshot, (await Promise.all(reading)).flat(), getVersion());
  return {
    cluster: { ...cluster, notes: [...failures, ...cluster.notes] },
    contents: await collectFileChanges(snapshot.hostSnapshots, plans, options),
  };
}

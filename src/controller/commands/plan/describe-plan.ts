/** Collects everything that `plan`, `apply` and `rollback` show before a change. */
import { type ClusterPlan, planCluster } from '../../judge/plan/cluster-plan.ts';
import type { ClusterSnapshot } from '../../judge/plan/cluster-snapshot.ts';
import type { HostPlan } from '../../judge/plan/plan.ts';
import { getVersion } from '../version.ts';
import { collectFileChanges, type DiffOptions, type FileChangesByHost } from './diff.ts';

export interface PlanDetails {
  readonly cluster: ClusterPlan;
  readonly contents: FileChangesByHost;
}

/**
 * Compares the directors' running configuration and the hosts' files with the topology.
 * @param snapshot - must have been read with `readsRecords`
 */
export async function describePlan(
  snapshot: ClusterSnapshot,
  plans: readonly HostPlan[],
  options: DiffOptions,
): Promise<PlanDetails> {
  const records = snapshot.hostSnapshots.flatMap((host) => ('facts' in host ? (host.records ?? []) : []));
  return {
    cluster: planCluster(snapshot, records, getVersion()),
    contents: await collectFileChanges(snapshot.hostSnapshots, plans, options),
  };
}

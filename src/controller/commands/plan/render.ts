/** Text and JSON output of a plan. */

import { formatQuantity } from '../../../model/input-limits.ts';
import type { ClusterPlan } from '../../judge/plan/cluster-plan.ts';
import type { HostPlan } from '../../judge/plan/plan.ts';
import type { Style } from '../../output/style.ts';
import type { PlanDetails } from './describe-plan.ts';
import { formatClusterPlan } from './render-cluster.ts';
import { formatHostPlans } from './render-hosts.ts';

/** @param details - absent for `destroy`, whose plan has only changes on hosts */
export function formatPlan(plans: readonly HostPlan[], style: Style, verbose: boolean, details?: PlanDetails): string {
  const isPinned = plans.some(({ changes }) => changes.some(({ sign }) => sign === '!'));
  return [
    ...(details ? formatClusterPlan(details.cluster, style, verbose) : []),
    ...formatHostPlans(plans, style, verbose, details?.contents ?? new Map()),
    ...(isPinned ? [style.dim(PINNED_LEGEND)] : []),
    formatSummary(plans, details?.cluster.running ?? []),
  ].join('\n');
}

/** Explains the term "pinned", which appears in plan lines that are marked with `!`. */
const PINNED_LEGEND =
  'pinned: forced to stay BACKUP while the directors have incompatible VRRP settings; the MASTER keeps serving and is updated last';

function formatSummary(plans: readonly HostPlan[], running: ClusterPlan['running']): string {
  const changed = plans.filter(({ changes }) => changes.length > 0).length;
  const unreadable = plans.filter(({ failure }) => failure !== null).length;
  const blocked = plans.filter(({ problems }) => problems.length > 0).length;
  // Directors that run different configurations can need the same change. It counts once.
  const inCluster = new Map(running.flatMap(({ changes }) => changes.map((one) => [one.sign + one.what, one])));
  const onHosts = `${formatCounts(plans.flatMap(({ changes }) => changes))} on ${formatQuantity(changed, 'host')}`;
  const what =
    changed === 0
      ? `Nothing to change${unreadable > 0 ? ' on the other hosts' : ''}`
      : `${inCluster.size === 0 ? '' : `${formatCounts([...inCluster.values()])} in the cluster; `}${onHosts}`;
  return [
    what,
    unreadable > 0 ? `${formatQuantity(unreadable, 'host')} could not be read` : '',
    blocked > 0 ? `${formatQuantity(blocked, 'host')} with problems` : '',
  ]
    .filter((part) => part !== '')
    .join('; ');
}

const VERBS = { '+': 'add', '~': 'change', '-': 'remove' };

function formatCounts(changes: readonly { readonly sign: string }[]): string {
  const counts = Object.entries(VERBS).flatMap(([sign, verb]) => {
    const { length } = changes.filter((change) => change.sign === sign);
    return length === 0 ? [] : [`${length} to ${verb}`];
  });
  return counts.join(', ') || 'changes';
}

export function buildPlanDocument(cluster: string, plans: readonly HostPlan[], details?: PlanDetails) {
  return {
    schema: 1,
    cluster,
    ...details?.cluster,
    changes: plans.reduce((sum, { changes }) => sum + changes.length, 0),
    hosts: plans.map(({ host, role, changes, problems, warnings, findings, unmanaged, failure }) => ({
      host,
      role,
      changes,
      ...(details?.contents.has(host) ? { files: details.contents.get(host) } : {}),
      problems,
      warnings,
      findings,
      unmanaged,
      unreadable: failure === null ? null : { kind: failure.kind, message: failure.message, hints: failure.hints },
    })),
  };
}

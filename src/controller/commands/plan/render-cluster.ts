/** Text output of the cluster's part of a plan. */
import { getServiceLineKey, joinServiceLines, mergeRepeats } from '../../../model/repeated-lines.ts';
import type { ClusterChange } from '../../judge/plan/cluster-changes.ts';
import type { ClusterPlan, RunningPlan } from '../../judge/plan/cluster-plan.ts';
import { escapeControlChars } from '../../output/escape-control-characters.ts';
import type { Style } from '../../output/style.ts';

/** @param verbose - whether to show every line, also if many services have the same change */
export function formatClusterPlan({ cluster, running, notes }: ClusterPlan, style: Style, verbose = false): string[] {
  const name = style.bold(`Cluster ${cluster}`);
  return [
    ...running.flatMap((part) => [
      `${name}${running.length > 1 ? ` on ${part.directors.join(', ')}` : ''}${escapeControlChars(formatOrigin(part))}`,
      ...(verbose ? part.changes : groupChanges(part.changes)).map((change) => `  ${formatChange(change, style)}`),
    ]),
    ...notes.map((note) => style.dim(`Note: ${escapeControlChars(note)}`)),
  ];
}

function groupChanges(changes: readonly ClusterChange[]): ClusterChange[] {
  return mergeRepeats(
    changes,
    ({ sign, what }) => getServiceLineKey(`${sign} ${what}`),
    (first, all) => ({ ...first, what: `${joinServiceLines(all.map(({ what }) => what))}; -v shows all` }),
  );
}

function formatOrigin({ generation, appliedBy, appliedAt }: RunningPlan): string {
  if (generation === null) return ' is new';
  if (appliedBy === null || appliedAt === null) return ` runs generation ${generation}; who applied it is not recorded`;
  return ` runs generation ${generation}, applied by ${appliedBy} at ${formatTime(appliedAt)} UTC`;
}

/** Formats an ISO 8601 time as `2026-12-01 10:00:00`. */
export function formatTime(time: string): string {
  return time.slice(0, 19).replace('T', ' ');
}

export function formatChange({ sign, what }: Pick<ClusterChange, 'sign' | 'what'>, style: Style): string {
  const paint = { '+': style.added, '~': style.changed, '-': style.removed, '!': style.bad };
  return paint[sign](`${sign} ${escapeControlChars(what)}`);
}

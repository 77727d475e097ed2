/** Text and JSON output of a plan. */

import type { HostPlan } from '../../cluster/plan/plan.ts';
import { escapeControlChars } from '../../output/escape-control-characters.ts';
import type { Style } from '../../output/style.ts';
import { type FileChangesByHost, formatDiff } from './diff.ts';

export function formatPlan(
  plans: readonly HostPlan[],
  style: Style,
  verbose: boolean,
  contents: FileChangesByHost = new Map(),
): string {
  const isPinned = plans.some(({ changes }) => changes.some(({ sign }) => sign === '!'));
  return [
    ...plans.flatMap((plan) => [
      ...formatHostPlan(plan, style, verbose),
      ...formatDiff(contents.get(plan.host) ?? [], style),
    ]),
    ...(isPinned ? [style.dim(PINNED_LEGEND)] : []),
    formatSummary(plans),
  ].join('\n');
}

/** Explains the term "pinned", which appears in plan lines that are marked with `!`. */
const PINNED_LEGEND =
  'pinned: forced to stay BACKUP while the directors have incompatible VRRP settings; the MASTER keeps serving and is updated last';

function formatHostPlan(plan: HostPlan, style: Style, verbose: boolean): string[] {
  const title = `${style.bold(plan.host)} (${plan.role}${plan.unmanaged ? ', still runs keepalived' : ''})`;
  const problems = plan.problems.map((problem) => `  ${style.bad('!')} ${getFirstLine(problem)}`);
  if (plan.failure)
    return [
      `${title}: ${style.bad('could not be read')}`,
      `  ${escapeControlChars(plan.failure.message)}`,
      ...problems,
    ];
  const reasons = verbose ? Object.entries(plan.reasons).map(([name, why]) => style.dim(`    ${name}: ${why}`)) : [];
  if (plan.changes.length === 0 && problems.length === 0) return [`${title}: nothing to change`, ...reasons];
  const paint = { '+': style.added, '~': style.changed, '-': style.removed, '!': style.bad };
  const lines = plan.changes.map(
    ({ sign, what, why }) =>
      `  ${paint[sign](`${sign} ${escapeControlChars(what)}`)}  ${style.dim(`(${escapeControlChars(why)})`)}`,
  );
  return [title, ...problems, ...lines, ...reasons];
}

/**
 * Returns the first line of a problem. The other lines are commands for the operator to paste, which are printed once,
 * after the plan.
 */
function getFirstLine(problem: string): string {
  return escapeControlChars(problem.split('\n')[0] ?? '');
}

function formatSummary(plans: readonly HostPlan[]): string {
  const count = (sign: string) =>
    plans.flatMap(({ changes }) => changes).filter((change) => change.sign === sign).length;
  const changed = plans.filter(({ changes }) => changes.length > 0).length;
  const unreadable = plans.filter(({ failure }) => failure !== null).length;
  const blocked = plans.filter(({ problems }) => problems.length > 0).length;
  const what =
    changed === 0
      ? `Nothing to change${unreadable > 0 ? ' on the other hosts' : ''}`
      : `${count('+')} to add, ${count('~')} to change, ${count('-')} to remove on ${formatHostCount(changed)}`;
  return [
    what,
    unreadable > 0 ? `${formatHostCount(unreadable)} could not be read` : '',
    blocked > 0 ? `${formatHostCount(blocked)} with problems` : '',
  ]
    .filter((part) => part !== '')
    .join('; ');
}

function formatHostCount(count: number): string {
  return `${count} host${count === 1 ? '' : 's'}`;
}

export function buildPlanDocument(
  cluster: string,
  plans: readonly HostPlan[],
  contents: FileChangesByHost = new Map(),
) {
  return {
    schema: 1,
    cluster,
    changes: plans.reduce((sum, { changes }) => sum + changes.length, 0),
    hosts: plans.map(({ host, role, changes, problems, warnings, unmanaged, failure }) => ({
      host,
      role,
      changes,
      ...(contents.has(host) ? { files: contents.get(host) } : {}),
      problems,
      warnings,
      unmanaged,
      unreadable: failure === null ? null : { kind: failure.kind, message: failure.message, hints: failure.hints },
    })),
  };
}

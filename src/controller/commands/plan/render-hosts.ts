/** Text output of the hosts' part of a plan. Hosts with identical changes are shown together. */

import type { Change } from '../../host/operations/host-operation-interface.ts';
import type { HostPlan } from '../../judge/plan/plan.ts';
import { escapeControlChars } from '../../output/escape-control-characters.ts';
import type { Style } from '../../output/style.ts';
import { type FileChangesByHost, formatDiff } from './diff.ts';
import { formatChange } from './render-cluster.ts';

const MAX_COLUMNS = 120;

export function formatHostPlans(
  plans: readonly HostPlan[],
  style: Style,
  verbose: boolean,
  contents: FileChangesByHost,
): string[] {
  const sections = plans.map((plan) => ({
    plan,
    status: formatStatus(plan, style),
    lines: [...formatHostPlan(plan, style, verbose), ...formatDiff(contents.get(plan.host) ?? [], style)],
  }));
  const groups = Map.groupBy(sections, ({ plan, status, lines }) =>
    JSON.stringify([plan.role, plan.unmanaged, status, lines]),
  );
  return [...groups.values()].flatMap((group) =>
    group.slice(0, 1).flatMap(({ plan: { role, unmanaged }, status, lines }) => {
      const names = style.bold(group.map(({ plan }) => plan.host).join(', '));
      const isOne = group.length === 1;
      const keepalived = unmanaged ? `, still ${isOne ? 'runs' : 'run'} keepalived` : '';
      return [`${names} (${role}${isOne ? '' : 's'}${keepalived})${status}`, ...lines];
    }),
  );
}

function formatStatus({ failure, changes, problems }: HostPlan, style: Style): string {
  if (failure) return `: ${style.bad('could not be read')}`;
  return changes.length === 0 && problems.length === 0 ? ': nothing to change' : '';
}

function formatHostPlan(plan: HostPlan, style: Style, verbose: boolean): string[] {
  const problems = plan.problems.map((problem) => `  ${style.bad('!')} ${getFirstLine(problem)}`);
  if (plan.failure) return [`  ${escapeControlChars(plan.failure.message)}`, ...problems];
  const reasons = verbose ? Object.entries(plan.reasons).map(([name, why]) => style.dim(`    ${name}: ${why}`)) : [];
  // On a host that lvsctl has not set up yet, additions and sysctl changes are shown without a reason, several per
  // line.
  const packed =
    plan.isNew && !verbose ? plan.changes.filter(({ sign, code }) => sign === '+' || code === 'sysctl') : [];
  const single = plan.changes.filter((change) => !packed.includes(change));
  return [
    ...problems,
    ...packChanges(packed).map((change) => `  ${formatChange(change, style)}`),
    ...single.map((change) => {
      const why = verbose ? change.why : (change.shortWhy ?? change.why);
      return `  ${formatChange(change, style)}  ${style.dim(`(${escapeControlChars(why)})`)}`;
    }),
    ...reasons,
  ];
}

/** Joins changes with the same sign, such as `+`, into lines of at most {@link MAX_COLUMNS} columns. */
function packChanges(changes: readonly Change[]): Pick<Change, 'sign' | 'what'>[] {
  const lines: { readonly sign: Change['sign']; what: string }[] = [];
  for (const { sign, what } of [...Map.groupBy(changes, (change) => change.sign).values()].flat()) {
    const last = lines.at(-1);
    if (last?.sign === sign && `  ${sign} ${last.what}, ${what}`.length <= MAX_COLUMNS) last.what += `, ${what}`;
    else lines.push({ sign, what });
  }
  return lines;
}

/** The other lines are commands to paste, which are printed once, after the plan. */
function getFirstLine(problem: string): string {
  return escapeControlChars(problem.split('\n')[0] ?? '');
}

/**
 * The output after an apply: the per-host summary, the skipped directors, the instances that are still forced to stay
 * BACKUP, and how to resume.
 */

import { listHeldInstances } from '../../host/operations/vrrp-holds.ts';
import { type ApplyVerification, describeRefusal } from '../../jobs/apply/apply-verifier.ts';
import type { DirectorSummary } from '../../jobs/apply/director-summary.ts';
import { findAbsentDirectors } from '../../jobs/apply/unavailable-directors.ts';
import type { HostPlan } from '../../judge/plan/plan.ts';
import type { HostRecap } from '../../output/play-recap.ts';
import type { HostRun, RunOutcome } from '../../steps/run/run.ts';

/** Formats the hint for an apply that is blocked only by unavailable directors and could run with `--partial`. */
export function formatPartialHint(plans: readonly HostPlan[]): string {
  const reasons = findAbsentDirectors(plans).map(
    ({ host, unmanaged }) => `${host} ${unmanaged ? 'still runs keepalived' : 'is unreachable'}`,
  );
  return `nothing was applied because ${reasons.join(' and ')}; use --partial to apply to the other hosts`;
}

export interface ApplySummary {
  readonly ended: RunOutcome;
  readonly isRollback: boolean;
  readonly hosts: readonly HostRun[];
  /** Directors that the apply skipped. */
  readonly skipped: readonly HostPlan[];
  readonly generation: number;
  readonly verification: ApplyVerification | null;
}

export function formatFinalNotes(summary: ApplySummary): string[] {
  const { ended, hosts, skipped, generation } = summary;
  const absent = skipped.filter(({ unmanaged }) => !unmanaged).map(({ host }) => host);
  return [
    ...(absent.length === 0 ? [] : [formatAbsentDirectors(absent, generation)]),
    ...skipped.filter(({ unmanaged }) => unmanaged).map(formatUnmanagedDirector),
    ...(ended === 'done' ? [] : hosts.flatMap(formatHeldInstances)),
    ...(ended === 'done' ? [] : [formatIncompleteApply(summary)]),
  ];
}

function formatIncompleteApply({ ended, isRollback, verification, hosts }: ApplySummary): string {
  const command = isRollback ? 'rollback' : 'apply';
  if (verification === null || verification.passed)
    return `${command} ${ended}: completed changes are kept; run lvsctl ${command} again to continue`;
  if (verification.restored.length === 0)
    return 'apply failed its verification: completed changes are kept; fix the cause, or undo the change with lvsctl rollback';
  const cause = describeRefusal(verification.findings);
  if (!hosts.some(({ failure }) => failure?.kind === 'policy'))
    return `apply failed: ${cause}, and was undone only on ${verification.restored.join(' and ')}. Correct the topology, and apply it again.`;
  return `apply refused: ${cause}, and was undone on ${verification.restored.join(' and ')}. Correct the topology, or add --force to apply it anyway.`;
}

function formatAbsentDirectors(absent: readonly string[], generation: number): string {
  return `skipped unreachable ${absent.join(' and ')}. Run lvsctl apply again when all directors are reachable.\nA skipped director stays BACKUP until it gets configuration generation ${generation}.\nObsolete settings stay on the realservers until all directors are updated.`;
}

function formatUnmanagedDirector({ host }: HostPlan): string {
  return `skipped ${host}, which still runs keepalived: run lvsctl migrate ${host}.\nObsolete settings stay on the realservers until all directors are migrated.`;
}

function formatHeldInstances({ target, facts }: HostRun): string[] {
  const held = listHeldInstances(facts.agent);
  if (held.length === 0) return [];
  return [`${target.wanted.host}: ${held.join(' and ')} will stay BACKUP while another director is MASTER`];
}

/**
 * Lists which hosts are up to date after an incomplete apply and which are not, and says what each director runs. The
 * lists are based on the latest state that was read from each host. A director that no longer answers is not up to date.
 */
export function formatRemainingHosts(plans: readonly HostPlan[], directors: readonly DirectorSummary[]): string[] {
  const unread = directors.flatMap(({ director, isRead }) => (isRead ? [] : director));
  const [done, pending] = [true, false].map((isDone) =>
    plans
      .filter(({ host, changes }) => (changes.length === 0 && !unread.includes(host)) === isDone)
      .map(({ host }) => host),
  );
  return [
    ...(done && done.length > 0 ? [`up to date: ${done.join(', ')}`] : []),
    ...(pending && pending.length > 0 ? [`changes pending: ${pending.join(', ')}`] : []),
    ...directors.map(({ text }) => text),
  ];
}

/**
 * Builds a host's line in the Ansible-style PLAY RECAP. Each kind of setting, such as sysctls or VIPs, counts as one
 * task. `ok` counts the tasks that ran successfully, plus one for reading the host's state. `skipped` counts the tasks
 * that were not needed.
 */
export function buildHostRecap(plan: HostPlan, run: HostRun | undefined): HostRecap {
  const failure = run?.failure ?? plan.failure;
  const unreachable = failure?.kind === 'unreachable' || failure?.kind === 'refused';
  return {
    host: plan.host,
    ok: run?.ok ?? (plan.failure === null ? 1 : 0),
    changed: run?.changed ?? 0,
    unreachable: unreachable ? 1 : 0,
    failed: (failure === null ? plan.problems.length > 0 : !unreachable) ? 1 : 0,
    skipped: Object.keys(plan.reasons).length,
    rescued: 0,
    ignored: 0,
  };
}

/** Notes printed on stderr after an apply: skipped directors, instances still held as BACKUP, and how to resume. */

import type { RunOutcome } from '../../cluster/apply/apply.ts';
import { findAbsentDirectors } from '../../cluster/apply/partial.ts';
import type { HostRun } from '../../cluster/apply/run.ts';
import type { HostPlan } from '../../cluster/plan/plan.ts';
import { listHeldInstances } from '../../host/operations/vrrp-holds.ts';

/** Explains that the apply did not start only because some directors are unavailable. */
export function formatPartialHint(plans: readonly HostPlan[]): string {
  const reasons = findAbsentDirectors(plans).map(
    ({ host, unmanaged }) => `${host} ${unmanaged ? 'runs keepalived' : 'cannot be reached'}`,
  );
  return `${reasons.join(' and ')}, so nothing is applied; --partial applies to the others`;
}

export interface ApplySummary {
  readonly ended: RunOutcome;
  readonly hosts: readonly HostRun[];
  /** Directors that the apply skipped. */
  readonly skipped: readonly HostPlan[];
  readonly generation: number;
}

export function formatFinalNotes({ ended, hosts, skipped, generation }: ApplySummary): string[] {
  const absent = skipped.filter(({ unmanaged }) => !unmanaged).map(({ host }) => host);
  return [
    ...(absent.length === 0 ? [] : [formatAbsentDirectors(absent, generation)]),
    ...skipped.filter(({ unmanaged }) => unmanaged).map(formatUnmanagedDirector),
    ...(ended === 'done' ? [] : hosts.flatMap(formatHeldInstances)),
    ...(ended === 'done' ? [] : [`${ended}: what was done stands, and the next apply goes on from there`]),
  ];
}

function formatAbsentDirectors(absent: readonly string[], generation: number): string {
  const [were, come, it] = absent.length === 1 ? ['was', 'it comes', 'it'] : ['were', 'they come', 'them'];
  return `${absent.join(' and ')} ${were} not there: ${come} back held as BACKUP until an apply has given ${it} generation ${generation}; until then realservers keep what they no longer need`;
}

function formatUnmanagedDirector({ host }: HostPlan): string {
  return `${host} still runs keepalived and was left alone: lvsctl migrate ${host}; until then realservers keep what they no longer need`;
}

function formatHeldInstances({ target, facts }: HostRun): string[] {
  const held = listHeldInstances(facts.agent);
  if (held.length === 0) return [];
  return [`${target.wanted.host}: ${held.join(' and ')} held as BACKUP, as long as another director is MASTER`];
}

/**
 * Lists the hosts that are up to date, and those that are not, after an incomplete apply. Uses each host's latest
 * facts.
 */
export function formatRemainingHosts(plans: readonly HostPlan[]): string[] {
  const [done, pending] = [true, false].map((isDone) =>
    plans.filter(({ changes }) => (changes.length === 0) === isDone).map(({ host }) => host),
  );
  return [
    ...(done && done.length > 0 ? [`as the topology says: ${done.join(', ')}`] : []),
    ...(pending && pending.length > 0 ? [`not yet: ${pending.join(', ')}`] : []),
  ];
}

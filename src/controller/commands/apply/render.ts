/** What is left to say of an apply, on stderr: who was not there, what is still held, and that the next one goes on. */

import type { Ended } from '../../cluster/apply/apply.ts';
import { absentDirectors } from '../../cluster/apply/partial.ts';
import type { HostRun } from '../../cluster/apply/run.ts';
import type { HostPlan } from '../../cluster/plan/plan.ts';
import { heldInstances } from '../../host/operations/vrrp-holds.ts';

/** Where an apply was not begun only because directors are absent. */
export function partialHint(plans: readonly HostPlan[]): string {
  const why = absentDirectors(plans).map(
    ({ host, unmanaged }) => `${host} ${unmanaged ? 'runs keepalived' : 'cannot be reached'}`,
  );
  return `${why.join(' and ')}, so nothing is applied; --partial applies to the others`;
}

export interface End {
  readonly ended: Ended;
  readonly hosts: readonly HostRun[];
  /** Directors that were left out. */
  readonly away: readonly HostPlan[];
  readonly generation: number;
}

export function endNotes({ ended, hosts, away, generation }: End): string[] {
  const absent = away.filter(({ unmanaged }) => !unmanaged).map(({ host }) => host);
  return [
    ...(absent.length === 0 ? [] : [absenceText(absent, generation)]),
    ...away.filter(({ unmanaged }) => unmanaged).map(unmanagedText),
    ...(ended === 'done' ? [] : hosts.flatMap(heldText)),
    ...(ended === 'done' ? [] : [`${ended}: what was done stands, and the next apply goes on from there`]),
  ];
}

function absenceText(absent: readonly string[], generation: number): string {
  const [were, come, it] = absent.length === 1 ? ['was', 'it comes', 'it'] : ['were', 'they come', 'them'];
  return `${absent.join(' and ')} ${were} not there: ${come} back held as BACKUP until an apply has given ${it} generation ${generation}; until then realservers keep what they no longer need`;
}

function unmanagedText({ host }: HostPlan): string {
  return `${host} still runs keepalived and was left alone: lvsctl migrate ${host}; until then realservers keep what they no longer need`;
}

function heldText({ target, facts }: HostRun): string[] {
  const held = heldInstances(facts.agent);
  if (held.length === 0) return [];
  return [`${target.wanted.host}: ${held.join(' and ')} held as BACKUP, as long as another director is MASTER`];
}

/** Where a run that did not come to its end has left the hosts, by what they said last. */
export function leftNotes(plans: readonly HostPlan[]): string[] {
  const [done, left] = [true, false].map((isDone) =>
    plans.filter(({ changes }) => (changes.length === 0) === isDone).map(({ host }) => host),
  );
  return [
    ...(done && done.length > 0 ? [`as the topology says: ${done.join(', ')}`] : []),
    ...(left && left.length > 0 ? [`not yet: ${left.join(', ')}`] : []),
  ];
}

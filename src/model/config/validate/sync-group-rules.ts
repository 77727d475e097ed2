/** Validation rules for sync groups, whose members must be able to fail over together. */

import type { Config } from '../config.ts';
import type { InstanceConfig } from '../vrrp-instance.ts';
import type { Rule, RuleContext } from './rule.ts';
import { listTrackers, type Tracker } from './tracker-rules.ts';

/**
 * Checks that the members of each sync group list the same directors and prefer the same director. This is required
 * because all members are always MASTER on the same director.
 */
function checkSyncGroups(context: RuleContext): void {
  const { config, report } = context;
  const groupByInstance = new Map<string, string>();
  for (const { name, members } of config.syncGroups) {
    const instances = findMembers(config, members);
    for (const { name: member } of instances) {
      const other = groupByInstance.get(member);
      if (other !== undefined) report(['sync_groups', name], `instance ${member} is already in sync group ${other}`);
      groupByInstance.set(member, name);
    }
    const [first, ...others] = instances;
    if (first === undefined) continue;
    for (const other of others) checkMemberDirectors(name, first, other, report);
    checkMemberPreemption(name, instances, report);
    checkMemberWeights(instances, context);
  }
}

function findMembers({ instances }: Config, members: readonly string[]): InstanceConfig[] {
  return members.flatMap((member) => instances.filter((instance) => instance.name === member));
}

function checkMemberDirectors(
  group: string,
  first: InstanceConfig,
  other: InstanceConfig,
  report: RuleContext['report'],
): void {
  const [left = [], right = []] = [first, other].map(({ speakers }) => speakers.map(({ director }) => director));
  const order = `${first.name} has ${left.join(', ')}; ${other.name} has ${right.join(', ')}`;
  if ([...left].sort().join() !== [...right].sort().join()) {
    report(['sync_groups', group], `the members of the sync group have different directors: ${order}`, {
      expected: 'the same directors in all instances of the sync group, because these instances fail over together',
    });
  } else if (left[0] !== right[0]) {
    report(['sync_groups', group], `the members of the sync group prefer different directors: ${order}`, {
      expected:
        'the same preferred director in all instances of the sync group, because these instances fail over together',
    });
  }
}

function checkMemberPreemption(group: string, members: readonly InstanceConfig[], report: RuleContext['report']): void {
  const [preempting, notPreempting] = [true, false].map(
    (preempt) => members.find((member) => member.preempt === preempt)?.name,
  );
  if (preempting === undefined || notPreempting === undefined) return;
  const message = `${preempting} preempts but ${notPreempting} does not; members fail over together, so the whole group will preempt`;
  report(['sync_groups', group], message, {
    severity: 'warning',
    expected: 'the same `preempt` value in all instances of the sync group',
  });
}

/**
 * Checks that all members of a sync group give a shared tracker the same weight, because the weight applies to the
 * whole group.
 */
function checkMemberWeights(members: readonly InstanceConfig[], context: RuleContext): void {
  const seen = new Map<string, Tracker & { readonly instance: string }>();
  for (const instance of members) {
    for (const tracker of listTrackers(instance, context)) {
      const { label, weight, handsOver, steps } = tracker;
      const before = seen.get(label);
      if (before !== undefined && before.weight !== weight && before.instance !== instance.name) {
        const message = `${label} has weight ${weight} here but ${before.weight} in instance ${before.instance} of the same sync group`;
        context.report([...steps, 'weight'], message, {
          expected: 'the same weight in all instances of the sync group, because the weight applies to the whole group',
        });
      }
      if (before !== undefined && before.handsOver !== handsOver && before.instance !== instance.name)
        context.report(
          steps,
          `${label} has another \`on_fail\` in instance ${before.instance} of the same sync group`,
          {
            expected: 'the same `on_fail` in all instances of the sync group, because they move together',
          },
        );
      seen.set(label, before ?? { ...tracker, instance: instance.name });
    }
  }
}

export const SYNC_GROUP_RULES: readonly Rule[] = [
  { requires: ['directors', 'vrrp', 'scripts'], requiresValidNames: true, check: checkSyncGroups },
];

/** Validation rules for the `shares` of a service. */

import { abbreviateNames } from '../../repeated-lines.ts';
import type { SchedulerName } from '../schema/scheduler.ts';
import type { ServiceConfig } from '../virtual-service.ts';
import type { Rule, RuleContext } from './rule.ts';

/** These schedulers divide the connections in the ratio of the weights. */
const PROPORTIONAL_SCHEDULERS: readonly SchedulerName[] = ['wrr', 'wlc', 'mh'];

function checkShares(context: RuleContext): void {
  for (const service of context.config.services) {
    if (service.shares === undefined) continue;
    const { name, scheduler, oneWriter, shares } = service;
    const path = ['services', name, 'shares'];
    const total = Object.values(shares).reduce((sum, percent) => sum + percent, 0);
    if (total !== 100) context.report(path, `the shares add up to ${total}%`, { expected: '100%' });
    if (oneWriter) context.report(path, 'a service with `one_writer` cannot divide its traffic');
    if (!PROPORTIONAL_SCHEDULERS.includes(scheduler))
      context.report(path, `scheduler ${scheduler} keeps no share other than 0% and 100%`, {
        severity: 'warning',
        expected: 'the scheduler wrr, or mh to keep each client on one realserver',
      });
    checkMembers(service, shares, context);
  }
}

function checkMembers(
  { name, realservers }: ServiceConfig,
  shares: Readonly<Record<string, number>>,
  { rawTopology, report }: RuleContext,
): void {
  const path = ['services', name, 'shares'];
  const outside = realservers.flatMap((own) => (own.standby || own.shareGroup !== undefined ? [] : own.name));
  if (outside.length > 0)
    report(path, `there is no share for ${abbreviateNames(outside)}`, {
      expected: 'a share for each realserver of the service that is not a standby, by its name or its group',
    });
  const groupOf = new Map(realservers.map((own) => [own.name, own.shareGroup]));
  for (const [group, members] of rawTopology.groups.filter(([group]) => Object.hasOwn(shares, group))) {
    const twice = members.filter((member) => ![undefined, group, member].includes(groupOf.get(member)));
    if (twice.length > 0)
      report([...path, group], `another group with a share also has ${abbreviateNames(twice)}`, {
        expected: 'groups without a common realserver',
      });
  }
  const filled = new Set(realservers.flatMap(({ weight, shareGroup }) => (weight > 0 && shareGroup) || []));
  for (const [group, percent] of Object.entries(shares))
    if (percent > 0 && !filled.has(group))
      report(
        [...path, group],
        `${group} has no realserver with a weight in this service, so it cannot get ${percent}%`,
        {
          severity: 'warning',
        },
      );
}

export const SHARE_RULES: readonly Rule[] = [
  { requires: ['realservers', 'groups'], requiresValidNames: true, check: checkShares },
];

/** Warns about the services in which `retry_refused` or `self_drain` cannot work. */

import { findSchedulerObjections } from '../drain-policy.ts';
import { drainsItself } from '../self-drain-protocol.ts';
import type { Rule, RuleContext } from './rule.ts';

function warnAboutRetries({ config: { retryRefused, services, realservers }, report }: RuleContext): void {
  if (!retryRefused || services.length === 0) return;
  const hasTcp = services.some(({ listen, sourceNat }) => !sourceNat && listen.some((own) => own.protocol === 'tcp'));
  if (hasTcp && realservers.some(({ unmanaged }) => !unmanaged)) return;
  const cause = hasTcp ? 'all realservers are unmanaged' : 'no service has a TCP listener without `source_nat`';
  report(['retry_refused'], `\`retry_refused\` has no effect, because ${cause}`, {
    severity: 'warning',
    expected: 'no `retry_refused`',
  });
}

function warnAboutSelfDrains({ config, report }: RuleContext): void {
  if (config.selfDrain === undefined) return;
  const draining = new Set(config.realservers.flatMap((own) => (drainsItself(config, own) ? own.name : [])));
  if (draining.size === 0 && config.realservers.length > 0)
    report(['self_drain'], 'no realserver drains itself, because each one is unmanaged or has `self_drain: false`', {
      severity: 'warning',
      expected: '`draining_status` in an HTTP check, which also works for unmanaged realservers',
    });
  for (const service of config.services.filter((own) => own.realservers.some(({ name }) => draining.has(name))))
    for (const objection of findSchedulerObjections(service))
      report(
        ['services', service.name, 'scheduler'],
        `${objection}, so with \`self_drain\` its realservers keep their clients and wait in vain at each shutdown`,
        { severity: 'warning', expected: 'another scheduler, or `self_drain: false` for these realservers' },
      );
}

export const RESTART_RULES: readonly Rule[] = [
  { requires: ['services', 'realservers'], check: warnAboutRetries },
  { requires: ['services', 'realservers'], check: warnAboutSelfDrains },
];

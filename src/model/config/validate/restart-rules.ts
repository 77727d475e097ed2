/** Reports the places in which `retry_refused`, `self_drain` or `draining_status` cannot work. */

import { findSchedulerObjections } from '../drain-policy.ts';
import { findClosestNode } from '../parser/yaml-node-tree.ts';
import { formatKeyPath } from '../problem-reporter.ts';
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

/** A realserver's key can only exempt the host. `true` is its default, so only the text shows that it was set. */
function checkHostKeys({ rawTopology, root, report }: RuleContext): void {
  for (const key of ['retry_refused', 'self_drain'] as const)
    for (const [name, host] of rawTopology[key] ? [] : rawTopology.realservers) {
      const steps = ['realservers', name, key];
      if (host[key] && findClosestNode(root, steps).path === formatKeyPath(steps))
        report(steps, `\`${key}: true\` has no effect here, because the key is not on at the top level`, {
          severity: 'warning',
          expected: `\`${key}: true\` at the top level, and \`${key}: false\` on the realservers to exempt`,
        });
    }
}

function checkSorryServers({ config, report }: RuleContext): void {
  for (const { name, sorry } of config.services)
    for (const [index, check] of (sorry?.kind === 'host' ? sorry.checks : []).entries())
      if ('drainingStatus' in check)
        report(['services', name, 'sorry', 'checks', index, 'draining_status'], 'a sorry server cannot drain itself', {
          expected: 'no `draining_status`, so that this status fails the check',
        });
}

export const RESTART_RULES: readonly Rule[] = [
  { requires: ['realservers', 'retry_refused', 'self_drain'], check: checkHostKeys },
  { requires: ['services'], check: checkSorryServers },
  { requires: ['services', 'realservers'], check: warnAboutRetries },
  { requires: ['services', 'realservers'], check: warnAboutSelfDrains },
];

/** Validation rules for schedulers, their flags, and how they treat a realserver with weight 0. */
import { waitsForPersistentClients } from '../drain-policy.ts';
import { findClosestNode } from '../parser/raw-tree.ts';
import type { ProblemHint } from '../problem-reporter.ts';
import { hasFallbackFlag } from '../resolve/virtual-service.ts';
import type { ServiceConfig } from '../virtual-service.ts';
import type { Rule, RuleContext } from './rule.ts';

const HASH_SCHEDULERS: readonly string[] = ['sh', 'mh', 'dh'];

function checkSchedulerFlags({ top, report }: RuleContext): void {
  for (const [name, { scheduler }] of top.services) {
    if (hasFallbackFlag(scheduler.name)) continue;
    const steps = (key: string) => ['services', name, 'scheduler', key];
    const hint = { expected: 'sh or mh' };
    if (scheduler.flags.length > 0) report(steps('flags'), `${scheduler.name} has no flag 'port'`, hint);
    if (scheduler.fallback !== undefined) report(steps('fallback'), `${scheduler.name} has no fallback flag`, hint);
  }
}

/**
 * Measured: without fallback, sh and mh refuse clients that hash to a realserver with weight 0. dh refuses all clients
 * of that destination.
 */
function checkQuiesceWithoutFallback({ config, root, report }: RuleContext): void {
  for (const service of config.services) {
    const { name, scheduler, onFail } = service;
    if (!refusesClientsAtWeightZero(service) || onFail.action !== 'quiesce') continue;
    const isExplicit = findClosestNode(root, ['services', name, 'on_fail', 'action']).path.endsWith('.action');
    const steps = isExplicit ? ['services', name, 'on_fail', 'action'] : ['services', name, 'scheduler', 'fallback'];
    report(steps, `${scheduler} without fallback refuses the clients of a realserver that is quiesced (weight 0)`, {
      expected: scheduler === 'dh' ? 'on_fail: { action: remove }' : 'fallback: true, or on_fail: { action: remove }',
    });
  }
}

/**
 * Measured: `wait` sets expire_quiescent_template to 0, so new connections of persistent clients still go to a
 * realserver with weight 0.
 */
function checkQuiesceWithPersistence({ config, report }: RuleContext): void {
  for (const service of config.services) {
    if (!waitsForPersistentClients(service) || service.onFail.action !== 'quiesce') continue;
    const message =
      'persistent clients that are waited for stay on a realserver that is quiesced, though it has failed';
    report(['services', service.name, 'on_fail', 'action'], message, {
      expected: 'remove, or drain: { persistent: move }',
    });
  }
}

/** During the `on_fail.after` delay the realserver has weight 0, which causes the same problems as `quiesce`. */
function checkRemovalDelay({ config, report }: RuleContext): void {
  for (const service of config.services) {
    const { name, scheduler, onFail } = service;
    const reportAfter = (message: string, hint: ProblemHint): void =>
      report(['services', name, 'on_fail', 'after'], message, hint);
    if (onFail.afterMs === 0) continue;
    if (onFail.action === 'quiesce') {
      const expected = 'action: remove, or more `retries` of the checks';
      reportAfter('it does nothing: whoever is quiesced gets weight 0 at once', { severity: 'warning', expected });
    } else if (refusesClientsAtWeightZero(service)) {
      const expected = scheduler === 'dh' ? 'no `after`' : 'fallback: true, or no `after`';
      reportAfter(`${scheduler} without fallback refuses the clients of a realserver that has weight 0 for so long`, {
        expected,
      });
    } else if (waitsForPersistentClients(service)) {
      const expected = 'no `after`, or drain: { persistent: move }';
      reportAfter('persistent clients that are waited for stay on the failed realserver for so long', { expected });
    }
  }
}

function refusesClientsAtWeightZero({ scheduler, schedulerFallback }: ServiceConfig): boolean {
  return HASH_SCHEDULERS.includes(scheduler) && !schedulerFallback;
}

function warnAboutHashWithPersistence({ config, report }: RuleContext): void {
  for (const { name, scheduler, persistence } of config.services) {
    if (persistence === null || !HASH_SCHEDULERS.includes(scheduler)) continue;
    const message = `persistence together with ${scheduler}: both keep a client on its realserver, and the table of persistence is not shared like the hash`;
    report(['services', name, 'persistence'], message, { severity: 'warning' });
  }
}

/**
 * net.ipv4.vs.expire_quiescent_template applies to the whole director, so all persistent services must use the same
 * mode.
 */
function checkPersistentDrainModes({ config, report }: RuleContext): void {
  const persistent = config.services.filter(({ persistence }) => persistence !== null);
  const [first] = persistent;
  for (const { name, drain } of persistent) {
    if (first === undefined || drain.persistent === first.drain.persistent) continue;
    report(
      ['services', name, 'drain', 'persistent'],
      `'${drain.persistent}' here and '${first.drain.persistent}' in service ${first.name}`,
      {
        expected: 'one choice for all persistent services: the kernel has one switch for both',
      },
    );
  }
}

export const SCHEDULER_RULES: readonly Rule[] = [
  { needs: [], check: checkSchedulerFlags },
  { needs: [], check: checkQuiesceWithoutFallback },
  { needs: [], check: checkQuiesceWithPersistence },
  { needs: [], check: checkRemovalDelay },
  { needs: [], check: warnAboutHashWithPersistence },
  { needs: [], check: checkPersistentDrainModes },
];

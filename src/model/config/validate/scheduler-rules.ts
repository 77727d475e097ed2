/** Validation rules for schedulers, their flags, and how they treat a realserver with weight 0. */
import { compareAddresses } from '../../address.ts';
import { waitsForPersistentClients } from '../drain-policy.ts';
import { findClosestNode } from '../parser/yaml-node-tree.ts';
import type { ProblemHint } from '../problem-reporter.ts';
import { hasFallbackFlag } from '../resolve/virtual-service.ts';
import type { ServiceConfig } from '../virtual-service.ts';
import type { Rule, RuleContext } from './rule.ts';

const HASH_SCHEDULERS: readonly string[] = ['sh', 'mh', 'dh'];

function checkSchedulerFlags({ rawTopology, report }: RuleContext): void {
  for (const [name, { scheduler }] of rawTopology.services) {
    if (scheduler === undefined || hasFallbackFlag(scheduler.name)) continue;
    const steps = (key: string) => ['services', name, 'scheduler', key];
    const hint = { expected: 'the scheduler sh or mh' };
    if (scheduler.flags.length > 0)
      report(steps('flags'), `scheduler ${scheduler.name} does not support the 'port' flag`, hint);
    if (scheduler.fallback !== undefined)
      report(steps('fallback'), `scheduler ${scheduler.name} does not support \`fallback\``, hint);
  }
}

/**
 * Reports services that set a failed realserver to weight 0 (`quiesce`) although their hash scheduler would then refuse
 * clients. In tests, sh and mh without the fallback flag refuse every client whose address hashes to that realserver.
 * dh hashes the destination address, so it refuses all clients of the affected address.
 */
function checkQuiesceWithoutFallback({ config, root, report }: RuleContext): void {
  for (const service of config.services) {
    const { name, scheduler, onFail } = service;
    if (!refusesClientsAtWeightZero(service) || onFail.action === 'remove' || service.oneWriter) continue;
    const isExplicit = findClosestNode(root, ['services', name, 'on_fail', 'action']).path.endsWith('.action');
    const steps = isExplicit ? ['services', name, 'on_fail', 'action'] : ['services', name, 'scheduler', 'fallback'];
    report(
      steps,
      `scheduler ${scheduler} without fallback refuses the clients whose hash selects a failed realserver, because \`action: ${onFail.action}\` keeps that realserver in the table with weight 0`,
      {
        expected: scheduler === 'dh' ? 'on_fail: { action: remove }' : 'fallback: true, or on_fail: { action: remove }',
      },
    );
  }
}

/**
 * Reports services that combine the failure action `quiesce` (weight 0) with `drain.persistent: wait`. The `wait`
 * setting sets expire_quiescent_template to 0. In tests, new connections of persistent clients then still go to the
 * failed realserver.
 */
function checkQuiesceWithPersistence({ config, report }: RuleContext): void {
  for (const service of config.services) {
    if (!waitsForPersistentClients(service) || service.onFail.action === 'remove' || service.oneWriter) continue;
    const message = `with \`drain.persistent: wait\`, persistent clients would stay on a failed realserver, because \`action: ${service.onFail.action}\` ${service.onFail.action === 'reset' ? 'keeps it in the table with weight 0' : 'only sets its weight to 0'}`;
    report(['services', service.name, 'on_fail', 'action'], message, {
      expected: 'action: remove, or drain: { persistent: move }',
    });
  }
}

/**
 * Validates `on_fail.after`, the time that a failed realserver stays in IPVS with weight 0 before it is removed. The
 * setting has no effect with `action: quiesce`, because it applies only to `action: remove`. It is also reported if
 * clients would be refused or sent to the failed realserver during that time.
 */
function checkRemovalDelay({ config, report }: RuleContext): void {
  for (const service of config.services) {
    const { name, scheduler, onFail } = service;
    const reportAfter = (message: string, hint: ProblemHint): void =>
      report(['services', name, 'on_fail', 'after'], message, hint);
    if (onFail.afterMs === 0 || onFail.action === 'reset') continue;
    if (onFail.action === 'quiesce') {
      const expected = 'action: remove, or more `retries` in the checks';
      reportAfter('the delay set in `after` has no effect with `action: quiesce`, which sets weight 0 immediately', {
        severity: 'warning',
        expected,
      });
    } else if (refusesClientsAtWeightZero(service)) {
      const expected =
        scheduler === 'dh'
          ? 'no `after`'
          : '`fallback: true` for the scheduler; alternatively, remove `after` from `on_fail`';
      reportAfter(
        `a failed realserver has weight 0 during the delay set in \`after\`, and scheduler ${scheduler} without fallback refuses its clients`,
        {
          expected,
        },
      );
    } else if (waitsForPersistentClients(service)) {
      const expected = 'drain: { persistent: move }; alternatively, remove `after` from `on_fail`';
      reportAfter(
        'with `drain.persistent: wait`, persistent clients would stay on the failed realserver during the delay set in `after`',
        { expected },
      );
    }
  }
}

export function refusesClientsAtWeightZero({ scheduler, schedulerFallback }: ServiceConfig): boolean {
  return HASH_SCHEDULERS.includes(scheduler) && !schedulerFallback;
}

function warnAboutHashWithPersistence({ config, report }: RuleContext): void {
  for (const { name, scheduler, persistence, announced } of config.services) {
    if (persistence === null || announced || !HASH_SCHEDULERS.includes(scheduler)) continue;
    const message = `scheduler ${scheduler} already keeps a client on one realserver, and all directors compute the same hash; \`persistence\` only adds a table of clients, which can differ between directors`;
    report(['services', name, 'persistence'], message, { severity: 'warning' });
  }
}

/**
 * Checks that all persistent services have the same `drain.persistent` setting. This is required because the sysctl
 * net.ipv4.vs.expire_quiescent_template applies to the whole director.
 */
function checkPersistentDrainModes({ config, report }: RuleContext): void {
  const persistent = config.services.filter(({ persistence }) => persistence !== null);
  const [first] = persistent;
  for (const { name, drain } of persistent) {
    if (first === undefined || drain.persistent === first.drain.persistent) continue;
    report(
      ['services', name, 'drain', 'persistent'],
      `\`drain.persistent\` is '${drain.persistent}' here but '${first.drain.persistent}' in service ${first.name}`,
      {
        expected:
          'the same `drain.persistent` value in all persistent services, because one kernel setting controls it for all services',
      },
    );
  }
}

function warnAboutStarvedRealservers({ config, report }: RuleContext): void {
  for (const { name, scheduler, realservers, announced } of config.services) {
    if (scheduler !== 'mh') continue;
    const added = announced ? realservers.toSorted((a, b) => compareAddresses(a.address, b.address)) : realservers;
    const starved = countStarvedDestinations(added.map(({ weight }) => weight));
    if (starved === 0) continue;
    const message = `with these weights, ${starved} of ${realservers.length} realservers get no traffic, because the others fill the ${MH_TABLE_SLOTS} slots of the mh scheduler`;
    report(['services', name, 'scheduler'], message, {
      severity: 'warning',
      expected: 'smaller weights, such as 1 to 10, or fewer realservers',
    });
  }
}

export const SCHEDULER_RULES: readonly Rule[] = [
  { requires: [], check: checkSchedulerFlags },
  { requires: [], check: checkQuiesceWithoutFallback },
  { requires: [], check: checkQuiesceWithPersistence },
  { requires: [], check: checkRemovalDelay },
  { requires: [], check: warnAboutHashWithPersistence },
  { requires: [], check: warnAboutStarvedRealservers },
  { requires: [], check: checkPersistentDrainModes },
];

/** The table size in ip_vs_mh.c with the default CONFIG_IP_VS_MH_TAB_INDEX of 12, and the weight bits that it uses. */
const MH_TABLE_SLOTS = 4_093;
const WEIGHT_BITS = 6;

/**
 * Counts the destinations that get no slot, and so no traffic. The destinations take their slots in turns, each as many
 * in a row as its reduced weight, so the table can be full before the last one has had a turn.
 * @param weights - in the order in which the destinations are added; the newest has the first turn
 */
export function countStarvedDestinations(weights: readonly number[]): number {
  const used = weights.filter((weight) => weight > 0).toReversed();
  const divisor = used.reduce(findCommonDivisor, 0);
  const largest = used.reduce((most, weight) => Math.max(most, weight), 0) / divisor;
  const shift = Math.max(0, 32 - Math.clz32(largest) - WEIGHT_BITS);
  let taken = 0;
  for (const [index, weight] of used.entries()) {
    if (taken >= MH_TABLE_SLOTS) return used.length - index;
    taken += Math.max(1, (weight / divisor) >> shift);
  }
  return 0;
}

function findCommonDivisor(left: number, right: number): number {
  return right === 0 ? left : findCommonDivisor(right, left % right);
}

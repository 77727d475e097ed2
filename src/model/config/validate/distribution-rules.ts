/** Warns about services that are valid, but do not spread their clients as their keys suggest. */

import { UNWEIGHTED_SCHEDULERS } from '../scheduler-traits.ts';
import type { SchedulerName } from '../schema/scheduler.ts';
import type { ServiceConfig } from '../virtual-service.ts';
import type { Rule, RuleContext } from './rule.ts';

type Mismatch = readonly [key: string, message: string, expected: string];
/** @param weights - those of the realservers that normally serve together */
type Finder = (service: ServiceConfig, weights: readonly number[]) => Mismatch | undefined;

/** Weights that differ may be meant only for the quorum. */
const findIgnoredWeights: Finder = ({ scheduler, quorum, realservers }, weights) => {
  const isDynamic = realservers.some(({ checks }) => checks.some((check) => 'setsWeight' in check && check.setsWeight));
  if (!UNWEIGHTED_SCHEDULERS.includes(scheduler) || quorum.weight > 1) return undefined;
  if (new Set(weights).size === 1 && !isDynamic) return undefined;
  const other = { rr: 'wrr', lc: 'wlc' }[scheduler as string] ?? 'mh';
  return [
    'scheduler',
    `scheduler ${scheduler} ignores the weights, and treats all above 0 alike`,
    `the scheduler ${other}`,
  ];
};

const findSplitPersistence: Finder = ({ persistence, mark, listen, scheduler, schedulerPort }) => {
  const hashesClient = (scheduler === 'sh' || scheduler === 'mh') && !schedulerPort;
  if (persistence === null || mark !== null || listen.length < 2 || hashesClient) return undefined;
  const message = 'each listener has its own persistence, so a client can reach another realserver on each';
  return ['persistence', message, '`fwmark: auto`, which keeps a client on one realserver for all listeners'];
};

/** A datagram's entry is deleted at once (ip_vs_conn.c), so these schedulers see no load anywhere. */
const COUNTING_SCHEDULERS: readonly SchedulerName[] = ['lc', 'wlc', 'sed', 'nq', 'ovf'];

const findUnspreadPackets: Finder = ({ onePacket, scheduler, persistence }) => {
  if (!onePacket) return undefined;
  if (persistence !== null)
    return [
      'one_packet',
      '`persistence` sends all datagrams of a client to one realserver',
      'only one of the two keys',
    ];
  if (!COUNTING_SCHEDULERS.includes(scheduler)) return undefined;
  const message = `scheduler ${scheduler} sends all datagrams to one realserver, because \`one_packet\` leaves no connections to count`;
  return ['one_packet', message, '`scheduler: wrr`'];
};

const findSingleTarget: Finder = ({ scheduler, listen, externalMark }) => {
  if (scheduler !== 'dh' || externalMark || new Set(listen.map(({ address }) => address)).size > 1) return undefined;
  return [
    'scheduler',
    'scheduler dh hashes the VIP, so one realserver gets all traffic',
    "the scheduler mh, which hashes the client's address",
  ];
};

const findSmallOverflow: Finder = ({ scheduler }, weights) => {
  if (scheduler !== 'ovf' || weights.some((weight) => weight > 1)) return undefined;
  const message = 'with scheduler ovf, a weight is a number of connections, so weight 1 refuses almost all clients';
  return ['scheduler', message, 'weights such as 1000'];
};

/** sh gives each realserver as many buckets in a row as its weight, until the table is full (ip_vs_sh.c). */
const SH_BUCKETS = 256;

const findOverfullHash: Finder = ({ scheduler }, weights) => {
  const total = weights.reduce((sum, weight) => sum + weight, 0);
  if (scheduler !== 'sh' || total <= SH_BUCKETS) return undefined;
  const message = `the weights add up to ${total}, but scheduler sh has only ${SH_BUCKETS} buckets, so some realservers get few clients or none`;
  return ['scheduler', message, 'smaller weights, or the scheduler mh'];
};

const FINDERS = [
  findIgnoredWeights,
  findSplitPersistence,
  findUnspreadPackets,
  findSingleTarget,
  findSmallOverflow,
  findOverfullHash,
];

function warnAboutDistribution({ config, report }: RuleContext): void {
  for (const service of config.services) {
    const weights = service.realservers.flatMap(({ weight, standby }) => (weight > 0 && !standby ? weight : []));
    if (weights.length < 2 || service.oneWriter) continue;
    for (const [key, message, expected] of FINDERS.flatMap((find) =>
      [find(service, weights)].filter((found) => found !== undefined),
    ))
      report(['services', service.name, key], message, { severity: 'warning', expected });
  }
}

export const DISTRIBUTION_RULES: readonly Rule[] = [
  { requires: ['realservers', 'groups'], requiresValidNames: true, check: warnAboutDistribution },
];

/** Compares a director's IPVS table with the table that a topology produces. */

import type { Config } from '../../../model/config/config.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { Origin } from '../editable-yaml-tree.ts';
import { formatIpvsadmRules } from './format-rules.ts';
import {
  formatDestination,
  formatListener,
  type IpvsDestination,
  type IpvsService,
  LIMITS,
  parseIpvsadmRules,
} from './parse-rules.ts';

export interface IpvsTable {
  readonly services: readonly IpvsService[];
  /** False if the table was read from /proc/net/ip_vs, which omits some settings. */
  readonly isComplete: boolean;
}

export interface TableDifference {
  readonly at: Origin;
  /** The service, and the realserver if the difference is in one. */
  readonly subject: string;
  readonly description: string;
}

/**
 * Lists what the table has and the topology would change or remove. What health checks cause is not a difference: a
 * missing realserver, weight 0, a weight that a script sets, or the sorry server.
 */
export function compareIpvsTables(table: IpvsTable, config: Pick<Config, 'services'>): TableDifference[] {
  const wanted = new Map(
    config.services.flatMap((service) =>
      parseIpvsadmRules('', formatIpvsadmRules({ services: [{ ...service, sorry: null }] })).services.map(
        (rule) => [formatListener(rule.listener), { rule, service }] as const,
      ),
    ),
  );
  return table.services.flatMap((found) => {
    const subject = formatListener(found.listener);
    const counterpart = wanted.get(subject);
    if (counterpart === undefined) return [{ at: found.at, subject, description: NOT_IN_TOPOLOGY }];
    const { rule, service } = counterpart;
    const [before, after] = [describeService(found, table.isComplete), describeService(rule, table.isComplete)];
    return [
      ...compareSettings(before, after).map((description) => ({ at: found.at, subject, description })),
      ...found.destinations.flatMap((destination) =>
        compareDestination(destination, rule, service, table.isComplete).map((description) => ({
          at: destination.at,
          subject: `${subject}, realserver ${formatDestination(destination)}`,
          description,
        })),
      ),
    ];
  });
}

const NOT_IN_TOPOLOGY = 'it is in the IPVS table, but not in the topology';

type Settings = Readonly<Record<string, string | number>>;

function compareSettings(before: Settings, after: Settings): string[] {
  return Object.keys(before)
    .filter((name) => before[name] !== after[name])
    .map((name) => `${name} is ${before[name]} in the IPVS table, but ${after[name]} in the topology`);
}

function describeService(service: IpvsService, isComplete: boolean): Settings {
  const { scheduler, flags, persistenceSeconds, netmask, engine, onePacket } = service;
  const common = { 'the scheduler': scheduler, 'one-packet scheduling': onePacket ? 'on' : 'off' };
  if (!isComplete) return { ...common, persistence: persistenceSeconds === null ? 'off' : 'on' };
  return {
    ...common,
    persistence: persistenceSeconds === null ? 'off' : `${persistenceSeconds} s`,
    'the persistence netmask': netmask ?? 'not set',
    'the persistence engine': engine ?? 'not set',
    'the list of scheduler flags': flags.join(',') || 'empty',
  };
}

function compareDestination(
  found: IpvsDestination,
  { destinations }: IpvsService,
  { sorry, realservers }: ServiceConfig,
  isComplete: boolean,
): string[] {
  const sameHost = destinations.filter(({ address }) => address === found.address);
  const isSorry = sorry?.kind === 'local' ? /^(127\.|::1$)/.test(found.address) : sorry?.address === found.address;
  const wanted = sameHost.find(({ port }) => port === found.port) ?? (isSorry ? undefined : sameHost[0]);
  if (wanted === undefined) return isSorry ? [] : [NOT_IN_TOPOLOGY];
  const checks = realservers.filter(({ address }) => address === found.address).flatMap(({ checks }) => checks);
  const isWeightDynamic =
    (isSorry && found.weight <= 1) ||
    checks.some((check) => found.weight === 0 || (check.kind === 'script' && check.setsWeight));
  const describe = ({ mode, port, weight, tunnel, ...limits }: IpvsDestination): Settings => ({
    'the mode': mode,
    ...(found.mode === wanted.mode ? { 'the port': port ?? 0 } : {}),
    ...(isWeightDynamic ? {} : { 'the weight': weight }),
    ...(isComplete
      ? {
          'the tunnel': tunnel || 'ipip',
          ...Object.fromEntries(LIMITS.map(([name, , , title]) => [title, limits[name]])),
        }
      : {}),
  });
  return compareSettings(describe(found), describe(wanted));
}

/** Describes changes of a service's health (fail-open, quorum, writer, standbys, sorry server) as events. Does no I/O. */
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import { abbreviateNames, mergeRepeats } from '../../../model/repeated-lines.ts';
import type { ServiceHealth, ServiceRules } from './service-health.ts';

export interface ServiceChange {
  readonly service: ServiceConfig;
  readonly code:
    | 'check.fail_open_started'
    | 'check.fail_open_ended'
    | 'check.quorum_lost'
    | 'check.quorum_regained'
    | 'check.standbys_started'
    | 'check.standbys_ended'
    | 'check.writer_changed'
    | 'check.second_writer'
    | 'check.sorry_started'
    | 'check.sorry_ended';
  readonly level: 'warning' | 'notice';
  /** The text of the event, including the cause of the change. */
  readonly message: string;
}

export function listServiceChanges(
  service: ServiceConfig,
  rules: ServiceRules,
  before: ServiceHealth,
  now: ServiceHealth,
): ServiceChange[] {
  const changes: ServiceChange[] = [];
  const report = (level: ServiceChange['level'], code: ServiceChange['code'], message: string): void =>
    void changes.push({ service, code, level, message });
  const { name } = service;
  const [wasOpen, isOpen] = [before.failOpen.open, now.failOpen.open];
  if (wasOpen === null && isOpen !== null) {
    const seconds = Math.ceil(rules.failOpen.windowMs / 1_000);
    const names = [...isOpen.held].join(', ');
    report(
      'warning',
      'check.fail_open_started',
      `${name} entered fail-open: ${names} failed their checks within ${seconds} s and still receive traffic (fail_open)`,
    );
  }
  if (wasOpen !== null && isOpen === null)
    report('notice', 'check.fail_open_ended', `${name} left fail-open: ${describeFailOpenEnd(now)}`);
  if (before.quorum !== 'down' && now.quorum === 'down')
    report('warning', 'check.quorum_lost', `${name} lost quorum: ${describeQuorum(service, now)}`);
  // Having quorum at start-up is normal and is not reported.
  if (before.quorum === 'down' && now.quorum === 'up')
    report('notice', 'check.quorum_regained', `${name} regained quorum: ${describeQuorum(service, now)}`);
  for (const [code, target, serves] of FALLBACKS) {
    if (!serves(before) && serves(now))
      report('warning', `check.${code}_started`, `${name}: traffic now goes to ${target}`);
    if (serves(before) && !serves(now))
      report('notice', `check.${code}_ended`, `${name}: traffic no longer goes to ${target}`);
  }
  return changes;
}

/** Before the fail-back begins, only deferred standbys can be waiting. */
function usesStandbys({ standbys, waiting }: ServiceHealth): boolean {
  return standbys !== null && (standbys.failBackMs !== null || waiting.size === 0);
}

const FALLBACKS = [
  ['standbys', 'the standbys', usesStandbys],
  ['sorry', 'the sorry server', ({ isSorryActive }: ServiceHealth): boolean => isSorryActive],
] as const;

/** Merges the changes that many services have in common, for the log. */
export function summarizeServiceChanges(changes: readonly ServiceChange[]): ServiceChange[] {
  const omitName = ({ service, message }: ServiceChange): string => message.slice(service.name.length);
  return mergeRepeats(changes, omitName, (first, all) => ({
    ...first,
    message: `${abbreviateNames(all.map(({ service }) => service.name))}${omitName(first)}`,
  }));
}

export function describeQuorum(
  { quorum }: ServiceConfig,
  { healthyWeight }: Pick<ServiceHealth, 'healthyWeight'>,
): string {
  return `the total weight of healthy realservers is ${healthyWeight.alive}, quorum is ${quorum.weight}`;
}

function describeFailOpenEnd({ failOpen: { up } }: ServiceHealth): string {
  return `${up.size} of its realservers ${up.size === 1 ? 'passes' : 'pass'} the checks`;
}

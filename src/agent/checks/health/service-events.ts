/** Describes changes of a service's health (fail-open, quorum, sorry server) as event messages. Does no I/O. */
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
  if (before.quorum !== now.quorum && now.quorum !== 'unknown') {
    // Having quorum at start-up is normal and is not reported.
    if (now.quorum === 'down')
      report('warning', 'check.quorum_lost', `${name} lost quorum: ${describeQuorum(service, now)}`);
    else if (before.quorum === 'down')
      report('notice', 'check.quorum_regained', `${name} regained quorum: ${describeQuorum(service, now)}`);
  }
  if (!before.isSorryActive && now.isSorryActive)
    report('warning', 'check.sorry_started', `${name}: traffic now goes to the sorry server`);
  if (before.isSorryActive && !now.isSorryActive)
    report('notice', 'check.sorry_ended', `${name}: traffic no longer goes to the sorry server`);
  return changes;
}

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

/** Reads from an agent's state which realservers have a role, and which ones wait for their turn. */

import { memoize } from '../memoize.ts';
import type { AgentState, CheckState, PolicyState } from './agent-state.ts';
import { formatUtcTime } from './drain.ts';
import { findSelfDrain } from './self-drains.ts';
import { findShareGroup } from './share-notes.ts';

export function lacksRole(checks: readonly CheckState[]): boolean {
  return checks.some(({ verdict }) => verdict === 'no-role');
}

/** Lists the realservers that pass all checks of a service that has role checks. Returns null for other services. */
export function listRoleHolders(checks: readonly CheckState[]): string[] | null {
  if (!checks.some(({ role }) => role)) return null;
  return [...Map.groupBy(checks, ({ realserver }) => realserver)]
    .filter(([, own]) => own.some(({ role }) => role) && own.every(({ verdict }) => verdict === 'up'))
    .map(([realserver]) => realserver);
}

const indexPolicies = memoize((all: readonly PolicyState[]) => new Map(all.map((policy) => [policy.name, policy])));

export function findStandbys({ policies }: AgentState, service: string | null): PolicyState['standbys'] {
  return policies && indexPolicies(policies).get(service ?? '')?.standbys;
}

export type WriterReport = NonNullable<PolicyState['writer']>;

export function findWriter({ policies }: AgentState, service: string | null): WriterReport | undefined {
  return policies && indexPolicies(policies).get(service ?? '')?.writer;
}

export function describeSecondWriters(service: string, { realserver, chosen, claimants }: WriterReport): string {
  return `service ${service} has a second writer: the role is on ${realserver ?? chosen}, which keeps the connections, and also on ${claimants.join(' and ')}`;
}

export function isSuspect(
  { policies }: AgentState,
  service: string | null,
  realserver: string,
  port?: number,
): boolean {
  return isListed(policies && indexPolicies(policies).get(service ?? '')?.suspects?.realservers, realserver, port);
}

/** Whether a list of destination labels has the realserver, with any port unless one is given. */
export function isListed(labels: readonly string[] | undefined, realserver: string, port?: number): boolean {
  const hasPort = (label: string): boolean =>
    port === undefined ? label.startsWith(`${realserver}:`) : label === `${realserver}:${port}`;
  return labels?.some((label) => label === realserver || hasPort(label)) ?? false;
}

/** Says why a realserver has weight 0 although it is no fault, or returns undefined. */
export function explainWaiting(state: AgentState, realserver: string, service: string): string | undefined {
  const checks = state.checks.filter((check) => check.service === service && check.realserver === realserver);
  if (checks.some(({ verdict }) => verdict === 'down')) return undefined;
  if (findSelfDrain(state, realserver, service)?.isNeeded === false) return 'it has drained itself';
  const group = findShareGroup(state, service, realserver);
  if (group?.percent === 0) return `${group.name} has a share of 0%`;
  if (lacksRole(checks)) return 'it does not have the role';
  if (isSuspect(state, service, realserver)) return 'it is suspect until its next probe passes';
  const writer = findWriter(state, service);
  if (isListed(writer?.waiting, realserver))
    return `the service has one writer, which is ${writer?.chosen ?? 'not chosen yet'}`;
  const standbys = findStandbys(state, service);
  if (!isListed(standbys?.waiting, realserver)) return undefined;
  return standbys?.failBackAt == null
    ? 'it is a standby, and the other realservers serve'
    : `the standbys serve until ${formatUtcTime(standbys.failBackAt)} UTC (fail_back.after)`;
}

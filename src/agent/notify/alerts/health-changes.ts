/** Compares two health snapshots to find the realservers and services that went down or came up. Does no I/O. */

import { formatDestinationLabel, SORRY_SERVER_NAME } from '../../../model/destination-label.ts';
import { type CheckState, combineStatuses, type HealthStatus } from '../../checks/health/check-state.ts';
import type { ProbePlan } from '../../checks/health/probes-from-config.ts';

interface HealthEntry {
  /**
   * The realserver's name, or null if the entry is about the whole service. A service is up while at least one
   * realserver is up.
   */
  readonly realserver: string | null;
  readonly service: string;
  readonly verdict: HealthStatus;
  readonly cause: string;
}

interface RealserverEntry extends HealthEntry {
  /** The status with the role checks, which count only for the service. */
  readonly serves: HealthStatus;
}

export interface HealthChange extends Pick<HealthEntry, 'realserver' | 'service' | 'cause'> {
  readonly from: 'up' | 'down' | null;
  readonly to: 'up' | 'down';
}

export type HealthSnapshot = ReadonlyMap<string, HealthEntry>;

/** @param drainsItself - such a realserver keeps its last known status while its checks fail */
export function buildHealthSnapshot(
  { destinations, probes: specs }: ProbePlan,
  getState: (key: string) => CheckState | undefined,
  drainsItself: (service: string, realserver: string) => boolean = () => false,
): HealthSnapshot {
  const realservers = destinations.map(({ service, probes, ...destination }): RealserverEntry => {
    const states = probes.flatMap((key) => (specs.get(key)?.check.role ? [] : (getState(key) ?? [])));
    const verdict = combineStatuses(states.map((state) => state.verdict));
    const failed = states.find((state) => state.verdict === 'down')?.lastError;
    const realserver = formatDestinationLabel(destination);
    return {
      realserver,
      service,
      verdict: verdict === 'down' && drainsItself(service, realserver) ? 'unknown' : verdict,
      serves: combineStatuses(probes.flatMap((key) => getState(key)?.verdict ?? [])),
      cause: verdict === 'down' ? (failed ?? 'a check failed') : 'its checks pass',
    };
  });
  const serving = realservers.filter(({ realserver }) => realserver !== SORRY_SERVER_NAME);
  const services = [...Map.groupBy(serving, ({ service }) => service)].map(([service, all]) =>
    buildServiceEntry(service, all),
  );
  return new Map([...realservers, ...services].map((entry) => [toKey(entry.service, entry.realserver), entry]));
}

function toKey(service: string, realserver: string | null): string {
  return `${service}\n${realserver ?? ''}`;
}

/**
 * Returns the status of a realserver in a service, or undefined if the service has no such realserver.
 * @param realserver - null for the whole service
 */
export function getHealthStatus(
  snapshot: HealthSnapshot,
  service: string,
  realserver: string | null,
): HealthStatus | undefined {
  return snapshot.get(toKey(service, realserver))?.verdict;
}

function buildServiceEntry(service: string, all: readonly RealserverEntry[]): HealthEntry {
  const alive = all.filter(({ serves }) => serves === 'up').length;
  const verdict = alive > 0 ? 'up' : all.some(({ serves }) => serves === 'unknown') ? 'unknown' : 'down';
  const none = all.some((own) => own.verdict === 'up')
    ? 'no healthy realserver has the role'
    : 'none of its realservers is up';
  const cause = alive > 0 ? `${alive} of its ${all.length} realservers are up` : none;
  return { realserver: null, service, verdict, cause };
}

/**
 * Replaces each `unknown` health status with the last known status. A check is `unknown` for a short time after it is
 * reconfigured, and that must not count as a change in health.
 */
export function keepKnownHealth(before: HealthSnapshot, now: HealthSnapshot): HealthSnapshot {
  return new Map(
    [...now].map(([key, entry]) => [key, entry.verdict === 'unknown' ? (before.get(key) ?? entry) : entry]),
  );
}

/**
 * Returns the health changes between two snapshots. Realservers are listed before the services that they affect. The
 * first change from unknown to up is not reported.
 */
export function findHealthChanges(before: HealthSnapshot, now: HealthSnapshot): HealthChange[] {
  return [...now].flatMap(([key, { verdict: to, realserver, service, cause }]): HealthChange[] => {
    const known = before.get(key)?.verdict ?? 'unknown';
    const from = known === 'unknown' ? null : known;
    if (to === 'unknown' || to === from || (from === null && to === 'up')) return [];
    return [{ realserver, service, cause, from, to }];
  });
}

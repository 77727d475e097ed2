/** Formats alarms for services that have lost most of their realservers, which may overload the remaining ones. */
import type { CheckState } from './agent-state.ts';

/** A fraction of the realservers that have checks. */
const MIN_HEALTHY_FRACTION = 0.5;

/**
 * Returns an alarm for each service with less than half of its realservers healthy. If none is healthy, the quorum
 * alarm reports it instead.
 */
export function formatDegradedServiceAlarms(checks: readonly CheckState[]): string[] {
  const services = Map.groupBy(checks, ({ service }) => service);
  return [...services].flatMap(([service, serviceChecks]) => {
    const all = new Set(serviceChecks.map(({ realserver }) => realserver)).size;
    const down = new Set(serviceChecks.filter(({ verdict }) => verdict === 'down').map(({ realserver }) => realserver))
      .size;
    const healthy = all - down;
    return healthy === 0 || healthy >= all * MIN_HEALTHY_FRACTION
      ? []
      : [`only ${healthy} of ${all} realservers of service ${service} are healthy`];
  });
}

/** Formats alarms for services that have lost most of their realservers, which may overload the remaining ones. */
import { formatDestinationLabel } from '../destination-label.ts';
import type { CheckState } from './agent-state.ts';

/**
 * The alarm threshold. A service gets an alarm if the fraction of its realservers that are healthy is below this value.
 * Only realservers that have health checks are counted.
 */
const MIN_HEALTHY_FRACTION = 0.5;

/**
 * Returns an alarm for each service in which less than half of the realservers are healthy. A service without any
 * healthy realserver is skipped, because the quorum alarm covers that case.
 */
export function formatDegradedServiceAlarms(checks: readonly CheckState[]): string[] {
  const failing = new Set(checks.filter(({ verdict }) => verdict === 'down').map(({ service }) => service));
  const services = Map.groupBy(
    checks.filter(({ service }) => failing.has(service)),
    ({ service }) => service,
  );
  return [...services].flatMap(([service, serviceChecks]) => {
    const all = new Set(serviceChecks.map(formatDestinationLabel)).size;
    const down = new Set(serviceChecks.filter(({ verdict }) => verdict === 'down').map(formatDestinationLabel)).size;
    const healthy = all - down;
    return healthy === 0 || healthy >= all * MIN_HEALTHY_FRACTION
      ? []
      : [`only ${healthy} of ${all} realservers of service ${service} are healthy`];
  });
}

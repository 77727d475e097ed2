/** Services of which few realservers are left, in words: they serve, and each has more to do than it is made for. */
import type { CheckState } from './agent-state.ts';

/** Of the realservers that are checked. */
const MIN_HEALTHY_FRACTION = 0.5;

/** One sentence a service of which less than half lives; none where nobody does, which its quorum tells. */
export function formatDegradedServiceAlarms(checks: readonly CheckState[]): string[] {
  const services = Map.groupBy(checks, ({ service }) => service);
  return [...services].flatMap(([service, serviceChecks]) => {
    const all = new Set(serviceChecks.map(({ realserver }) => realserver)).size;
    const down = new Set(serviceChecks.filter(({ verdict }) => verdict === 'down').map(({ realserver }) => realserver))
      .size;
    const healthy = all - down;
    return healthy === 0 || healthy >= all * MIN_HEALTHY_FRACTION
      ? []
      : [`only ${healthy} of ${all} realservers of ${service} live`];
  });
}

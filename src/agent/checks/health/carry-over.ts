/**
 * Follows the destinations of a service into its next configuration. State belongs to a destination's address and
 * port, whatever its name or its place in the list. Does no I/O.
 */
import type { DestinationConfig, ServiceConfig } from '../../../model/config/virtual-service.ts';
import { getDestinationLabel, SORRY_SERVER_NAME } from '../../../model/destination-label.ts';
import type { ServiceHealth } from './service-health.ts';

export interface Successor {
  readonly label: string;
  /** True if only the address is the same. The host is then as healthy as before, but the port may be another program. */
  readonly hasNewPort: boolean;
}

/** Returns the successor of each destination that has one, by its earlier label. */
export function findSuccessors(before: ServiceConfig, after: ServiceConfig): ReadonlyMap<string, Successor> {
  const successors = new Map<string, Successor>();
  const unclaimed = new Set(after.realservers);
  for (const hasNewPort of [false, true]) {
    const identify = ({ address, port }: DestinationConfig): string => (hasNewPort ? address : `${address} ${port}`);
    const candidates = Map.groupBy(unclaimed, identify);
    for (const destination of before.realservers) {
      const label = getDestinationLabel(before, destination);
      const successor = successors.has(label) ? undefined : candidates.get(identify(destination))?.shift();
      if (successor === undefined) continue;
      unclaimed.delete(successor);
      successors.set(label, { label: getDestinationLabel(after, successor), hasNewPort });
    }
  }
  if (before.sorry?.kind === 'host' && after.sorry?.kind === 'host' && before.sorry.address === after.sorry.address)
    successors.set(SORRY_SERVER_NAME, { label: SORRY_SERVER_NAME, hasNewPort: before.sorry.port !== after.sorry.port });
  return successors;
}

/** Whether a realserver or the sorry server has no successor. */
export function losesDestination(before: ServiceConfig, after: ServiceConfig): boolean {
  return findSuccessors(before, after).size < before.realservers.length + Number(before.sorry?.kind === 'host');
}

export interface HealthOfService {
  readonly service: ServiceConfig;
  readonly health: ServiceHealth;
}

/** Returns the health with the labels of `next`, and without the destinations that have left. */
export function carryHealth({ service, health }: HealthOfService, next: ServiceConfig): ServiceHealth {
  const successors = findSuccessors(service, next);
  const carrySet = (labels: ReadonlySet<string>): Set<string> =>
    new Set([...labels].flatMap((label) => successors.get(label)?.label ?? []));
  const carryTimes = (times: ReadonlyMap<string, number>): Map<string, number> =>
    new Map(
      [...times].flatMap(([label, atMs]) => {
        const successor = successors.get(label);
        return successor === undefined ? [] : [[successor.label, atMs] as const];
      }),
    );
  const { up, failedAtMs, open } = health.failOpen;
  return {
    ...health,
    waiting: carrySet(health.waiting),
    suspects: carrySet(health.suspects),
    servingSince: carryTimes(health.servingSince),
    failOpen: {
      up: carrySet(up),
      failedAtMs: carryTimes(failedAtMs),
      open: open && { ...open, held: carrySet(open.held) },
    },
  };
}

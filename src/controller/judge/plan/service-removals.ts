/**
 * Finds the services that a topology would remove or leave without realservers, so that one wrong edit cannot remove
 * all services by accident. Does no I/O.
 */

import type { Config } from '../../../model/config/config.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { getShares, isIdle } from '../../../model/table/shares.ts';

export interface Removals {
  /** Descriptions of what would be removed, such as `service web` or `the last realserver of service api`. */
  readonly what: readonly string[];
  /** Whether the change removes so much that it requires `--allow-removals`. */
  readonly isLarge: boolean;
}

/** Fraction of the running services, or of a group from the inventory, that may be removed without `--allow-removals`. */
const MAX_REMOVED_FRACTION = 0.1;

/**
 * Finds the running services that the configuration would remove or leave without realservers.
 * @param states - the states of the directors that will be updated
 */
export function findRemovals(config: Config, states: readonly AgentState[]): Removals {
  const services = states.flatMap(listRunningListeners);
  const running = new Map(services.map((service) => [service.name, service]));
  const removed: string[] = [];
  const emptied: string[] = [];
  const entries = Map.groupBy(services, ({ name }) => name);
  const byName = new Map(config.services.map((service) => [service.name, service]));
  const byListener = new Map(
    config.services.flatMap((service) => listListenerKeys(service).map((key) => [key, service] as const)),
  );
  for (const { name, hasRealservers } of running.values()) {
    const wanted = byName.get(name) ?? entries.get(name)?.flatMap(({ listener }) => byListener.get(listener) ?? [])[0];
    if (wanted === undefined) removed.push(`service ${name}`);
    else if (hasRealservers && !canServe(wanted)) emptied.push(`the last realserver of service ${name}`);
  }
  return {
    what: [...removed, ...emptied],
    isLarge: emptied.length > 0 || removed.length > running.size * MAX_REMOVED_FRACTION,
  };
}

function canServe(service: ServiceConfig): boolean {
  const shares = getShares(service, [], 0);
  return service.realservers.some((own) => own.weight > 0 && !isIdle(own, shares));
}

/**
 * An inventory can lose hosts without an edit, for example if a cloud API answers only in part. One host may always
 * leave a group, unless it is the last.
 */
export function findShrunkGroups(groups: readonly string[], config: Config, running: readonly Config[]): string[] {
  const count = ({ realservers }: Config, group: string): number =>
    realservers.filter(({ groups }) => groups.includes(group)).length;
  return groups.flatMap((group) => {
    const before = Math.max(0, ...running.map((own) => count(own, group)));
    const lost = before - count(config, group);
    const isLarge = lost > Math.max(1, before * MAX_REMOVED_FRACTION) || (lost > 0 && lost === before);
    return isLarge
      ? `${lost} of the ${before} realservers of group ${group}, which the inventory no longer lists there`
      : [];
  });
}

interface RunningListener {
  readonly name: string;
  readonly listener: string;
  readonly hasRealservers: boolean;
}

/** Lists the IPVS services on a director that lvsctl manages, one entry for each VIP and port or firewall mark. */
function listRunningListeners({ ipvs, checks }: AgentState): RunningListener[] {
  const checked = new Set(checks.map(({ service }) => service));
  return ipvs.services.flatMap(({ name, protocol, address, port, mark, destinations }) => {
    if (name === null) return [];
    // A realserver with failing health checks may be missing from the IPVS table. A service that has health checks
    // therefore also counts as having realservers.
    const hasRealservers =
      destinations.some((destination) => destination.name !== null && destination.weight > 0) || checked.has(name);
    return [{ name, listener: mark === null ? `${protocol} ${address} ${port}` : `mark ${mark}`, hasRealservers }];
  });
}

function listListenerKeys({ mark, listen }: ServiceConfig): string[] {
  return mark === null
    ? listen.map(({ protocol, address, port }) => `${protocol} ${address} ${port}`)
    : [`mark ${mark}`];
}

/**
 * Finds the services that a topology would remove or leave without realservers, so that one wrong edit cannot remove
 * all services by accident. Does no I/O.
 */
import type { Config } from '../../../model/config/config.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';

export interface Removals {
  /** Descriptions of what would be removed, such as `service web` or `the last realserver of service api`. */
  readonly what: readonly string[];
  /** Whether the change removes so much that it requires `--allow-removals`. */
  readonly isLarge: boolean;
}

/** Fraction of the running services that may be removed without `--allow-removals`. */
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
    else if (hasRealservers && !wanted.realservers.some(({ weight }) => weight > 0))
      emptied.push(`the last realserver of service ${name}`);
  }
  return {
    what: [...removed, ...emptied],
    isLarge: emptied.length > 0 || removed.length > running.size * MAX_REMOVED_FRACTION,
  };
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

/**
 * What a topology takes away from clients, compared with what the directors serve now: one wrong edit of a file must not empty a
 * cluster. Another cluster's topology (by its name) is a replacement, and compared with nothing. Pure.
 */
import type { Config } from '../../../model/config/config.ts';
import type { ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';

export interface Removals {
  /** `service web`, `the last realserver of service api`. */
  readonly what: readonly string[];
  /** More than an ordinary change takes away: it has to be allowed. */
  readonly isLarge: boolean;
}

/** Of the services that run, so many may go without a word. */
const MAX_REMOVED_FRACTION = 0.1;

/** @param states of the directors that are to change */
export function findRemovals(config: Config, states: readonly AgentState[]): Removals {
  const services = states.filter(({ cluster }) => cluster === config.cluster).flatMap(listRunningListeners);
  const running = new Map(services.map((service) => [service.name, service]));
  const removed: string[] = [];
  const emptied: string[] = [];
  for (const { name, hasRealservers } of running.values()) {
    const listeners = services.filter((service) => service.name === name).flatMap((service) => service.listener);
    const wanted = config.services.find(
      (service) => service.name === name || listListenerKeys(service).some(isIn(listeners)),
    );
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

/** Each listener of a service that the topology names. */
function listRunningListeners({ ipvs, checks }: AgentState): RunningListener[] {
  return ipvs.services.flatMap(({ name, protocol, address, port, mark, destinations }) => {
    if (name === null) return [];
    // While its checks fail a realserver may be out of the table.
    const hasRealservers =
      destinations.some((destination) => destination.name !== null && destination.weight > 0) ||
      checks.some(({ service }) => service === name);
    return [{ name, listener: mark === null ? `${protocol} ${address} ${port}` : `mark ${mark}`, hasRealservers }];
  });
}

function listListenerKeys({ mark, listen }: ServiceConfig): string[] {
  return mark === null
    ? listen.map(({ protocol, address, port }) => `${protocol} ${address} ${port}`)
    : [`mark ${mark}`];
}

function isIn(known: readonly string[]): (item: string) => boolean {
  return (item) => known.includes(item);
}

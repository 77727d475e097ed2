/** Finds a service in a configuration without a search, and follows it across a rename. */
import { memoize } from '../memoize.ts';
import type { ServiceConfig } from './virtual-service.ts';

export const indexServices = memoize(
  (services: readonly ServiceConfig[]): ReadonlyMap<string, ServiceConfig> =>
    new Map(services.map((service) => [service.name, service])),
);

/** Finds a service by its name or, if it was renamed, by an address and port on which it listens. */
export function findPreviousService(
  { services }: { readonly services: readonly ServiceConfig[] },
  service: ServiceConfig,
): ServiceConfig | undefined {
  const listListeners = ({ listen }: ServiceConfig): string[] =>
    listen.map(({ protocol, address, port }) => `${protocol} ${address} ${port}`);
  const listeners = new Set(listListeners(service));
  return (
    indexServices(services).get(service.name) ??
    services.find((other) => listListeners(other).some((listener) => listeners.has(listener)))
  );
}

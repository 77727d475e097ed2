/**
 * Stores and selects the scripts, instances, sync groups and services that differ between directors. All directors get
 * the same Config, so that their hashes are equal, and each one selects its own variants.
 */
import { toCanonicalJson } from './canonical-json.ts';
import type { Config } from './config.ts';
import type { DestinationConfig, ServiceConfig } from './virtual-service.ts';

export type WithVariants<Item> = Item & { readonly perDirector?: Readonly<Record<string, Item>> | undefined };

/** Returns the configuration that applies on one director. */
export function selectDirectorConfig(config: Config, director: string): Config {
  const { scripts, instances, syncGroups, services } = config;
  const hasVariants = [scripts, instances, syncGroups, services].some((items) =>
    items.some(({ perDirector }) => perDirector !== undefined),
  );
  if (!hasVariants) return config;
  const select = <Item extends object>(items: readonly WithVariants<Item>[]): Item[] =>
    items.map((item) => {
      if (item.perDirector === undefined) return item;
      const { perDirector, ...shared } = item;
      return Object.hasOwn(perDirector, director) ? (perDirector[director] as Item) : (shared as Item);
    });
  return {
    ...config,
    scripts: select(scripts),
    instances: select(instances),
    syncGroups: select(syncGroups),
    services: select(services),
  };
}

/** Adds each item that differs in a director's configuration to the shared item of the same name. */
export function addDirectorVariants(shared: Config, own: ReadonlyMap<string, Config>): Config {
  if (own.size === 0) return shared;
  const add = <Item extends { readonly name: string }>(
    read: (config: Config) => readonly Item[],
  ): WithVariants<Item>[] =>
    read(shared).map((item, index) => {
      const variants = [...own]
        .map(([director, config]) => [director, read(config)[index] ?? item] as const)
        .filter(([, variant]) => toCanonicalJson(variant) !== toCanonicalJson(item));
      return variants.length === 0 ? item : { ...item, perDirector: Object.fromEntries(variants) };
    });
  return {
    ...shared,
    scripts: add(({ scripts }) => scripts),
    instances: add(({ instances }) => instances),
    syncGroups: add(({ syncGroups }) => syncGroups),
    services: add(({ services }) => services).map(addUnusedDestinations),
  };
}

/**
 * Gives every variant of a service the realservers of all the others, marked as unused. Drains and the set-up of the
 * realservers then need not know which director uses a realserver.
 */
function addUnusedDestinations(service: WithVariants<ServiceConfig>): WithVariants<ServiceConfig> {
  if (service.perDirector === undefined) return service;
  const variants = Object.entries(service.perDirector);
  const identify = ({ name, port }: DestinationConfig): string => `${name} ${port}`;
  const all = [service, ...variants.map(([, variant]) => variant)].flatMap(({ realservers }) => realservers);
  const complete = (variant: ServiceConfig): ServiceConfig => {
    const missing = new Map(all.map((destination) => [identify(destination), destination]));
    for (const destination of variant.realservers) missing.delete(identify(destination));
    return { ...variant, realservers: [...variant.realservers, ...[...missing.values()].map(toUnused)] };
  };
  const perDirector = Object.fromEntries(variants.map(([director, variant]) => [director, complete(variant)]));
  return { ...complete(service), perDirector };
}

function toUnused({ name, address, port }: DestinationConfig): DestinationConfig {
  return { name, address, port, weight: 0, upperThreshold: 0, lowerThreshold: 0, checks: [], unused: true };
}

/** Returns the service without the realservers that only other directors use. */
export function omitUnusedDestinations(service: ServiceConfig): ServiceConfig {
  return { ...service, realservers: service.realservers.filter(({ unused }) => !unused) };
}

/** Transforms an item and each of its variants. */
export async function mapVariants<Item extends object>(
  item: WithVariants<Item>,
  transform: (item: Item) => Promise<Item>,
): Promise<WithVariants<Item>> {
  const shared = await transform(item);
  if (item.perDirector === undefined) return shared;
  const variants = Object.entries(item.perDirector).map(
    async ([director, own]) => [director, await transform(own)] as const,
  );
  return { ...shared, perDirector: Object.fromEntries(await Promise.all(variants)) };
}

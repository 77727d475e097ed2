import type { Config } from './config.ts';
import type { ServiceConfig } from './virtual-service.ts';

export type WithVariants<Item> = Item & { readonly perDirector?: Readonly<Record<string, Item>> | undefined };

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

/** Returns the service without the realservers that only other directors use. */
export function omitUnusedDestinations(service: ServiceConfig): ServiceConfig {
  return { ...service, realservers: service.realservers.filter(({ unused }) => !unused) };
}

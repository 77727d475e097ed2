/** Builds the YAML tree of a topology as one director sees it, and stores the entries that then differ. */

import { toCanonicalJson } from '../canonical-json.ts';
import type { Config } from '../config.ts';
import { withDefaults } from '../parser/record.ts';
import type { Raw } from '../parser/yaml-node-tree.ts';
import type { WithVariants } from '../per-director.ts';
import { realserverEntry } from '../schema/service-realservers.ts';
import { PER_DIRECTOR_KEYS } from '../schema/topology.ts';
import type { DestinationConfig, ServiceConfig } from '../virtual-service.ts';

/** All directors must know the interface of each VRRP router, so `resolveInstances` reads this key itself. */
const SHARED_KEY = 'interface';

/** Returns the tree with the director's `per_director` values in place, or null if the director has none. */
export function mergePerDirectorValues(root: Raw, director: string): Raw | null {
  let hasValues = false;
  const mergeEntry = (entry: Raw, keys: readonly string[]): Raw => {
    const own = getChild(getChild(entry, 'per_director'), director);
    if (entry.kind !== 'map' || own?.kind !== 'map') return entry;
    hasValues = true;
    return {
      ...entry,
      entries: new Map([
        ...entry.entries,
        ...[...own.entries].filter(([key]) => key !== SHARED_KEY && keys.includes(key)),
      ]),
    };
  };
  const sections = new Map(Object.entries(PER_DIRECTOR_KEYS));
  const merged = mapChildren(root, (section, name) => {
    const keys = sections.get(name);
    return keys === undefined ? section : mapChildren(section, (entry) => mergeEntry(entry, keys));
  });
  return hasValues ? merged : null;
}

function getChild(raw: Raw | undefined, key: string): Raw | undefined {
  return raw?.kind === 'map' ? raw.entries.get(key) : undefined;
}

function mapChildren(raw: Raw, transform: (child: Raw, key: string) => Raw): Raw {
  if (raw.kind !== 'map') return raw;
  return { ...raw, entries: new Map([...raw.entries].map(([key, child]) => [key, transform(child, key)])) };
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
  const defaults = realserverEntry.store(withDefaults(realserverEntry.keys, { name }));
  return { name, address, port, weight: 0, ...defaults, checks: [], unused: true };
}

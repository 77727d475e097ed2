/**
 * Recognizes renamed hosts, services and VRRP instances by their addresses. Without this step, a plan would show a
 * rename as a removal and an addition. Does no I/O.
 */

import type { Config } from '../../../model/config/config.ts';
import { describeListener } from '../../../model/config/describe/describe-service.ts';
import { listInstanceIds } from '../../../model/config/vrrp-router-ids.ts';

export interface Rename {
  readonly section: 'directors' | 'realservers' | 'vrrp' | 'services';
  readonly from: string;
  readonly to: string;
}

export function findRenames(before: Config, after: Config): Rename[] {
  return [
    ...matchByAddress('directors', before.directors, after.directors, ({ dips }) => dips.map((dip) => dip.address)),
    ...matchByAddress('realservers', before.realservers, after.realservers, ({ rips }) => rips),
    ...matchByAddress('vrrp', before.instances, after.instances, listInstanceIds),
    ...matchByAddress('services', before.services, after.services, ({ listen }) => listen.map(describeListener)),
  ];
}

function matchByAddress<Item extends { readonly name: string }>(
  section: Rename['section'],
  before: readonly Item[],
  after: readonly Item[],
  listAddresses: (item: Item) => readonly string[],
): Rename[] {
  const [oldNames, newNames] = [new Set(before.map(({ name }) => name)), new Set(after.map(({ name }) => name))];
  const identify = (item: Item): string => listAddresses(item).toSorted().join();
  const added = new Map(after.filter(({ name }) => !oldNames.has(name)).map((item) => [identify(item), item.name]));
  return before.flatMap((item) => {
    const to = newNames.has(item.name) ? undefined : added.get(identify(item));
    if (to === undefined) return [];
    added.delete(identify(item));
    return [{ section, from: item.name, to }];
  });
}

/** Returns the configuration with the new names, in the definitions and in all references. */
export function applyRenames(config: Config, renames: readonly Rename[]): Config {
  const names = new Map(renames.map(({ section, from, to }) => [`${section} ${from}`, to]));
  const getName = (section: Rename['section'], name: string): string => names.get(`${section} ${name}`) ?? name;
  const rename = <Item extends { readonly name: string }>(section: Rename['section'], items: readonly Item[]): Item[] =>
    items.map((item) => ({ ...item, name: getName(section, item.name) }));
  return {
    ...config,
    directors: rename('directors', config.directors),
    realservers: rename('realservers', config.realservers),
    instances: rename('vrrp', config.instances).map((instance) => ({
      ...instance,
      speakers: instance.speakers.map((speaker) => ({ ...speaker, director: getName('directors', speaker.director) })),
      track: { ...instance.track, services: rename('services', instance.track.services) },
    })),
    syncGroups: config.syncGroups.map((group) => ({
      ...group,
      members: group.members.map((member) => getName('vrrp', member)),
    })),
    services: rename('services', config.services).map((service) => ({
      ...service,
      realservers: rename('realservers', service.realservers),
    })),
  };
}

/** Lists the VRRP instances that this director takes part in, and the groups in which they move. */

import { type Address, isLinkLocal } from '../../model/address.ts';
import { mapAnnouncedServices } from '../../model/config/bgp.ts';
import { groupBySyncGroup } from '../../model/config/sync-group.ts';
import type { InstanceConfig } from '../../model/config/vrrp-instance.ts';
import { listInstanceIds } from '../../model/config/vrrp-router-ids.ts';
import { memoize } from '../../model/memoize.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import { hasAny } from '../peer-sync/peer-state.ts';
import { GRACE_INTERVALS } from '../vrrp/protocol/restraints.ts';
import type { AgentView } from './agent-view.ts';
import { listInstanceServices, mapInstanceServices } from './obstacles.ts';

export interface LocalInstance extends InstanceConfig {
  /** The first VIP, by which the directors know the instance, whatever its name and VRID. */
  readonly id: string;
  readonly ids: readonly string[];
  readonly addresses: readonly Address[];
  /** The addresses and marks of its IPVS services. */
  readonly serviceIds: readonly (string | number)[];
  /** The `dip` of each director on the network of this instance. */
  readonly peerAddresses: ReadonlyMap<string, Address>;
  readonly priority: number;
  /** Whether it advertises on the interface that peer sync uses. */
  readonly sharesNetwork: boolean;
}

/** A sync group, or an instance that has none. */
export interface LocalGroup extends Pick<LocalInstance, 'id' | 'ids' | 'addresses' | 'serviceIds'> {
  readonly members: readonly LocalInstance[];
  readonly services: readonly string[];
  readonly preempts: boolean;
  readonly hasForeignPeers: boolean;
  readonly graceMs: number;
}

export function listLocalInstances(stored: StoredConfig | null): readonly LocalInstance[] {
  return stored === null ? [] : index(stored).instances;
}

export function listLocalGroups(stored: StoredConfig | null): readonly LocalGroup[] {
  return stored === null ? [] : index(stored).groups;
}

const index = memoize(({ config, self }: StoredConfig) => {
  const dips = new Map(config.directors.map((director) => [director.name, director.dips]));
  const byVip = Map.groupBy(
    config.services.flatMap(({ listen, mark }) => listen.map(({ address }) => ({ address, id: mark ?? address }))),
    ({ address }) => address,
  );
  // The marked packets of a service without `listen` can be for any VIP.
  const anyVip = config.services.flatMap(({ listen, mark }) => (listen.length === 0 ? (mark ?? []) : []));
  const instances = config.instances.flatMap((instance): LocalInstance[] => {
    const [own, ids] = [instance.speakers.find(({ director }) => director === self), listInstanceIds(instance)];
    if (own === undefined) return [];
    const addresses = [...instance.vips, ...instance.extraVips].map(({ address }) => address);
    const serviceIds = [
      ...new Set([...addresses.flatMap((vip) => byVip.get(vip)?.map(({ id }) => id) ?? []), ...anyVip]),
    ];
    const peerAddresses = new Map(
      instance.speakers.flatMap(({ director, interface: device }) => {
        const dip = dips.get(director)?.find((one) => one.interface === device && !isLinkLocal(one.address));
        return dip ? [[director, dip.address] as const] : [];
      }),
    );
    const sharesNetwork = own.interface === dips.get(self)?.[0]?.interface;
    return [
      {
        ...instance,
        id: ids[0] ?? '',
        ids,
        addresses,
        serviceIds,
        peerAddresses,
        priority: own.priority,
        sharesNetwork,
      },
    ];
  });
  const groups = groupBySyncGroup(config, instances).map(
    (members): LocalGroup => ({
      id: members[0]?.id ?? '',
      ids: members.flatMap(({ ids }) => ids),
      addresses: members.flatMap(({ addresses }) => addresses),
      serviceIds: [...new Set(members.flatMap(({ serviceIds }) => serviceIds))],
      members,
      services: [...new Set(members.flatMap(({ name }) => mapInstanceServices(config).get(name) ?? []))],
      preempts: members.some(({ preempt }) => preempt),
      hasForeignPeers: members.some(({ foreignPeers }) => foreignPeers.length > 0),
      graceMs: GRACE_INTERVALS * Math.max(...members.map(({ advertIntervalMs }) => advertIntervalMs)),
    }),
  );
  return { instances, groups };
});

export function listServedServices(view: AgentView, announcedVips: readonly string[]): Set<string> {
  const { stored, vrrp } = view;
  const masters = vrrp.instances.filter(({ state }) => vrrp.isAlive && state === 'MASTER');
  const announced = stored?.config.bgp?.announcements.filter(({ vips }) => hasAny(announcedVips, vips)) ?? [];
  const byAnnouncement = mapAnnouncedServices(announced.length > 0 && stored ? stored.config : { services: [] });
  return new Set([
    ...masters.flatMap(({ name }) => listInstanceServices(view, name)),
    ...announced.flatMap(({ name }) => [...(byAnnouncement.get(name) ?? [])]),
  ]);
}

/** Lists the VRRP instances that this director takes part in, and the groups in which they move. */
import { groupBySyncGroup } from '../../model/config/sync-group.ts';
import type { InstanceConfig } from '../../model/config/vrrp-instance.ts';
import { listInstanceIds } from '../../model/config/vrrp-router-ids.ts';
import { memoize } from '../../model/memoize.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import { mapInstanceServices } from './obstacles.ts';

export interface LocalInstance extends InstanceConfig {
  /** The first VIP, by which the directors know the instance, whatever its name and VRID. */
  readonly id: string;
  readonly ids: readonly string[];
  readonly priority: number;
  /** Whether it advertises on the interface that peer sync uses. */
  readonly sharesNetwork: boolean;
}

/** A sync group, or an instance that has none. */
export interface LocalGroup {
  /** The ID of the first member. */
  readonly id: string;
  readonly members: readonly LocalInstance[];
  readonly services: readonly string[];
  readonly preempts: boolean;
}

export function listLocalInstances(stored: StoredConfig | null): readonly LocalInstance[] {
  return stored === null ? [] : index(stored).instances;
}

export function listLocalGroups(stored: StoredConfig | null): readonly LocalGroup[] {
  return stored === null ? [] : index(stored).groups;
}

const index = memoize(({ config, self }: StoredConfig) => {
  const syncInterface = config.directors.find(({ name }) => name === self)?.dips[0]?.interface;
  const instances = config.instances.flatMap((instance): LocalInstance[] => {
    const [own, ids] = [instance.speakers.find(({ director }) => director === self), listInstanceIds(instance)];
    if (own === undefined) return [];
    return [
      { ...instance, id: ids[0] ?? '', ids, priority: own.priority, sharesNetwork: own.interface === syncInterface },
    ];
  });
  const groups = groupBySyncGroup(config, instances).map(
    (members): LocalGroup => ({
      id: members[0]?.id ?? '',
      members,
      services: [...new Set(members.flatMap(({ name }) => mapInstanceServices(config).get(name) ?? []))],
      preempts: members.some(({ preempt }) => preempt),
    }),
  );
  return { instances, groups };
});

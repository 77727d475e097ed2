/**
 * A sync group moves as a whole, so what moves one of its members moves all: weights that one member tracks count for the
 * others too, and the group pre-empts as soon as one member shall. A fault needs no such rule: of one it is of all anyway.
 */
import type { Config } from './config.ts';
import type { InstanceConfig } from './vrrp-instance.ts';

type SyncGroupsConfig = Pick<Config, 'instances' | 'syncGroups'>;

/** The other members of its sync group; none if it is in none. */
export function findOtherGroupMembers(
  { instances, syncGroups }: SyncGroupsConfig,
  { name }: InstanceConfig,
): InstanceConfig[] {
  const members = syncGroups.find((group) => group.members.includes(name))?.members ?? [];
  return instances.filter((instance) => instance.name !== name && members.includes(instance.name));
}

/** The instance as it acts within its group. */
export function applySyncGroupSettings(config: SyncGroupsConfig, instance: InstanceConfig): InstanceConfig {
  const otherMembers = findOtherGroupMembers(config, instance);
  if (otherMembers.length === 0) return instance;
  const preempting = [instance, ...otherMembers].filter(({ preempt }) => preempt);
  const { interfaces, scripts, services, files } = instance.track;
  const otherTracks = otherMembers.map(({ track }) => track);
  return {
    ...instance,
    preempt: preempting.length > 0,
    // whoever wants to wait longest is waited for
    preemptDelayMs: Math.max(
      0,
      ...(preempting.length > 0 ? preempting : [instance]).map((item) => item.preemptDelayMs),
    ),
    track: {
      interfaces: mergeTrackers(
        interfaces,
        otherTracks.flatMap((track) => track.interfaces),
        ({ name }) => name,
      ),
      scripts: mergeTrackers(
        scripts,
        otherTracks.flatMap((track) => track.scripts),
        ({ name }) => name,
      ),
      services: mergeTrackers(
        services,
        otherTracks.flatMap((track) => track.services),
        ({ name }) => name,
      ),
      files: mergeTrackers(
        files,
        otherTracks.flatMap((track) => track.files),
        ({ path }) => path,
      ),
    },
  };
}

/** Its own first; of the others those with a weight that it does not have itself, each once. */
function mergeTrackers<T extends { readonly weight: number }>(
  own: readonly T[],
  others: readonly T[],
  getKey: (item: T) => string,
): readonly T[] {
  const inherited = new Map(others.filter(({ weight }) => weight !== 0).map((item) => [getKey(item), item]));
  for (const item of own) inherited.delete(getKey(item));
  return [...own, ...inherited.values()];
}

/**
 * Merges the tracker and preemption settings within a VRRP sync group, whose instances must fail over together. A
 * tracker with a non-zero weight on one instance changes the priority of all instances. If one instance has preemption
 * enabled, all of them preempt. Trackers with weight 0 are not copied: they cause FAULT, which already spreads to the
 * whole group.
 */

import type { Config } from './config.ts';
import type { NotifyConfig } from './schema/notify.ts';
import type { InstanceConfig } from './vrrp-instance.ts';
import { formatProcessTracker } from './vrrp-tracked-process.ts';

type SyncGroupsConfig = Pick<Config, 'instances' | 'syncGroups'>;

/** Returns the other members of the instance's sync group, or an empty list if the instance is not in a group. */
export function findOtherGroupMembers(
  { instances, syncGroups }: SyncGroupsConfig,
  { name }: InstanceConfig,
): InstanceConfig[] {
  const members = new Set(syncGroups.find((group) => group.members.includes(name))?.members);
  return members.delete(name) ? instances.filter((instance) => members.has(instance.name)) : [];
}

/** Returns the member whose election decides for the sync group: the first one without equal priorities. */
export function findLeadingMember(
  members: readonly string[],
  instances: readonly InstanceConfig[],
): InstanceConfig | undefined {
  const own = members.flatMap((member) => instances.find(({ name }) => name === member) ?? []);
  const hasOrder = ({ speakers }: InstanceConfig): boolean =>
    new Set(speakers.map(({ priority }) => priority)).size === speakers.length;
  return own.find(hasOrder) ?? own[0];
}

/** Returns the `notify` sections of the named instances and of their sync groups. */
export function listNotifySections(
  { instances, syncGroups }: SyncGroupsConfig,
  names: readonly string[],
): NotifyConfig[] {
  const groups = syncGroups.filter(({ members }) => members.some((member) => names.includes(member)));
  return [...instances.filter(({ name }) => names.includes(name)), ...groups].map(({ notify }) => notify);
}

/** Splits instances into the sets that fail over together. An instance without a sync group is a set of its own. */
export function groupBySyncGroup<T extends InstanceConfig>({ syncGroups }: SyncGroupsConfig, instances: T[]): T[][] {
  const groupNames = new Map(syncGroups.flatMap(({ name, members }) => members.map((member) => [member, name])));
  return [...Map.groupBy(instances, (instance) => groupNames.get(instance.name) ?? instance).values()];
}

export function applySyncGroupSettings(config: SyncGroupsConfig, instance: InstanceConfig): InstanceConfig {
  const otherMembers = findOtherGroupMembers(config, instance);
  if (otherMembers.length === 0) return instance;
  const preempting = [instance, ...otherMembers].filter(({ preempt }) => preempt);
  const { interfaces, scripts, services, files } = instance.track;
  const otherTracks = otherMembers.map(({ track }) => track);
  const processes = mergeTrackers(
    instance.track.processes ?? [],
    otherTracks.flatMap((track) => track.processes ?? []),
    formatProcessTracker,
  );
  return {
    ...instance,
    preempt: preempting.length > 0,
    // Use the longest preemption delay of all members that have preemption enabled.
    preemptDelayMs: Math.max(
      0,
      ...(preempting.length > 0 ? preempting : [instance]).map((member) => member.preemptDelayMs),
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
      ...(processes.length > 0 && { processes }),
    },
  };
}

/**
 * Returns the instance's own trackers, followed by the other members' trackers with a non-zero weight, without
 * duplicates.
 */
function mergeTrackers<T extends { readonly weight: number }>(
  own: readonly T[],
  others: readonly T[],
  getKey: (tracker: T) => string,
): readonly T[] {
  const inherited = new Map(others.filter(({ weight }) => weight !== 0).map((tracker) => [getKey(tracker), tracker]));
  for (const tracker of own) inherited.delete(getKey(tracker));
  return [...own, ...inherited.values()];
}

/** Applies keepalived's rules for the members of a sync group, where they differ from those of the topology. */

import { formatOrigin, type ImportNotes } from './import-notes.ts';
import type { KeepalivedSyncGroup } from './sync-group-block.ts';
import { buildTrackEntry, isSameObject, type KeepalivedTracker } from './track-blocks.ts';
import type { KeepalivedInstance } from './vrrp-instance-block.ts';
import { OWNER_PRIORITY } from './vrrp-instance-entries.ts';

/** Leaves each instance in the first group that lists it (vrrp_sync_set_group). */
export function claimMembers(groups: readonly KeepalivedSyncGroup[], notes: ImportNotes): KeepalivedSyncGroup[] {
  const taken = new Set<string>();
  return groups.map((group) => {
    const members = group.members.filter((member) => !taken.has(member));
    const reason = 'keepalived also ignores this member, because an earlier group has it';
    for (const member of group.members) {
      if (taken.has(member)) notes.add('decide', group.at, `${member} of vrrp_sync_group ${group.name}`, reason);
      taken.add(member);
    }
    return { ...group, members };
  });
}

/**
 * keepalived takes over a group only if every member would do so alone (vrrp_sync_can_goto_master). In the topology,
 * the `preempt` and the tracker weights of one member apply to all.
 */
export function applyGroupRules(
  instances: readonly KeepalivedInstance[],
  groups: readonly KeepalivedSyncGroup[],
  notes: ImportNotes,
): KeepalivedInstance[] {
  const changed = new Map<string, KeepalivedInstance>();
  for (const group of groups) {
    const members = instances.filter(({ name }) => group.members.includes(name));
    for (const member of sharePreemption(shareWeights(members, notes), group, notes)) changed.set(member.name, member);
  }
  return instances.map((instance) => changed.get(instance.name) ?? instance);
}

function sharePreemption(
  members: readonly KeepalivedInstance[],
  group: KeepalivedSyncGroup,
  notes: ImportNotes,
): readonly KeepalivedInstance[] {
  const patient = members.find((member) => !preempts(member) && member.priority !== OWNER_PRIORITY);
  if (patient === undefined || !members.some(preempts)) return members;
  const reason = `no member preempts, as in keepalived, because ${patient.name} has nopreempt`;
  notes.add('decide', group.at, `vrrp_sync_group ${group.name}`, reason);
  return members.map((member) => ({
    ...member,
    shared: member.shared.filter(({ key }) => key !== 'preempt' && key !== 'preempt_delay'),
  }));
}

function preempts({ shared }: KeepalivedInstance): boolean {
  return shared.some(({ key }) => key === 'preempt');
}

const KEYWORDS = { interfaces: 'track_interface', scripts: 'track_script', processes: 'track_process' } as const;

const UNSHARED_REASON =
  'lvsctl applies this weight to all members of the sync group, so it can cause a failover; keepalived does not';

/** Gives each tracker one weight in all members. Weight 0 wins, because the FAULT of one member moves the whole group. */
function shareWeights(members: readonly KeepalivedInstance[], notes: ImportNotes): KeepalivedInstance[] {
  const all = members.flatMap(({ trackers }) => trackers);
  const share = (own: KeepalivedTracker): KeepalivedTracker => {
    const same = all.filter((other) => isSameObject(other, own));
    const chosen = same.find(({ weight }) => weight === 0) ?? same[0] ?? own;
    const addLoss = (why: string): void => notes.add('lost', own.at, `${KEYWORDS[own.kind]} ${own.name}`, why);
    if (chosen.weight !== 0 && same.length < members.length) addLoss(UNSHARED_REASON);
    if (chosen.weight === own.weight) return own;
    addLoss(
      `lvsctl needs one weight in all members of the sync group; the topology has that of ${formatOrigin(chosen.at)}`,
    );
    return chosen;
  };
  return members.map((member) => {
    const trackers = member.trackers.map(share);
    const shared = member.shared.flatMap((found) => (found.key === 'track' ? buildTrackEntry(trackers) : found));
    return { ...member, trackers, shared };
  });
}

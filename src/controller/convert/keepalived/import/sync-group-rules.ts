/** Applies keepalived's rules for the members of a sync group, where they differ from those of the topology. */
import type { ImportNotes } from './import-notes.ts';
import type { KeepalivedSyncGroup } from './sync-group-block.ts';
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
  const waiting = new Set<KeepalivedInstance>();
  for (const group of groups) {
    const members = instances.filter(({ name }) => group.members.includes(name));
    reportUnsharedWeights(members, notes);
    const patient = members.find((member) => !preempts(member) && member.priority !== OWNER_PRIORITY);
    if (patient === undefined || !members.some(preempts)) continue;
    const reason = `no member preempts, as in keepalived, because ${patient.name} has nopreempt`;
    notes.add('decide', group.at, `vrrp_sync_group ${group.name}`, reason);
    for (const member of members) waiting.add(member);
  }
  return instances.map((instance) =>
    waiting.has(instance)
      ? { ...instance, shared: instance.shared.filter(({ key }) => key !== 'preempt' && key !== 'preempt_delay') }
      : instance,
  );
}

function preempts({ shared }: KeepalivedInstance): boolean {
  return shared.some(({ key }) => key === 'preempt');
}

const KEYWORDS = { interfaces: 'track_interface', scripts: 'track_script', processes: 'track_process' } as const;

function reportUnsharedWeights(members: readonly KeepalivedInstance[], notes: ImportNotes): void {
  for (const { kind, name, weight, at } of members.flatMap(({ trackers }) => trackers)) {
    const isShared = members.every(({ trackers }) =>
      trackers.some((other) => other.kind === kind && other.name === name),
    );
    const reason =
      'lvsctl applies this weight to all members of the sync group, so it can cause a failover; keepalived does not';
    if (weight !== 0 && !isShared) notes.add('lost', at, `${KEYWORDS[kind]} ${name}`, reason);
  }
}

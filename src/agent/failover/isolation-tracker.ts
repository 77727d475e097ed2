/**
 * Finds the unproven VRRP instances: those that may be cut off from a MASTER that serves the clients, for example by a
 * switch port that does not forward yet (vrrp/protocol/restraints.ts). Any of these proves an instance or sync group:
 * - Other agents are in contact, and none of them is MASTER.
 * - It is MASTER and forwards packets.
 * - Its interface has neighbours. They may be behind the same blocked uplink, so this counts only if the instance has
 * no services or has unmanaged peers, which could otherwise preempt it.
 */

import type { StoredConfig } from '../config/config-schema.ts';
import type { AgentView, Doubt } from '../decisions/agent-view.ts';
import type { InstanceReport } from '../vrrp/protocol/supervisor-messages.ts';
import { type Group, type LinkSigns, listGroups, type Observation, observe } from './isolation-signs.ts';
import { toDoubt, type Watch, watchMaster } from './master-doubt.ts';

interface TrackedGroup extends Group {
  progress?: Progress;
  watch?: Watch | undefined;
}

interface Progress {
  readonly contactSinceMs: number | null;
  /** The packet count when the group became MASTER. null in other states. */
  readonly packetsBefore: number | null;
  readonly isProven: boolean;
}

export class IsolationTracker {
  unproven: ReadonlySet<string> = new Set();
  doubts: ReadonlyMap<string, Doubt> = new Map();
  #groups: readonly TrackedGroup[] = [];

  configure(stored: StoredConfig | null): void {
    const before = new Map(this.#groups.map((group) => [group.routerIds[0], group]));
    this.#groups = (stored === null ? [] : listGroups(stored)).map((group) => ({
      ...before.get(group.routerIds[0]),
      ...group,
    }));
  }

  /** Call this about once a second, and after VRRP transitions. */
  update(view: AgentView, links: LinkSigns): void {
    const observation = observe(view, this.#groups, links);
    const doubts = new Map<string, Doubt>();
    const names = this.#groups.flatMap((group) => {
      const reports = group.names.flatMap((name) => observation.reports.get(name) ?? []);
      // A BACKUP that cannot report itself would preempt the low priority, only to be preempted in turn.
      const wouldFlap = group.preempts && (group.hasForeignPeers || view.peers.all.length === 0);
      if (reports.length === 0 || wouldFlap) return [];
      group.progress = advance(group, reports, observation);
      group.watch = watchMaster(view, group, reports, observation, group.watch);
      const doubt = group.watch && toDoubt(view, group, group.watch, reports, observation);
      if (doubt !== undefined) for (const name of group.names) doubts.set(name, doubt);
      return group.progress.isProven ? [] : group.names;
    });
    [this.unproven, this.doubts] = [new Set(names), doubts];
  }
}

function advance(group: TrackedGroup, reports: readonly InstanceReport[], observation: Observation): Progress {
  const { progress, routerIds, hasForeignPeers, graceMs } = group;
  const { nowMs, peersInContact, peerMasters, countPackets } = observation;
  const isMaster = reports.some(({ state }) => state === 'MASTER');
  if (isMaster && progress?.isProven && progress.packetsBefore !== null) return progress;
  // What an agent finds when it starts has not just begun.
  const before = progress ?? { contactSinceMs: nowMs - graceMs, packetsBefore: 0 };
  const packets = isMaster ? countPackets(group) : 0;
  const packetsBefore = before.packetsBefore ?? packets;
  const isUnclaimed = peersInContact !== 'none' && !hasForeignPeers && !routerIds.some((id) => peerMasters.has(id));
  const hasContact = isUnclaimed || packets > packetsBefore || isProvenByLinks(group, reports, observation);
  const sinceMs = before.contactSinceMs ?? nowMs;
  return {
    contactSinceMs: hasContact ? sinceMs : null,
    packetsBefore: isMaster ? packetsBefore : null,
    isProven: (isUnclaimed && peersInContact === 'all') || (hasContact && nowMs - sinceMs >= graceMs),
  };
}

function isProvenByLinks(group: Group, reports: readonly InstanceReport[], { hasNeighbours }: Observation): boolean {
  if (!group.hasForeignPeers && group.serviceIds.length > 0) return false;
  return reports.every((own) => (own.state === 'BACKUP' && own.master !== null) || hasNeighbours(own.interface));
}

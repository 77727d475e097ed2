/**
 * Finds the unproven VRRP instances: those that may be cut off from a MASTER that serves the clients, for example by a
 * switch port that does not forward yet (vrrp/protocol/restraints.ts). Any of these proves an instance or sync group:
 * - Other agents are in contact, and none of them is MASTER.
 * - It is MASTER and forwards packets.
 * - Its interface has neighbours. They may be behind the same blocked uplink, so this counts only if the instance has
 * no services or has unmanaged peers, which could otherwise preempt it.
 */

import type { Address } from '../../model/address.ts';
import type { AgentView, Doubt } from '../decisions/agent-view.ts';
import { type LocalGroup, listLocalGroups } from '../decisions/local-instances.ts';
import type { InstanceReport } from '../vrrp/protocol/supervisor-messages.ts';
import { type Takeover, watchTakeover } from './client-activity.ts';
import { type LinkSigns, type Observation, observe } from './isolation-signs.ts';
import { toDoubt, type Watch, watchMaster } from './master-doubt.ts';

const RESOLVE_MS = 1_000;

interface TrackedGroup {
  readonly group: LocalGroup;
  readonly progress: Progress;
  readonly watch: Watch | undefined;
  readonly doubt: Doubt | undefined;
  readonly takeovers: readonly (Takeover | undefined)[];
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
  severed: ReadonlySet<string> = new Set();
  unreached: ReadonlyMap<string, number> = new Map();
  #groups = new Map<string, TrackedGroup>();
  #unresolved: ReadonlySet<Address> = new Set();
  #resolveAtMs = 0;

  /** Call this about once a second, and after VRRP transitions. */
  update(view: AgentView, links: LinkSigns): void {
    const observation = observe(view, links, this.#unresolved);
    const groups = listLocalGroups(view.stored).flatMap(
      (group) => track(view, group, observation, this.#groups.get(group.id)) ?? [],
    );
    const members = groups.flatMap((own) => own.group.members.map(({ name }) => ({ name, ...own })));
    this.#groups = new Map(groups.map((own) => [own.group.id, own]));
    this.unproven = new Set(members.flatMap(({ name, progress }) => (progress.isProven ? [] : name)));
    this.doubts = new Map(members.flatMap(({ name, doubt }) => (doubt ? [[name, doubt]] : [])));
    this.severed = new Set(groups.flatMap(({ group }) => observation.listSevered(group).map(({ name }) => name)));
    this.unreached = new Map(groups.flatMap((own) => listUnreached(view, own, observation)));
    links.clientTraffic.retain(new Set(observation.samples.keys()));
    if (view.nowMs < this.#resolveAtMs) return;
    const addresses = [...observation.asked];
    if (addresses.length === 0) this.#unresolved = new Set();
    else {
      this.#resolveAtMs = view.nowMs + RESOLVE_MS;
      void this.#resolve(addresses, links);
    }
  }

  async #resolve(addresses: readonly Address[], { resolveMacs }: LinkSigns): Promise<void> {
    const macs = await resolveMacs(addresses, true).catch(() => undefined);
    this.#unresolved = new Set(addresses.filter((address) => macs?.has(address) === false));
  }
}

function track(
  view: AgentView,
  group: LocalGroup,
  observation: Observation,
  last?: TrackedGroup,
): TrackedGroup | undefined {
  const { members, preempts, hasForeignPeers } = group;
  if (!hasForeignPeers && members.every(({ speakers }) => speakers.length === 1)) return undefined;
  // A BACKUP that cannot report itself would preempt the low priority, only to be preempted in turn.
  if (preempts && (hasForeignPeers || view.peers.all.length === 0)) return undefined;
  const reports = members.flatMap(({ name }) => observation.reports.get(name) ?? []);
  // After a rename, the VRRP process still reports the old name for a moment.
  if (reports.length === 0) return last;
  const watch = watchMaster(view, group, reports, observation, last?.watch);
  return {
    group,
    progress: advance(group, reports, observation, last?.progress),
    watch,
    doubt: watch && toDoubt(group, watch, reports, observation),
    takeovers: members.map((member, index) =>
      watchTakeover(view.wallMs, group, member, observation, last?.takeovers[index]),
    ),
  };
}

/** A MASTER that hears no peer may receive nothing, and its announcements would draw the clients from a better one. */
function listUnreached({ wallMs }: AgentView, { group, takeovers }: TrackedGroup, observation: Observation) {
  if (observation.peersInContact === 'none' || group.ids.some((id) => observation.peerMasters.has(id))) return [];
  return takeovers.flatMap((own) => (own?.isReached === false ? [[own.name, wallMs - own.since] as const] : []));
}

function advance(
  group: LocalGroup,
  reports: readonly InstanceReport[],
  observation: Observation,
  progress?: Progress,
): Progress {
  const { ids, hasForeignPeers, graceMs } = group;
  const { nowMs, peersInContact, peerMasters, countPackets } = observation;
  const isMaster = reports.some(({ state }) => state === 'MASTER');
  if (isMaster && progress?.isProven && progress.packetsBefore !== null) return progress;
  // What an agent finds when it starts has not just begun.
  const before = progress ?? { contactSinceMs: nowMs - graceMs, packetsBefore: 0 };
  const packets = isMaster ? countPackets(group) : 0;
  const packetsBefore = before.packetsBefore ?? packets;
  const isUnclaimed = peersInContact !== 'none' && !hasForeignPeers && !ids.some((id) => peerMasters.has(id));
  const hasContact = isUnclaimed || packets > packetsBefore || isProvenByLinks(group, reports, observation);
  const sinceMs = before.contactSinceMs ?? nowMs;
  return {
    contactSinceMs: hasContact ? sinceMs : null,
    packetsBefore: isMaster ? packetsBefore : null,
    isProven: (isUnclaimed && peersInContact === 'all') || (hasContact && nowMs - sinceMs >= graceMs),
  };
}

function isProvenByLinks(
  group: LocalGroup,
  reports: readonly InstanceReport[],
  { hasNeighbours }: Observation,
): boolean {
  if (!group.hasForeignPeers && group.serviceIds.length > 0) return false;
  return reports.every((own) => (own.state === 'BACKUP' && own.master !== null) || hasNeighbours(own.interface));
}

/**
 * Finds the unproven VRRP instances: those that may be cut off from a MASTER that serves the clients, for example by a
 * switch port that does not forward yet (vrrp/protocol/restraints.ts). Any of these proves an instance or sync group:
 * - Other agents are in contact, and none of them is MASTER.
 * - It is MASTER and forwards packets.
 * - Its interface has neighbours. They may be behind the same blocked uplink, so this counts only if the instance has
 * no services or has unmanaged peers, which could otherwise preempt it.
 */

import type { Config } from '../../model/config/config.ts';
import type { InstanceConfig } from '../../model/config/vrrp-instance.ts';
import { listInstanceIds } from '../../model/config/vrrp-router-ids.ts';
import type { AgentView } from '../decisions/agent-view.ts';
import type { HasNeighbours } from '../kernel/neighbours.ts';
import { isInContact, listPeerMasters } from '../peer-sync/peer-state.ts';
import { GRACE_INTERVALS } from '../vrrp/protocol/restraints.ts';
import type { InstanceReport } from '../vrrp/protocol/supervisor-messages.ts';
import type { ServiceEntry } from '../wire/ipvs.ts';

/** An instance or a sync group, which is proven as a whole. */
interface Group {
  readonly names: readonly string[];
  readonly routerIds: readonly string[];
  /** The addresses and marks of its IPVS services. */
  readonly serviceIds: readonly (string | number)[];
  readonly hasForeignPeers: boolean;
  readonly preempts: boolean;
  readonly graceMs: number;
  progress?: Progress;
}

interface Progress {
  readonly contactSinceMs: number | null;
  /** The packet count when the group became MASTER. null in other states. */
  readonly packetsBefore: number | null;
  readonly isProven: boolean;
}

/** The view, indexed once for all groups. */
interface Observation {
  readonly nowMs: number;
  readonly hasNeighbours: HasNeighbours;
  readonly reports: ReadonlyMap<string, InstanceReport>;
  readonly peersInContact: 'all' | 'some' | 'none';
  readonly peerMasters: ReadonlySet<string>;
  readonly countPackets: (group: Group) => number;
}

export class IsolationTracker {
  unproven: ReadonlySet<string> = new Set();
  #groups: readonly Group[] = [];

  configure(config: Config | null): void {
    const before = new Map(this.#groups.map(({ routerIds, progress }) => [routerIds[0], progress]));
    this.#groups = (config === null ? [] : listGroups(config)).map((group) => {
      const progress = before.get(group.routerIds[0]);
      return progress === undefined ? group : { ...group, progress };
    });
  }

  /** Call this about once a second, and after VRRP transitions. */
  update(view: AgentView, hasNeighbours: HasNeighbours): void {
    const observation = observe(view, hasNeighbours);
    const names = this.#groups.flatMap((group) => {
      const reports = group.names.flatMap((name) => observation.reports.get(name) ?? []);
      // A BACKUP that cannot report itself would preempt the low priority, only to be preempted in turn.
      const wouldFlap = group.preempts && (group.hasForeignPeers || view.peers.all.length === 0);
      if (reports.length === 0 || wouldFlap) return [];
      group.progress = advance(group, reports, observation);
      return group.progress.isProven ? [] : group.names;
    });
    this.unproven = new Set(names);
  }
}

function advance(group: Group, reports: readonly InstanceReport[], observation: Observation): Progress {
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

function observe({ nowMs, vrrp, peers: { all: peers }, table }: AgentView, hasNeighbours: HasNeighbours): Observation {
  const inContact = peers.filter((peer) => isInContact(peer, nowMs)).length;
  const neighbours = new Map<string, boolean>();
  let services: Map<string | number, ServiceEntry[]> | undefined;
  return {
    nowMs,
    reports: new Map(vrrp.instances.map((report) => [report.name, report])),
    peersInContact: inContact === 0 ? 'none' : inContact < peers.length ? 'some' : 'all',
    peerMasters: listPeerMasters(peers, nowMs),
    hasNeighbours: (device) => {
      if (!neighbours.has(device)) neighbours.set(device, hasNeighbours(device));
      return neighbours.get(device) === true;
    },
    countPackets: ({ serviceIds }) => {
      services ??= Map.groupBy(table.entries, ({ service: { id } }) => (id.kind === 'mark' ? id.mark : id.address));
      return serviceIds.flatMap((id) => services?.get(id) ?? []).reduce((sum, { stats }) => sum + stats.inPackets, 0);
    },
  };
}

function listGroups({ instances, syncGroups, services }: Config): Group[] {
  const groupNames = new Map(syncGroups.flatMap(({ name, members }) => members.map((member) => [member, name])));
  const byVip = Map.groupBy(
    services.flatMap(({ listen, mark }) => listen.map(({ address }) => ({ address, id: mark ?? address }))),
    ({ address }) => address,
  );
  // The marked packets of a service without `listen` can be for any VIP.
  const anyVip = services.flatMap(({ listen, mark }) => (listen.length === 0 ? (mark ?? []) : []));
  const listServiceIds = ({ vips, extraVips }: InstanceConfig) =>
    [...vips, ...extraVips].flatMap(({ address }) => byVip.get(address) ?? []).map(({ id }) => id);
  const contested = instances.filter(({ speakers, foreignPeers }) => speakers.length + foreignPeers.length > 1);
  const groups = Map.groupBy(contested, (instance) => groupNames.get(instance.name) ?? instance);
  return [...groups.values()].map((members) => ({
    names: members.map(({ name }) => name),
    routerIds: members.flatMap(listInstanceIds),
    serviceIds: [...new Set([...members.flatMap(listServiceIds), ...anyVip])],
    hasForeignPeers: members.some(({ foreignPeers }) => foreignPeers.length > 0),
    preempts: members.some(({ preempt }) => preempt),
    graceMs: GRACE_INTERVALS * Math.max(...members.map(({ advertIntervalMs }) => advertIntervalMs)),
  }));
}

/** Collects the signs that a director has contact with its peers and its clients (isolation-tracker.ts). */
import type { Config } from '../../model/config/config.ts';
import { groupBySyncGroup } from '../../model/config/sync-group.ts';
import type { InstanceConfig } from '../../model/config/vrrp-instance.ts';
import { listInstanceIds } from '../../model/config/vrrp-router-ids.ts';
import type { AgentView } from '../decisions/agent-view.ts';
import type { HasNeighbours } from '../kernel/neighbours.ts';
import { isInContact, listPeerMasters } from '../peer-sync/peer-state.ts';
import { GRACE_INTERVALS } from '../vrrp/protocol/restraints.ts';
import type { InstanceReport } from '../vrrp/protocol/supervisor-messages.ts';
import type { ServiceEntry } from '../wire/ipvs.ts';

/** An instance or a sync group, which is proven as a whole. */
export interface Group {
  readonly names: readonly string[];
  readonly routerIds: readonly string[];
  /** The addresses and marks of its IPVS services. */
  readonly serviceIds: readonly (string | number)[];
  readonly hasForeignPeers: boolean;
  readonly preempts: boolean;
  readonly graceMs: number;
}

/** The view, indexed once for all groups. */
export interface Observation {
  readonly nowMs: number;
  readonly hasNeighbours: HasNeighbours;
  readonly reports: ReadonlyMap<string, InstanceReport>;
  readonly peersInContact: 'all' | 'some' | 'none';
  readonly peerMasters: ReadonlySet<string>;
  /** The wall time of the last peer sync message. */
  readonly contactAt: number;
  readonly countPackets: (group: Group) => number;
}

export function observe(view: AgentView, hasNeighbours: HasNeighbours): Observation {
  const [{ nowMs, wallMs, vrrp, table }, { all: peers, startedMs }] = [view, view.peers];
  const inContact = peers.filter((peer) => isInContact(peer, nowMs)).length;
  const neighbours = new Map<string, boolean>();
  let services: Map<string | number, ServiceEntry[]> | undefined;
  return {
    nowMs,
    reports: new Map(vrrp.instances.map((report) => [report.name, report])),
    peersInContact: inContact === 0 ? 'none' : inContact < peers.length ? 'some' : 'all',
    peerMasters: listPeerMasters(peers, nowMs),
    contactAt: wallMs - nowMs + Math.max(startedMs ?? 0, ...peers.map(({ lastMessage }) => lastMessage?.atMs ?? 0)),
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

export function listGroups(config: Config): Group[] {
  const { instances, services } = config;
  const byVip = Map.groupBy(
    services.flatMap(({ listen, mark }) => listen.map(({ address }) => ({ address, id: mark ?? address }))),
    ({ address }) => address,
  );
  // The marked packets of a service without `listen` can be for any VIP.
  const anyVip = services.flatMap(({ listen, mark }) => (listen.length === 0 ? (mark ?? []) : []));
  const listServiceIds = ({ vips, extraVips }: InstanceConfig) =>
    [...vips, ...extraVips].flatMap(({ address }) => byVip.get(address) ?? []).map(({ id }) => id);
  const contested = instances.filter(({ speakers, foreignPeers }) => speakers.length + foreignPeers.length > 1);
  return groupBySyncGroup(config, contested).map((members) => ({
    names: members.map(({ name }) => name),
    routerIds: members.flatMap(listInstanceIds),
    serviceIds: [...new Set([...members.flatMap(listServiceIds), ...anyVip])],
    hasForeignPeers: members.some(({ foreignPeers }) => foreignPeers.length > 0),
    preempts: members.some(({ preempt }) => preempt),
    graceMs: GRACE_INTERVALS * Math.max(...members.map(({ advertIntervalMs }) => advertIntervalMs)),
  }));
}

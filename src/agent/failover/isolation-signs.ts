/** Collects the signs that a director has contact with its peers and its clients (isolation-tracker.ts). */
import type { Address } from '../../model/address.ts';
import { groupBySyncGroup } from '../../model/config/sync-group.ts';
import type { InstanceConfig } from '../../model/config/vrrp-instance.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import type { AgentView } from '../decisions/agent-view.ts';
import { listLocalInstances } from '../decisions/local-instances.ts';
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
  /** Without services: the VIPs of the members that advertise on the network of peer sync. */
  readonly watchedVips: readonly Address[];
  readonly hasForeignPeers: boolean;
  readonly preempts: boolean;
  readonly graceMs: number;
}

export interface LinkSigns {
  readonly hasNeighbours: HasNeighbours;
  readonly countReceivedFrames: (device: string) => number | null;
  readonly findLocalInterfaces: (addresses: readonly Address[]) => ReadonlyMap<Address, string>;
}

/** The view, indexed once for all groups. */
export interface Observation extends Omit<LinkSigns, 'findLocalInterfaces'> {
  readonly nowMs: number;
  readonly reports: ReadonlyMap<string, InstanceReport>;
  readonly peersInContact: 'all' | 'some' | 'none';
  readonly peerMasters: ReadonlySet<string>;
  /** The wall time of the last peer sync message. */
  readonly contactAt: number;
  readonly countPackets: (group: Group) => number;
  /** Returns the interfaces with the watched VIPs, or none if the clients of one may arrive on any interface. */
  readonly listVipInterfaces: (group: Group) => string[];
}

export function observe(view: AgentView, groups: readonly Group[], links: LinkSigns): Observation {
  const [{ nowMs, wallMs, vrrp, table }, { all: peers, startedMs }] = [view, view.peers];
  const inContact = peers.filter((peer) => isInContact(peer, nowMs)).length;
  let interfaces: ReadonlyMap<Address, string> | undefined;
  let services: Map<string | number, ServiceEntry[]> | undefined;
  return {
    nowMs,
    reports: new Map(vrrp.instances.map((report) => [report.name, report])),
    peersInContact: inContact === 0 ? 'none' : inContact < peers.length ? 'some' : 'all',
    peerMasters: listPeerMasters(peers, nowMs),
    contactAt: wallMs - nowMs + Math.max(startedMs ?? 0, ...peers.map(({ lastMessage }) => lastMessage?.atMs ?? 0)),
    hasNeighbours: readOncePerDevice(links.hasNeighbours),
    countReceivedFrames: readOncePerDevice(links.countReceivedFrames),
    countPackets: ({ serviceIds }) => {
      services ??= Map.groupBy(table.entries, ({ service: { id } }) => (id.kind === 'mark' ? id.mark : id.address));
      return serviceIds.flatMap((id) => services?.get(id) ?? []).reduce((sum, { stats }) => sum + stats.inPackets, 0);
    },
    listVipInterfaces: ({ watchedVips }) => {
      const devices = watchedVips.map((vip) => {
        interfaces ??= findVipInterfaces(groups, links);
        return interfaces.get(vip) ?? 'lo';
      });
      return devices.includes('lo') ? [] : [...new Set(devices)];
    },
  };
}

function findVipInterfaces(groups: readonly Group[], links: LinkSigns): ReadonlyMap<Address, string> {
  try {
    return links.findLocalInterfaces(groups.flatMap(({ watchedVips }) => watchedVips));
  } catch {
    // The MASTER keeps its priority, and the next update asks again.
    return new Map();
  }
}

function readOncePerDevice<Value>(read: (device: string) => Value): (device: string) => Value {
  const known = new Map<string, Value>();
  return (device) => {
    if (!known.has(device)) known.set(device, read(device));
    return known.get(device) as Value;
  };
}

export function listGroups(stored: StoredConfig): Group[] {
  const [{ config }, instances] = [stored, listLocalInstances(stored)];
  const { services } = config;
  const byVip = Map.groupBy(
    services.flatMap(({ listen, mark }) => listen.map(({ address }) => ({ address, id: mark ?? address }))),
    ({ address }) => address,
  );
  // The marked packets of a service without `listen` can be for any VIP.
  const anyVip = services.flatMap(({ listen, mark }) => (listen.length === 0 ? (mark ?? []) : []));
  const contested = instances.filter(({ speakers, foreignPeers }) => speakers.length + foreignPeers.length > 1);
  return groupBySyncGroup(config, contested).map((members) => {
    const listeners = members.flatMap(listVips).flatMap((vip) => byVip.get(vip) ?? []);
    const serviceIds = [...new Set([...listeners.map(({ id }) => id), ...anyVip])];
    return {
      names: members.map(({ name }) => name),
      routerIds: members.flatMap(({ ids }) => ids),
      serviceIds,
      watchedVips: serviceIds.length > 0 ? [] : members.filter(({ sharesNetwork }) => sharesNetwork).flatMap(listVips),
      hasForeignPeers: members.some(({ foreignPeers }) => foreignPeers.length > 0),
      preempts: members.some(({ preempt }) => preempt),
      graceMs: GRACE_INTERVALS * Math.max(...members.map(({ advertIntervalMs }) => advertIntervalMs)),
    };
  });
}

function listVips({ vips, extraVips }: InstanceConfig): Address[] {
  return [...vips, ...extraVips].map(({ address }) => address);
}

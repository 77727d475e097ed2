/** Collects the signs that a director has contact with its peers and its clients (isolation-tracker.ts). */
import type { Address } from '../../model/address.ts';
import type { ServiceEntry } from '../../model/table/ipvs.ts';
import { type AgentView, listHeardPeers } from '../decisions/agent-view.ts';
import { type LocalGroup, type LocalInstance, listLocalInstances } from '../decisions/local-instances.ts';
import type { ClientTraffic, PacketSample } from '../kernel/client-traffic.ts';
import type { HasNeighbours, ResolveMacs } from '../kernel/neighbours.ts';
import { listPeerMasters } from '../peer-sync/peer-state.ts';

export interface LinkSigns {
  readonly hasNeighbours: HasNeighbours;
  readonly resolveMacs: ResolveMacs;
  readonly clientTraffic: ClientTraffic;
  readonly findLocalInterfaces: (addresses: readonly Address[]) => ReadonlyMap<Address, string>;
}

/** The view, indexed once for all groups. */
export type Observation = ReturnType<typeof observe>;

/** @param unresolved - the addresses of peers that do not answer ARP or NDP */
export function observe(view: AgentView, links: LinkSigns, unresolved: ReadonlySet<Address>) {
  const [{ nowMs, wallMs, vrrp, table }, { all: peers, startedMs }] = [view, view.peers];
  const heard = listHeardPeers(view);
  const [samples, neighbours] = [new Map<string, PacketSample | null>(), new Map<string, boolean>()];
  const sample = (device: string) => samples.getOrInsertComputed(device, links.clientTraffic.sample);
  const asked = new Set<Address>();
  let interfaces: ReadonlyMap<Address, string> | undefined;
  let services: Map<string | number, ServiceEntry[]> | undefined;
  return {
    nowMs,
    heard,
    reports: new Map(vrrp.instances.map((report) => [report.name, report])),
    peersInContact: heard.length === 0 ? 'none' : heard.length < peers.length ? 'some' : 'all',
    peerMasters: listPeerMasters(peers, nowMs),
    /** The wall time of the last peer sync message. */
    contactAt: wallMs - nowMs + Math.max(startedMs ?? 0, ...peers.map(({ lastMessage }) => lastMessage?.atMs ?? 0)),
    /** The interfaces and the addresses that the rules have asked about. */
    samples,
    asked,
    sample,
    hasNeighbours: (device: string) => neighbours.getOrInsertComputed(device, links.hasNeighbours),
    /** Lists the members on whose network the peers do not answer. With services, the health checks watch the networks. */
    listSevered: ({ members, serviceIds }: LocalGroup): LocalInstance[] =>
      (serviceIds.length === 0 && members.length > 1 ? members : []).filter(({ sharesNetwork, peerAddresses }) => {
        const addresses = sharesNetwork ? [] : heard.flatMap(({ director }) => peerAddresses.get(director) ?? []);
        for (const address of addresses) asked.add(address);
        return addresses.length > 0 && addresses.every((address) => unresolved.has(address));
      }),
    /** Neighbours stop sending to a port that cannot answer ARP. The messages of a peer show only that it receives. */
    hasTraffic(device: string): boolean | null {
      const found = sample(device);
      return (
        found && (found.isPartial || found.sources.values().some((from) => !heard.some((own) => own.address === from)))
      );
    },
    countPackets(
      { serviceIds }: Pick<LocalInstance, 'serviceIds'>,
      counter: 'inPackets' | 'outPackets' = 'inPackets',
    ): number {
      services ??= Map.groupBy(table.entries, ({ service: { id } }) => (id.kind === 'mark' ? id.mark : id.address));
      return serviceIds.flatMap((id) => services?.get(id) ?? []).reduce((sum, { stats }) => sum + stats[counter], 0);
    },
    /** Returns the interfaces with the VIPs, or none if the clients of one may arrive on any interface. */
    listVipInterfaces(members: readonly LocalInstance[]): string[] {
      const devices = members
        .flatMap(({ addresses }) => addresses)
        .map((vip) => {
          interfaces ??= findVipInterfaces(view, links);
          return interfaces.get(vip) ?? 'lo';
        });
      return devices.includes('lo') ? [] : [...new Set(devices)];
    },
  } as const;
}

function findVipInterfaces({ stored }: AgentView, links: LinkSigns): ReadonlyMap<Address, string> {
  try {
    const instances = listLocalInstances(stored).filter(({ serviceIds }) => serviceIds.length === 0);
    return links.findLocalInterfaces(instances.flatMap(({ addresses }) => addresses));
  } catch {
    // The MASTER keeps its priority, and the next update asks again.
    return new Map();
  }
}

/**
 * Measures the traffic that reaches a director on announced VIPs. Unlike connection entries, these counters are not
 * synced: a director counts only the packets that it forwards. Does no I/O.
 */
import { memoize } from '../memoize.ts';
import type { AgentState, ServiceState } from './agent-state.ts';
import type { AnnouncementState } from './bgp-state.ts';
import { type DirectorView, isUnread, listReadStates } from './director-view.ts';

/** The kernel's estimates, per second. */
export interface AnnouncedTraffic {
  readonly connections: number;
  readonly packets: number;
}

const NO_TRAFFIC: AnnouncedTraffic = { connections: 0, packets: 0 };

/** The addresses of a service on an external mark are unknown. */
export function listServiceAddresses({ protocol, address, listen = [] }: ServiceState): string[] {
  return protocol === 'fwm' ? listen.map((listener) => listener.address) : [address];
}

const mapVips = memoize(
  (all: readonly AnnouncementState[]) => new Map(all.flatMap(({ name, vips }) => vips.map((vip) => [vip, name]))),
);

export function findServiceAnnouncement({ bgp }: AgentState, service: ServiceState): string | undefined {
  if (bgp === undefined) return undefined;
  const names = mapVips(bgp.announcements);
  return listServiceAddresses(service).flatMap((address) => names.get(address) ?? [])[0];
}

const sumByAnnouncement = memoize((state: AgentState) => {
  const sums = new Map<string, AnnouncedTraffic>();
  for (const service of state.ipvs.services) {
    const name = findServiceAnnouncement(state, service);
    if (name === undefined) continue;
    let { connections, packets } = sums.get(name) ?? NO_TRAFFIC;
    for (const { rates } of service.destinations) {
      connections += rates?.connections ?? 0;
      packets += rates?.inPackets ?? 0;
    }
    sums.set(name, { connections, packets });
  }
  return sums;
});

export function getAnnouncedTraffic(state: AgentState, announcement: string): AnnouncedTraffic {
  return sumByAnnouncement(state).get(announcement) ?? NO_TRAFFIC;
}

/** The agents send a peer sync message every second. */
const SILENT_MS = 3_000;

/** Whether a director that does not respond to lvsctl is silent for its peers too, so that it has no share. */
export function isSilentForPeers(director: string, states: readonly AgentState[]): boolean {
  const ages = states.flatMap(({ at, exchange }) =>
    (exchange?.peers ?? []).flatMap((peer) => (peer.director === director ? [at - (peer.heardAt ?? 0)] : [])),
  );
  return ages.length > 0 && ages.every((age) => age >= SILENT_MS);
}

/** Formats a director's share of the packets: `-` without traffic, and `?` if a running director does not respond. */
export function formatShare(state: AgentState, announcement: string, views: readonly DirectorView[]): string {
  const states = listReadStates(views);
  if (views.some((view) => isUnread(view) && !isSilentForPeers(view.director, states))) return '?';
  const total = states.reduce((sum, other) => sum + getAnnouncedTraffic(other, announcement).packets, 0);
  return total === 0 ? '-' : `${Math.round((100 * getAnnouncedTraffic(state, announcement).packets) / total)}%`;
}

/** Selects from the configuration what the routing daemon of one director, or of one router, must know. */

import { type Address, type Family, getFamily } from '../../../model/address.ts';
import {
  type BgpSession,
  chooseRouterId,
  listAnnouncementsOf,
  listBgpSessions,
  RANKS,
  type RouteRank,
} from '../../../model/config/bgp.ts';
import type { Config, DirectorConfig } from '../../../model/config/config.ts';
import type { BgpPeerConfig } from '../../../model/config/schema/bgp.ts';

export interface DirectorRouting {
  readonly cluster: string;
  readonly director: string;
  readonly routerId: string;
  readonly asn: number | null;
  readonly families: readonly Family[];
  readonly sessions: readonly BgpSession[];
  /**
   * The announcements whose routes need another rank, or communities. All other leases are exported without a list, so
   * that a new VIP needs no new lines.
   */
  readonly marked: readonly MarkedRoutes[];
}

export interface MarkedRoutes {
  readonly name: string;
  readonly vips: readonly Address[];
  readonly rank: RouteRank;
  readonly communities: readonly string[];
}

export interface RouterRouting {
  readonly cluster: string;
  readonly routerId: string;
  readonly asn: number;
  readonly families: readonly Family[];
  readonly vips: readonly Address[];
  readonly sessions: readonly (BgpSession & { readonly director: string })[];
}

export function selectDirectorRouting(config: Config, { name: director, dips }: DirectorConfig): DirectorRouting {
  const announcements = listAnnouncementsOf(config, director);
  const sessions = listBgpSessions(config, director);
  const marked = announcements
    .map(({ name, vips, standby, communities }) => {
      return { name, vips, communities, rank: (standby.includes(director) ? RANKS.standby : RANKS.active).lease };
    })
    .filter(({ rank, communities }) => rank !== RANKS.active.lease || communities.length > 0);
  const addresses = [...announcements.flatMap(({ vips }) => vips), ...sessions.map(({ peer }) => peer.address)];
  const [{ cluster }, asn] = [config, config.bgp?.asn ?? null];
  return {
    cluster,
    director,
    routerId: chooseRouterId(dips),
    asn,
    families: listFamilies(addresses),
    sessions,
    marked,
  };
}

/** @param peers - the addresses of one router, such as one for IPv4 and one for IPv6 */
export function selectRouterRouting(config: Config, peers: readonly BgpPeerConfig[]): RouterRouting {
  const sessions = config.directors.flatMap(({ name: director }) =>
    listBgpSessions(config, director).flatMap((session) =>
      peers.some(({ name }) => name === session.peer.name) ? [{ ...session, director }] : [],
    ),
  );
  return {
    cluster: config.cluster,
    routerId: chooseRouterId(peers),
    asn: config.bgp?.asn ?? 0,
    families: listFamilies(peers.map(({ address }) => address)),
    vips: config.bgp?.announcements.flatMap(({ vips }) => vips) ?? [],
    sessions,
  };
}

function listFamilies(addresses: readonly Address[]): Family[] {
  return [...new Set(addresses.map(getFamily))].sort();
}

/** Without this, Linux sends all connections of one client to the same director. */
export function describeHashPolicy(families: readonly Family[]): string {
  const keys = families.map((family) => `net.ipv${family}.fib_multipath_hash_policy = 1`);
  return `On Linux, set ${keys.join(' and ')} in /etc/sysctl.d.`;
}

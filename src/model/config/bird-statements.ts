/** The statements that the managed BIRD and the lines of `lvsctl export bird` share. */

import { type Family, getFamily } from '../address.ts';
import { type BgpSession, isInternal, type RouteRank, toBirdProtocol } from './bgp.ts';
import type { BgpPeerConfig } from './schema/bgp.ts';

/** BIRD misses address changes if hundreds come at once. It then finds them at its next scan, by default after 60 s. */
export const SCAN_SECONDS = 2;

export function renderDirectProtocol(name: string, device: string, preference: number): string {
  return `protocol direct ${name} {
  interface "${device}";
  ipv4 { preference ${preference}; };
  ipv6 { preference ${preference}; };
}
`;
}

export function renderCommunity(community: string): string {
  const parts = community.split(':');
  return `${parts.length === 2 ? 'bgp_community' : 'bgp_large_community'}.add((${parts.join(', ')}));`;
}

/** Without `asn`, the statements suit an internal session. */
export function renderRank({ med, prepends }: RouteRank, asn: number | null): string {
  return `bgp_med = ${med};${asn === null ? '' : ` bgp_path.prepend(${asn});`.repeat(prepends)}`;
}

export interface ExportFilter {
  readonly name: string;
  readonly family: Family;
  /** The AS number to prepend, or null for the filter of internal sessions. */
  readonly asn: number | null;
}

export function selectExportFilter(peer: BgpPeerConfig, asn: number): ExportFilter {
  const family = getFamily(peer.address);
  if (isInternal(peer, asn)) return { name: `lvs_vips${family}_internal`, family, asn: null };
  return { name: `lvs_vips${family}`, family, asn };
}

export function listExportFilters(sessions: readonly BgpSession[], asn: number): ExportFilter[] {
  const filters = sessions.map(({ peer }) => selectExportFilter(peer, asn));
  return [...new Map(filters.map((filter) => [filter.name, filter])).values()];
}

export function renderDirectorSession({ peer, source }: BgpSession, asn: number): string {
  const { name: filter, family } = selectExportFilter(peer, asn);
  return renderSession(toBirdProtocol(peer.name), peer, [
    `local ${source.address} as ${asn};`,
    `neighbor ${peer.address} as ${peer.asn};`,
    `ipv${family} { import none; export filter ${filter}; next hop self; };`,
  ]);
}

/** Renders one end of a session. With BIRD's own timers, a director would return about a minute after a short cut. */
export function renderSession(
  name: string,
  { bfd, holdTimeMs, password, ttlSecurity }: BgpPeerConfig,
  [local, neighbour, channel]: readonly [local: string, neighbour: string, channel: string],
): string {
  const statements = [
    local,
    neighbour,
    'direct;',
    `hold time ${holdTimeMs / 1000};`,
    'connect delay time 1;',
    'connect retry time 5;',
    'error wait time 1, 5;',
    'graceful restart off;',
    'long lived graceful restart off;',
    ...(bfd === null ? [] : [`bfd { interval ${bfd.intervalMs} ms; multiplier ${bfd.multiplier}; };`]),
    ...(password === null ? [] : [`password "${password.value}";`]),
    ...(ttlSecurity ? ['ttl security on;'] : []),
    channel,
  ];
  return `protocol bgp '${name}' {\n${statements.map((statement) => `  ${statement}\n`).join('')}}\n`;
}

/** The statements that the managed BIRD and the lines of `lvsctl export bird` share. */
import { getFamily } from '../address.ts';
import { type BgpSession, toBirdProtocol } from './bgp.ts';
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

export function renderDirectorSession({ peer, source }: BgpSession, asn: number): string {
  const family = getFamily(peer.address);
  return renderSession(toBirdProtocol(peer.name), peer, [
    `local ${source.address} as ${asn};`,
    `neighbor ${peer.address} as ${peer.asn};`,
    `ipv${family} { import none; export filter lvs_vips${family}; next hop self; };`,
  ]);
}

/** Renders one end of a session. With BIRD's own timers, a director would return about a minute after a short cut. */
export function renderSession(
  name: string,
  { bfd, holdTimeMs, password }: BgpPeerConfig,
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
    channel,
  ];
  return `protocol bgp '${name}' {\n${statements.map((statement) => `  ${statement}\n`).join('')}}\n`;
}

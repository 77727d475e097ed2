/** Builds the configuration of a director's BIRD. It imports nothing from the routers, and exports only the VIPs. */
import { type Address, addressToBytes, type Family, getFamily, getHostPrefix } from '../../../model/address.ts';
import {
  type BgpSession,
  BIRD_LEASE_PROTOCOL,
  LAST_RESORT_INTERFACE,
  LEASE_INTERFACE,
  listAnnouncementsOf,
  listBgpSessions,
  toBirdProtocol,
} from '../../../model/config/bgp.ts';
import type { AnnouncementConfig } from '../../../model/config/bgp-schema.ts';
import type { Config, DirectorConfig } from '../../../model/config/config.ts';

export const BIRD_UNIT = 'bird.service';
/** The suffixes of lvsctl's files beside BIRD's configuration. `reload` exists until BIRD has read the configuration. */
export const BIRD_SUFFIXES = { original: '.before-lvsctl', unit: '.unit-before-lvsctl', reload: '.reload' } as const;

const LAST_RESORT_PROTOCOL = 'lvs_last_resort';
/** BIRD misses address changes if hundreds come at once. It then finds them at its next scan, by default after 60 s. */
const SCAN_SECONDS = 2;
/** A router prefers the lowest MED. */
const MED = { active: 100, standby: 200, addedForLastResort: 200 } as const;

/** The result contains the BGP passwords. */
export function renderBirdConfig(config: Config, director: DirectorConfig): string {
  const sessions = listBgpSessions(config, director.name);
  const announcements = listAnnouncementsOf(config, director.name);
  const families = [...new Set(sessions.map(({ peer }) => getFamily(peer.address)))];
  return [
    `router id ${chooseRouterId(director)};\nlog syslog { info, remote, warning, error, auth, fatal, bug };\n`,
    `protocol device { scan time ${SCAN_SECONDS}; }\n`,
    renderDirectProtocol(BIRD_LEASE_PROTOCOL, LEASE_INTERFACE, 240),
    renderDirectProtocol(LAST_RESORT_PROTOCOL, LAST_RESORT_INTERFACE, 230),
    ...(sessions.some(({ peer }) => peer.bfd !== null) ? ['protocol bfd lvs_bfd {}\n'] : []),
    ...families.map((family) => renderFilter(family, announcements, director.name)),
    ...sessions.map((session) => renderSession(session, config.bgp?.asn ?? 0)),
  ].join('\n');
}

/** A router ID has the form of an IPv4 address. Without one, the end of an IPv6 address differs between directors. */
function chooseRouterId({ dips }: DirectorConfig): string {
  const [first] = dips.map(({ address }) => address).toSorted((a, b) => getFamily(a) - getFamily(b));
  return first === undefined ? '' : addressToBytes(first).slice(-4).join('.');
}

function renderDirectProtocol(name: string, device: string, preference: number): string {
  return `protocol direct ${name} {
  interface "${device}";
  ipv4 { preference ${preference}; };
  ipv6 { preference ${preference}; };
}
`;
}

function renderFilter(family: Family, announcements: readonly AnnouncementConfig[], self: string): string {
  const toPrefix = (vip: Address): string => `${vip}/${getHostPrefix(vip)}`;
  const clauses = announcements.flatMap(({ name, vips, standby, communities }) => {
    const prefixes = vips.filter((vip) => getFamily(vip) === family).map(toPrefix);
    const med = standby.includes(self) ? MED.standby : MED.active;
    const statements = [
      `if proto = "${BIRD_LEASE_PROTOCOL}" then bgp_med = ${med}; else bgp_med = ${med + MED.addedForLastResort};`,
      'bgp_origin = ORIGIN_IGP;',
      ...communities.map(renderCommunity),
      'accept;',
    ];
    const body = statements.map((statement) => `    ${statement}\n`).join('');
    return prefixes.length === 0 ? [] : [`  # ${name}\n  if net ~ [ ${prefixes.join(', ')} ] then {\n${body}  }\n`];
  });
  return `filter lvs_vips${family} {\n${clauses.join('')}  reject;\n}\n`;
}

function renderCommunity(community: string): string {
  const parts = community.split(':');
  return `${parts.length === 2 ? 'bgp_community' : 'bgp_large_community'}.add((${parts.join(', ')}));`;
}

/** With BIRD's own timers, a director would return about a minute after a short cut. */
function renderSession({ peer, source }: BgpSession, asn: number): string {
  const { name, address, bfd, holdTimeMs, password } = peer;
  const family = getFamily(address);
  const statements = [
    `local ${source.address} as ${asn};`,
    `neighbor ${address} as ${peer.asn};`,
    'direct;',
    `hold time ${holdTimeMs / 1000};`,
    'connect delay time 1;',
    'connect retry time 5;',
    'error wait time 1, 5;',
    'graceful restart off;',
    'long lived graceful restart off;',
    ...(bfd === null ? [] : [`bfd { interval ${bfd.intervalMs} ms; multiplier ${bfd.multiplier}; };`]),
    ...(password === null ? [] : [`password "${password.value}";`]),
    `ipv${family} { import none; export filter lvs_vips${family}; next hop self; };`,
  ];
  return `protocol bgp '${toBirdProtocol(name)}' {\n${statements.map((statement) => `  ${statement}\n`).join('')}}\n`;
}

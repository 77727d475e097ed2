/** Builds the configuration of a director's BIRD. It imports nothing from the routers, and exports only the VIPs. */

import { type Family, getFamily } from '../../../model/address.ts';
import {
  BIRD_LEASE_PROTOCOL,
  chooseRouterId,
  LAST_RESORT_INTERFACE,
  LEASE_INTERFACE,
  listAnnouncementsOf,
  listBgpSessions,
  listPrefixes,
  MED,
} from '../../../model/config/bgp.ts';
import {
  renderCommunity,
  renderDirectorSession,
  renderDirectProtocol,
  SCAN_SECONDS,
} from '../../../model/config/bird-statements.ts';
import type { Config, DirectorConfig } from '../../../model/config/config.ts';
import type { AnnouncementConfig } from '../../../model/config/schema/bgp.ts';

export const BIRD_UNIT = 'bird.service';
/** The suffixes of lvsctl's files beside BIRD's configuration. `reload` exists until BIRD has read the configuration. */
export const BIRD_SUFFIXES = { original: '.before-lvsctl', unit: '.unit-before-lvsctl', reload: '.reload' } as const;

const LAST_RESORT_PROTOCOL = 'lvs_last_resort';

/** The result contains the BGP passwords. */
export function renderBirdConfig(config: Config, director: DirectorConfig): string {
  const sessions = listBgpSessions(config, director.name);
  const announcements = listAnnouncementsOf(config, director.name);
  const families = [...new Set(sessions.map(({ peer }) => getFamily(peer.address)))];
  return [
    `router id ${chooseRouterId(director.dips)};\nlog syslog { info, remote, warning, error, auth, fatal, bug };\n`,
    `protocol device { scan time ${SCAN_SECONDS}; }\n`,
    renderDirectProtocol(BIRD_LEASE_PROTOCOL, LEASE_INTERFACE, 240),
    renderDirectProtocol(LAST_RESORT_PROTOCOL, LAST_RESORT_INTERFACE, 230),
    ...(sessions.some(({ peer }) => peer.bfd !== null) ? ['protocol bfd lvs_bfd {}\n'] : []),
    ...families.map((family) => renderFilter(family, announcements, director.name)),
    ...sessions.map((session) => renderDirectorSession(session, config.bgp?.asn ?? 0)),
  ].join('\n');
}

function renderFilter(family: Family, announcements: readonly AnnouncementConfig[], self: string): string {
  const clauses = announcements.flatMap(({ name, vips, standby, communities }) => {
    const prefixes = listPrefixes(vips, family);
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

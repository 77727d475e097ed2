/** Builds the configuration of a director's BIRD. It imports nothing from the routers, and exports only the VIPs. */

import {
  BIRD_LEASE_PROTOCOL,
  chooseRouterId,
  LAST_RESORT_INTERFACE,
  LEASE_INTERFACE,
  listAnnouncementsOf,
  listBgpSessions,
  listPrefixes,
  RANKS,
} from '../../../model/config/bgp.ts';
import {
  type ExportFilter,
  listExportFilters,
  renderCommunity,
  renderDirectorSession,
  renderDirectProtocol,
  renderRank,
  SCAN_SECONDS,
} from '../../../model/config/bird-statements.ts';
import type { Config, DirectorConfig } from '../../../model/config/config.ts';
import type { AnnouncementConfig } from '../../../model/config/schema/bgp.ts';

export const BIRD_UNIT = 'bird.service';
/** The suffixes of lvsctl's files beside BIRD's configuration. `reload` exists until BIRD has read the configuration. */
export const BIRD_SUFFIXES = { original: '.before-lvsctl', unit: '.unit-before-lvsctl', reload: '.reload' } as const;

export const BFD_PROTOCOL = 'lvs_bfd';
const LAST_RESORT_PROTOCOL = 'lvs_last_resort';

/** The result contains the BGP passwords. */
export function renderBirdConfig(config: Config, director: DirectorConfig): string {
  const sessions = listBgpSessions(config, director.name);
  const announcements = listAnnouncementsOf(config, director.name);
  const asn = config.bgp?.asn ?? 0;
  return [
    `router id ${chooseRouterId(director.dips)};\nlog syslog { info, remote, warning, error, auth, fatal, bug };\n`,
    `protocol device { scan time ${SCAN_SECONDS}; }\n`,
    renderDirectProtocol(BIRD_LEASE_PROTOCOL, LEASE_INTERFACE, 240),
    renderDirectProtocol(LAST_RESORT_PROTOCOL, LAST_RESORT_INTERFACE, 230),
    ...(sessions.some(({ peer }) => peer.bfd !== null) ? [`protocol bfd ${BFD_PROTOCOL} {}\n`] : []),
    ...listExportFilters(sessions, asn).map((filter) => renderFilter(filter, announcements, director.name)),
    ...sessions.map((session) => renderDirectorSession(session, asn)),
  ].join('\n');
}

function renderFilter(
  { name: filter, family, asn }: ExportFilter,
  announcements: readonly AnnouncementConfig[],
  self: string,
): string {
  const clauses = announcements.flatMap(({ name, vips, standby, communities }) => {
    const prefixes = listPrefixes(vips, family);
    const { lease, lastResort } = standby.includes(self) ? RANKS.standby : RANKS.active;
    const statements = [
      `if proto = "${BIRD_LEASE_PROTOCOL}" then { ${renderRank(lease, asn)} }`,
      `else { ${renderRank(lastResort, asn)} }`,
      'bgp_origin = ORIGIN_IGP;',
      ...communities.map(renderCommunity),
      'accept;',
    ];
    const body = statements.map((statement) => `    ${statement}\n`).join('');
    return prefixes.length === 0 ? [] : [`  # ${name}\n  if net ~ [ ${prefixes.join(', ')} ] then {\n${body}  }\n`];
  });
  return `filter ${filter} {\n${clauses.join('')}  reject;\n}\n`;
}

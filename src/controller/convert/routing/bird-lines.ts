/** Renders BIRD 2 configuration for a director with `daemon: external`, and for a router. */

import { getFamily } from '../../../model/address.ts';
import {
  BFD_PORT_RANGE,
  BIRD_LEASE_PROTOCOL,
  LEASE_INTERFACE,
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
  renderSession,
  SCAN_SECONDS,
} from '../../../model/config/bird-statements.ts';
import { type DirectorRouting, describeHashPolicy, type RouterRouting } from './routing-subject.ts';

const BASICS_NOTE = '# Leave out those of the next lines that your configuration has already.';
const BFD_PROTOCOL = 'protocol bfd {}';
const BFD_PORT_NOTE = `# BFD must send from port ${BFD_PORT_RANGE.first} or higher: set ${BFD_PORT_RANGE.key} = ${BFD_PORT_RANGE.first} ${BFD_PORT_RANGE.last} in /etc/sysctl.d.`;
/** BIRD's default for direct routes. */
const PREFERENCE = 240;
const MAX_NAME_LENGTH = 64;

export function renderBirdDirector(routing: DirectorRouting): string {
  const { cluster, director, routerId, asn, families, sessions } = routing;
  const used = listExportFilters(sessions, asn ?? 0);
  const unused = families.filter((family) => !used.some((filter) => filter.family === family));
  const filters = [...used, ...unused.map((family) => ({ name: `lvs_vips${family}`, family, asn }))];
  return [
    `# BIRD 2 on director ${director} of cluster ${cluster}: exports the VIPs that the agent puts on ${LEASE_INTERFACE}.`,
    BASICS_NOTE,
    `router id ${routerId};`,
    `protocol device { scan time ${SCAN_SECONDS}; }`,
    ...(sessions.some(({ peer }) => peer.bfd !== null) ? [BFD_PROTOCOL, BFD_PORT_NOTE] : []),
    '',
    '# Do not export these routes to the kernel.',
    renderDirectProtocol(BIRD_LEASE_PROTOCOL, LEASE_INTERFACE, PREFERENCE),
    '# For a session that you have already, copy the "if" statement to the start of its export filter.',
    ...filters.map((filter) => renderLeaseFilter(filter, routing)),
    ...sessions.map((session) => renderDirectorSession(session, asn ?? 0)),
  ].join('\n');
}

function renderLeaseFilter({ name, family, asn }: ExportFilter, { marked }: DirectorRouting): string {
  const clauses = marked.flatMap(({ vips, rank, communities }) => {
    const prefixes = listPrefixes(vips, family);
    const statements = [renderRank(rank, asn), ...communities.map(renderCommunity)];
    return prefixes.length === 0 ? [] : [`    if net ~ [ ${prefixes.join(', ')} ] then { ${statements.join(' ')} }\n`];
  });
  return `filter ${name} {
  if proto = "${BIRD_LEASE_PROTOCOL}" then {
    bgp_origin = ORIGIN_IGP;
    ${renderRank(RANKS.active.lease, asn)}
${clauses.join('')}    accept;
  }
  reject;
}
`;
}

export function renderBirdRouter({ cluster, routerId, asn, families, vips, sessions }: RouterRouting): string {
  return [
    `# BIRD 2 on a router: accepts the VIPs of cluster ${cluster} from its directors, and uses all of them.`,
    `# ${describeHashPolicy(families)}`,
    `${BASICS_NOTE} Your kernel protocol needs "merge paths".`,
    `router id ${routerId};`,
    'protocol device {}',
    ...(sessions.some(({ peer }) => peer.bfd !== null) ? [BFD_PROTOCOL, BFD_PORT_NOTE] : []),
    ...families.map((family) => `protocol kernel { ipv${family} { export where source = RTS_BGP; }; merge paths on; }`),
    '',
    ...sessions.map(({ director, peer, source }, index) => {
      const family = getFamily(peer.address);
      const prefixes = listPrefixes(vips, family);
      const accepted = prefixes.length === 0 ? 'none' : `where net ~ [ ${prefixes.join(', ')} ]`;
      const name = `lvs_${director}_${peer.name}`;
      return renderSession(name.length <= MAX_NAME_LENGTH ? name : `lvs_session_${index + 1}`, peer, [
        `local ${peer.address} as ${peer.asn};`,
        `neighbor ${source.address} as ${asn};`,
        `ipv${family} { import ${accepted}; export none; };`,
      ]);
    }),
  ].join('\n');
}

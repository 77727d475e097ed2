/** The metrics of a director's announcements and BGP sessions. Does no I/O. */
import type { AgentState } from './agent-state.ts';
import { getAnnouncedTraffic } from './announced-traffic.ts';
import { ANNOUNCEMENT_STATES } from './announcement-states.ts';
import { isRouted } from './announcements.ts';
import type { AnnouncementState, SessionState } from './bgp-state.ts';
import { buildStateSamples, buildTableFamilies, gauge, type Row } from './metric-tables.ts';
import type { MetricFamily } from './prometheus-format.ts';

// biome-ignore format: a table
const ANNOUNCEMENT: readonly Row<readonly [AnnouncementState, AgentState]>[] = [
  ['gauge', 'lvs_bgp_announced', '1 if BIRD exports all VIPs of the announcement on an established session, otherwise 0. With an external daemon, 1 if the director has the leases.', ([own, state]) => Number(isRouted(state, own))],
  ['gauge', 'lvs_bgp_min_directors', 'Number of directors that the announcement needs (min_directors).', ([own]) => own.minDirectors ?? 1],
  ['gauge', 'lvs_bgp_standby', '1 if the director is in reserve for the announcement (`standby`), otherwise 0.', ([own]) => Number(own.isStandby === true)],
  ['gauge', 'lvs_bgp_packets_per_second', 'Packets per second that arrive for the VIPs of the announcement. Divide by the sum over the directors for the share.', ([own, state]) => getAnnouncedTraffic(state, own.name).packets],
  ['gauge', 'lvs_bgp_connections_per_second', 'New connections per second to the VIPs of the announcement. Synced connections do not count.', ([own, state]) => getAnnouncedTraffic(state, own.name).connections],
];

// biome-ignore format: a table
const SESSION: readonly Row<SessionState>[] = [
  ['gauge', 'lvs_bgp_session_up', '1 if the BGP session of the managed BIRD is established, otherwise 0.', ({ isEstablished }) => Number(isEstablished)],
  ['gauge', 'lvs_bgp_exported_routes', 'Number of VIPs that BIRD exports on the session, without last-resort routes.', ({ exported }) => exported.length],
];

// biome-ignore format: a table
const BFD: readonly Row<SessionState>[] = [
  ['gauge', 'lvs_bgp_bfd_up', '1 if BFD with the router is up, otherwise 0. Absent for a session without BFD.', ({ bfd }) => Number(bfd === 'up')],
];

export function buildBgpFamilies(state: AgentState): MetricFamily[] {
  const { bgp } = state;
  const announcements = (bgp?.announcements ?? []).map((own) => ({
    item: [own, state] as const,
    labels: { announcement: own.name },
  }));
  const sessions = (bgp?.sessions ?? []).map((item) => ({ item, labels: { router: item.peer } }));
  return [
    gauge(
      'lvs_bgp_withdrawn',
      '1 if an operator or lvsctl maintain has withdrawn the director, otherwise 0.',
      bgp === undefined ? [] : [{ labels: {}, value: Number(bgp.withdrawal !== undefined) }],
    ),
    gauge(
      'lvs_bgp_state',
      '1 for the current state of the announcement, 0 for the other states.',
      announcements.flatMap(({ item: [own], labels }) =>
        buildStateSamples(ANNOUNCEMENT_STATES, own.state, 'state', labels),
      ),
    ),
    ...buildTableFamilies(ANNOUNCEMENT, announcements),
    gauge(
      'lvs_bgp_tracker_down',
      '1 if the script or process that the announcement tracks counts as down, otherwise 0.',
      announcements.flatMap(({ item: [{ trackers = [] }], labels }) =>
        trackers.map(({ kind, name, isDown }) => ({
          labels: { ...labels, kind, tracker: name },
          value: Number(isDown),
        })),
      ),
    ),
    ...buildTableFamilies(SESSION, sessions),
    ...buildTableFamilies(
      BFD,
      sessions.filter(({ item }) => item.bfd !== 'off'),
    ),
  ];
}

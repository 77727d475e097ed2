/** Reads from the agents' states which directors announce which VIPs. */

import { formatQuantity } from '../input-limits.ts';
import { memoize } from '../memoize.ts';
import { listFirst } from '../repeated-lines.ts';
import type { AgentState } from './agent-state.ts';
import { formatShare } from './announced-traffic.ts';
import type { AnnouncementState, SessionState } from './bgp-state.ts';
import { type DirectorView, isRead, isUnread, listReadStates } from './director-view.ts';

const indexByName = memoize((all: readonly AnnouncementState[]) => new Map(all.map((own) => [own.name, own])));
const collectExported = memoize((all: readonly SessionState[]) => new Set(all.flatMap(({ exported }) => exported)));

export function findAnnouncement(state: AgentState | null, name: string): AnnouncementState | undefined {
  return state?.bgp && indexByName(state.bgp.announcements).get(name);
}

export function listLeasedVips({ bgp }: AgentState): string[] {
  return bgp?.announcements.flatMap(({ state, vips }) => (state === 'announced' ? vips : [])) ?? [];
}

export function listExportedVips(sessions: readonly SessionState[] | null | undefined): ReadonlySet<string> {
  return sessions ? collectExported(sessions) : new Set();
}

const collectLeased = memoize((state: AgentState) => new Set(listLeasedVips(state)));
const collectLeasedAndExported = memoize(
  (state: AgentState) => new Set(listLeasedVips(state).filter((vip) => listExportedVips(state.bgp?.sessions).has(vip))),
);

/** Returns the VIPs that a router learns from the director. Of an external daemon, only the leases are known. */
export function collectAnnouncedVips(state: AgentState, isManaged: boolean): ReadonlySet<string> {
  return isManaged ? collectLeasedAndExported(state) : collectLeased(state);
}

/** Whether a router learns all VIPs of the announcement from the director, as far as the agent can tell. */
export function isRouted(state: AgentState, { vips }: AnnouncementState): boolean {
  const announced = collectAnnouncedVips(state, state.bgp?.daemon !== 'external');
  return vips.every((vip) => announced.has(vip));
}

export function formatTooFewDirectors(announcement: string, left: number, needed: number): string {
  return `announcement ${announcement} would be left with ${formatQuantity(left, 'working director')}, but needs ${needed} (min_directors)`;
}

/** Builds the table of announcements for `lvsctl status`, starting with the header row. */
export function buildAnnouncementRows(views: readonly DirectorView[]): string[][] {
  const names = new Set(listReadStates(views).flatMap(({ bgp }) => bgp?.announcements.map(({ name }) => name) ?? []));
  const rows = [...names].flatMap((name) =>
    views.flatMap((view) => {
      if (isUnread(view)) return [[name, view.director, 'unknown', '', '', '', '']];
      const { director, state } = view;
      const own = findAnnouncement(state, name);
      if (own === undefined) return [];
      const [exported, share] = [formatExported(state, own), formatShare(state, name, views)];
      return [[name, director, own.state, exported, share, own.tableDigest, formatVips(own.vips)]];
    }),
  );
  return [['Announcement', 'Director', 'State', 'Exported', 'Share', 'Table', 'VIPs'], ...rows];
}

/** Formats how many VIPs of the announcement BIRD exports, such as `2/2`. */
export function formatExported({ bgp }: AgentState, { vips }: AnnouncementState): string {
  const exported = listExportedVips(bgp?.sessions);
  return bgp?.sessions ? `${vips.filter((vip) => exported.has(vip)).length}/${vips.length}` : 'unknown';
}

const MAX_SHOWN_VIPS = 3;

export function formatVips(vips: readonly string[]): string {
  return listFirst(vips, MAX_SHOWN_VIPS, ' ');
}

/** Builds the table of BGP sessions for `lvsctl status`, starting with the header row. */
export function buildSessionRows(views: readonly DirectorView[]): string[][] {
  const rows = views
    .filter(isRead)
    .flatMap(({ director, state }) =>
      (state.bgp?.sessions ?? []).map(({ peer, address, isEstablished, bfd }) => [
        peer,
        director,
        address,
        isEstablished ? 'established' : 'down',
        bfd,
      ]),
    );
  return [['BGP router', 'Director', 'Address', 'Session', 'BFD'], ...rows];
}

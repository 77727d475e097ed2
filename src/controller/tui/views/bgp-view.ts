/** View 9 of `lvsctl top`: every announcement on every director, with its sessions, routes and share of the traffic. */

import { getAnnouncedTraffic } from '../../../model/status/announced-traffic.ts';
import { formatExported, formatVips } from '../../../model/status/announcements.ts';
import type { SessionState } from '../../../model/status/bgp-state.ts';
import { formatAge } from '../../../model/status/format-age.ts';
import { explainServing, splitReason } from '../../../model/status/serving-reasons.ts';
import {
  type AnnouncementRow,
  buildAnnouncementRows,
  formatLabel,
  hasAnnouncements,
  type Label,
  labelAnnouncement,
  labelBfd,
  labelBgp,
  listSessions,
} from '../data/announcement-rows.ts';
import { type Column, createListing, type TableDefinition } from '../layout/filtered-sorted-table.ts';
import { formatDateTime, formatRate } from '../layout/value-format.ts';
import { getEmptyMessage, NO_TARGET, type TopView, type ViewContext } from './view-interface.ts';

export const bgpView: TopView = {
  name: 'bgp',
  description: 'announced VIPs: BGP, BFD, exported routes and share of each director',
  isListed: hasAnnouncements,
  list: (context, settings) => createListing(buildTable(context), settings),
  describe: (context, key) => {
    const row = findRow(context, key);
    return row === undefined ? null : { ...NO_TARGET, director: row.director.name, facts: describeRow(row) };
  },
  annex: (context, key) => {
    const row = findRow(context, key);
    if (row === undefined) return [];
    const [why, sessions] = [explainRow(row), (listSessions(row) ?? []).map(describeSession)];
    return why
      ? [`Routes and sessions of ${row.director.name}`, ...splitReason(why), ...sessions]
      : [`Sessions of ${row.director.name}`, ...sessions];
  },
  operationHints: [],
  drillDownView: null,
};

function getKey({ name, director }: AnnouncementRow): string {
  return `${name} ${director.name}`;
}

function findRow(context: ViewContext, key: string): AnnouncementRow | undefined {
  return buildAnnouncementRows(context).find((row) => getKey(row) === key);
}

function buildTable(context: ViewContext): TableDefinition<AnnouncementRow> {
  const labelled = (title: string, label: (row: AnnouncementRow) => Label): Column<AnnouncementRow> => ({
    title,
    text: (row) => formatLabel(label(row), context.symbols),
    tone: (row) => label(row).tone,
  });
  const getPackets = ({ director: { state }, name, isStale }: AnnouncementRow): number | null =>
    state === null || isStale ? null : getAnnouncedTraffic(state, name).packets;
  const byPackets = { align: 'right', value: (row: AnnouncementRow) => getPackets(row) ?? 0 } as const;
  const getAge = ({ director, own }: AnnouncementRow): number => (director.state?.at ?? 0) - (own?.since ?? 0);
  return {
    columns: [
      { title: 'Name', text: ({ name }) => name },
      { title: 'Director', text: ({ director }) => director.name },
      labelled('State', labelAnnouncement),
      {
        title: 'For',
        dropOrder: 3,
        align: 'right',
        text: (row) => (row.isStale ? '' : formatAge(getAge(row))),
        value: getAge,
      },
      labelled('BGP', (row) => labelBgp(listSessions(row))),
      labelled('BFD', (row) => labelBfd(listSessions(row))),
      { title: 'Exported', dropOrder: 1, align: 'right', text: formatRoutes },
      { title: 'Share', ...byPackets, text: ({ share }) => share },
      { title: 'InPPS', dropOrder: 4, ...byPackets, text: (row) => formatRate(getPackets(row)) },
      { title: 'VIPs', dropOrder: 5, text: ({ own }) => formatVips(own?.vips ?? []) },
      { title: 'Cause', dropOrder: 2, isWide: true, text: findCause },
    ],
    rows: buildAnnouncementRows(context),
    getKey,
    caption: 'Announcements',
    empty: getEmptyMessage(context.cluster, 'no VIP is announced by BGP'),
  };
}

function formatRoutes({ director: { state }, own, isStale }: AnnouncementRow): string {
  return state === null || own === undefined || isStale ? '' : formatExported(state, own);
}

function findCause(row: AnnouncementRow): string {
  const { director, own, isStale } = row;
  if (isStale) return director.silence ?? 'no response';
  const bgp = director.state?.bgp;
  const down = listSessions(row)?.find(({ isEstablished }) => !isEstablished);
  const external = bgp?.daemon === 'external' ? 'external routing daemon' : '';
  return own?.reason ?? bgp?.problem ?? (down ? `${down.peer}: ${down.detail}` : external);
}

function describeSession({ peer, address, detail, bfd, exported }: SessionState): string {
  return `${peer} (${address}): ${detail}; BFD ${bfd}; exports ${formatVips(exported) || 'nothing'}`;
}

function explainRow({ name, director: { state } }: AnnouncementRow): string {
  return (state && explainServing(state, name)) ?? '';
}

function describeRow(row: AnnouncementRow): [string, string][] {
  const { name, director, own, share, isStale } = row;
  const since = own === undefined || isStale ? '' : ` since ${formatDateTime(own.since)} UTC`;
  const facts: [string, string][] = [
    ['Announcement', name],
    ['Director', director.name],
    ['State', `${labelAnnouncement(row).word}${since}`],
    ['Cause', findCause(row)],
    ['Why', explainRow(row)],
    ['VIPs', own?.vips.join(' ') ?? ''],
    ['Share of the packets', share],
    ...(listSessions(row) ?? []).map((session): [string, string] => ['Session', describeSession(session)]),
  ];
  return facts.filter(([, value]) => value !== '');
}

/** Builds what `lvsctl top` shows of each announcement on each director. Does no I/O. */
import { formatShare } from '../../../model/status/announced-traffic.ts';
import { findAnnouncement, isRouted } from '../../../model/status/announcements.ts';
import type { AnnouncementState, SessionState } from '../../../model/status/bgp-state.ts';
import type { Symbols, Tone } from '../layout/theme.ts';
import { getStaleAge, type LiveCluster, type LiveDirector, toDirectorViews } from './live-cluster-state.ts';

interface Source {
  readonly cluster: LiveCluster;
  readonly nowMs: number;
  readonly everyMs: number;
}

export interface AnnouncementRow {
  readonly name: string;
  readonly director: LiveDirector;
  /** undefined if the director has never responded. */
  readonly own: AnnouncementState | undefined;
  readonly isStale: boolean;
  /** Whether a router learns the VIPs from the director now. */
  readonly isRouted: boolean;
  readonly share: string;
}

export interface Label {
  readonly mark: keyof Pick<Symbols, 'master' | 'backup' | 'fault' | 'alarm' | 'unknown'>;
  readonly word: string;
  readonly tone: Tone;
}

const UNKNOWN: Label = { mark: 'unknown', word: 'unknown', tone: 'attention' };

export function hasAnnouncements({ directors }: LiveCluster): boolean {
  return directors.some(({ state }) => state?.bgp !== undefined);
}

export function buildAnnouncementRows({ cluster, nowMs, everyMs }: Source): AnnouncementRow[] {
  const { directors } = cluster;
  const views = toDirectorViews(cluster, nowMs, everyMs);
  const names = new Set(directors.flatMap(({ state }) => state?.bgp?.announcements.map(({ name }) => name) ?? []));
  return [...names].flatMap((name) =>
    directors.flatMap((director): AnnouncementRow[] => {
      const [{ state }, isStale] = [director, getStaleAge(director, nowMs, everyMs) !== null];
      const own = findAnnouncement(state, name);
      if (state === null || isStale)
        return state === null || own ? [{ name, director, own, isStale, isRouted: false, share: '' }] : [];
      if (own === undefined) return [];
      return [{ name, director, own, isStale, isRouted: isRouted(state, own), share: formatShare(state, name, views) }];
    }),
  );
}

export function labelAnnouncement({ own, isStale, isRouted }: AnnouncementRow): Label {
  if (own === undefined || isStale) return UNKNOWN;
  if (own.state === 'withdrawn' || own.state === 'waiting')
    return { mark: 'backup', word: own.state, tone: 'attention' };
  if (!isRouted) return { mark: 'fault', word: own.state === 'announced' ? 'no route' : own.state, tone: 'bad' };
  return own.isStandby
    ? { mark: 'backup', word: 'reserve', tone: 'plain' }
    : { mark: 'master', word: 'announced', tone: 'good' };
}

/** Returns the sessions that can carry the VIPs, or null if they are not known. */
export function listSessions({ director, own, isStale }: AnnouncementRow): SessionState[] | null {
  const families = new Set(own?.vips.map((vip) => vip.includes(':')));
  const sessions = isStale ? undefined : director.state?.bgp?.sessions;
  return sessions?.filter(({ address }) => families.has(address.includes(':'))) ?? null;
}

export function labelBgp(sessions: readonly SessionState[] | null): Label {
  return sessions === null ? UNKNOWN : labelCount(sessions.map(({ isEstablished }) => isEstablished));
}

export function labelBfd(sessions: readonly SessionState[] | null): Label {
  if (sessions === null) return UNKNOWN;
  const label = labelCount(sessions.flatMap(({ bfd }) => (bfd === 'off' ? [] : [bfd === 'up'])));
  // Without BFD, clients are still served.
  return label.tone === 'bad' ? { ...label, mark: 'alarm', tone: 'attention' } : label;
}

function labelCount(states: readonly boolean[]): Label {
  const up = states.filter(Boolean).length;
  if (states.length === 0) return { mark: 'backup', word: 'off', tone: 'dim' };
  if (up === states.length) return { mark: 'master', word: 'up', tone: 'plain' };
  return { mark: 'fault', word: up === 0 ? 'down' : `${up}/${states.length} up`, tone: 'bad' };
}

export function formatLabel({ mark, word }: Label, symbols: Symbols): string {
  return `${symbols[mark]} ${word}`;
}

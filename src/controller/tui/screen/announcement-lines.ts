/** Builds the lines that show which directors announce, with their shares, and their BGP sessions. Does no I/O. */
import {
  type AnnouncementRow,
  buildAnnouncementRows,
  formatLabel,
  type Label,
  labelAnnouncement,
  labelBfd,
  labelBgp,
} from '../data/announcement-rows.ts';
import { getStaleAge } from '../data/live-cluster-state.ts';
import { measureSegments, type Segment } from '../layout/panel.ts';
import type { ViewContext } from '../views/view-interface.ts';

export interface AnnouncementLine {
  readonly segments: Segment[];
  /** Whether a router learns the VIPs from any director. */
  readonly isServed: boolean;
}

/** Builds one line per announcement, such as `10.77.9.100  lb1 ● 51%  lb2 ● 49%  lb3 ○ withdrawn`. */
export function buildAnnouncementLines(context: ViewContext, width: number): AnnouncementLine[] {
  return [...Map.groupBy(buildAnnouncementRows(context), ({ name }) => name)].map(([name, rows]) => {
    const vips = rows.find(({ own }) => own !== undefined)?.own?.vips ?? [];
    const isServed = rows.some(({ isRouted }) => isRouted);
    const title: Segment = { text: vips.length === 1 ? (vips[0] ?? name) : name, tone: isServed ? 'strong' : 'bad' };
    return { segments: fitLine(title, rows.map(toEntry), width, context), isServed };
  });
}

function toEntry(row: AnnouncementRow): Entry {
  const label = labelAnnouncement(row);
  const hasShare = label.mark === 'master' || (label.word === 'reserve' && /^[1-9]/.test(row.share));
  return { director: row.director.name, label: hasShare ? { ...label, word: row.share } : label };
}

/** Builds the line `BGP+BFD  lb1 ● up  lb2 ▲ no BFD`. The sessions of an external daemon are not known. */
export function buildSessionLine(context: ViewContext, width: number): Segment[][] {
  const { cluster, nowMs, everyMs } = context;
  const all = cluster.directors.flatMap(({ state }) => state?.bgp ?? []);
  if (all.every(({ daemon }) => daemon === 'external')) return [];
  const entries = cluster.directors.flatMap((director): Entry[] => {
    if (director.state !== null && !director.state.bgp?.announcements.length) return [];
    const sessions = (getStaleAge(director, nowMs, everyMs) === null && director.state?.bgp?.sessions) || null;
    const [bgp, bfd] = [labelBgp(sessions), labelBfd(sessions)];
    const label = bgp.mark === 'master' && bfd.mark === 'alarm' ? { ...bfd, word: 'no BFD' } : bgp;
    return [{ director: director.name, label }];
  });
  const hasBfd = all.some(({ sessions }) => sessions?.some(({ bfd }) => bfd !== 'off'));
  return [fitLine({ text: hasBfd ? 'BGP+BFD' : 'BGP', tone: 'plain' }, entries, width, context)];
}

interface Entry {
  readonly director: string;
  readonly label: Label;
}

/** Shortens a line in steps, so that a director with a problem is the last thing to go. */
function fitLine(title: Segment, entries: readonly Entry[], width: number, { symbols }: ViewContext): Segment[] {
  const render = ({ director, label }: Entry, text = formatLabel(label, symbols)): Segment => ({
    text: `${director} ${text}`,
    tone: label.tone,
  });
  const isWell = ({ label }: Entry): boolean => label.mark === 'master';
  const count: Segment = {
    text: `${entries.filter(isWell).length}/${entries.length} ${symbols.master}`,
    tone: 'plain',
  };
  const shortest = [title, count, ...entries.filter((entry) => !isWell(entry)).map((entry) => render(entry))];
  const forms = [
    entries.map((entry) => render(entry)),
    entries.map((entry) => render(entry, isWell(entry) ? entry.label.word : undefined)),
    entries.map((entry) => render(entry, isWell(entry) ? entry.label.word : symbols[entry.label.mark])),
  ].map((form) => [title, ...form]);
  return forms.find((form) => measureSegments(form) <= width) ?? shortest;
}

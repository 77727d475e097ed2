/**
 * What the hosts of a run are doing, as `lvsctl top` shows runs, at the end of what a terminal shows: a line a host, painted again in
 * place. Failures in full, and what is said of the run as a whole, go above them; at the end the lines stay as they are.
 */

import { escapeControlChars } from '../output/escape-control.ts';
import { LiveLines } from '../output/live-lines.ts';
import type { Output } from '../output/output.ts';
import type { FinishStatus, Progress } from '../output/progress.ts';
import { getHostStateCell, type HostActivity } from './data/run-progress.ts';
import { renderGrid } from './layout/grid.ts';
import { createListing, DEFAULT_LIST_SETTINGS, type TableDefinition } from './layout/listing.ts';
import { createTheme, type Theme } from './layout/theme.ts';
import { formatAge } from './layout/value-format.ts';

/** Times grow also when nothing is heard. */
const TICK_MS = 1_000;

/** `at` is when it was heard last. */
export interface HostProgressRow extends HostActivity {
  readonly beganAt: number;
  /** What it has come to an end with so far. */
  readonly ended: { readonly finish: string; readonly all: readonly string[] } | null;
}

export interface HostsProgressOptions {
  readonly now?: () => number;
  /** Whether the lines stay at the end: not where something else says how each host has fared. @default true */
  readonly stays?: boolean;
}

export interface HostsProgress extends Progress {
  /** After a pause: the lines of those that are still at work come back, and the others are forgotten. */
  resume(isBusy: (host: string) => boolean): void;
}

export function createHostsProgress({ messages, screen }: Output, options: HostsProgressOptions = {}): HostsProgress {
  const { now = Date.now, stays = true } = options;
  const theme = createTheme(screen);
  const lines = new LiveLines(messages);
  const hosts = new Map<string, HostProgressRow>();
  const render = (): string[] =>
    renderHostLines([...hosts.values()], { room: lines.room, width: lines.width, nowMs: now(), theme });
  const record = (host: string, what: string, finish: FinishStatus | null): void => {
    hosts.set(host, updateRow(hosts.get(host), { host, what, finish, at: now() }));
  };
  const ticking = setInterval(() => {
    if (lines.areShown) lines.paint(render());
  }, TICK_MS).unref();
  return {
    doing(host, what) {
      record(host, escapeControlChars(what), null);
      lines.paint(render());
    },
    done(host, what, finish) {
      record(host, escapeControlChars(what), finish);
      const isLong = finish === 'bad' || finish === 'attention';
      const full = theme.paint(finish === 'bad' ? 'bad' : 'attention', `${host}: ${escapeControlChars(what)}`);
      lines.paint(render(), isLong ? `${full}\n` : '');
    },
    line: (text) => lines.paint(render(), `${escapeControlChars(text)}\n`),
    pause: () => lines.wipe(),
    resume(isBusy) {
      for (const host of hosts.keys()) if (!isBusy(host)) hosts.delete(host);
      lines.paint(render());
    },
    end() {
      clearInterval(ticking);
      const left = stays ? [...hosts.values()].flatMap(toFinalRows) : [];
      lines.leave(renderHostLines(left, { room: left.length, width: lines.width, nowMs: now(), theme }));
      hosts.clear();
    },
  };
}

function updateRow(before: HostProgressRow | undefined, { host, what, finish, at }: HostActivity): HostProgressRow {
  const { beganAt = at, ended = null } = before ?? {};
  if (finish === null) return { host, what, finish, at, beganAt, ended };
  const all = finish === 'bad' ? [what] : [...(ended?.all ?? []).filter((candidate) => candidate !== what), what];
  const overall = finish === 'good' ? (ended?.finish ?? finish) : finish;
  return { host, what: all.join('; '), finish: overall, at, beganAt, ended: { finish: overall, all } };
}

/** What stays of a host: nothing where it has only waited. */
function toFinalRows(hostAtWork: HostProgressRow): HostProgressRow[] {
  return hostAtWork.ended === null
    ? []
    : [{ ...hostAtWork, finish: hostAtWork.ended.finish, what: hostAtWork.ended.all.join('; ') }];
}

export interface Frame {
  readonly width: number;
  /** Lines that there can be; who is at work, and who has failed, goes first. */
  readonly room: number;
  readonly nowMs: number;
  readonly theme: Theme;
}

/** No line is longer than the width. */
export function renderHostLines(hosts: readonly HostProgressRow[], { width, room, nowMs, theme }: Frame): string[] {
  if (hosts.length === 0) return [];
  const fitsAll = hosts.length <= room;
  const urgency = ({ finish }: HostProgressRow): number => (finish === null ? 0 : finish === 'bad' ? 1 : 2);
  const rows = fitsAll ? hosts : hosts.toSorted((a, b) => urgency(a) - urgency(b)).slice(0, Math.max(0, room - 1));
  const listing = createListing(buildTable(rows, nowMs, theme), DEFAULT_LIST_SETTINGS);
  const look = { look: DEFAULT_LIST_SETTINGS, selected: -1, marks: new Set<string>(), theme };
  const { rows: lines } = renderGrid(listing, { width, from: 0, to: rows.length, ...look });
  const rest = hosts.length - rows.length;
  return fitsAll ? [...lines] : [...lines, theme.paint('dim', `  ${theme.sign.more} and ${rest} more`)];
}

function buildTable(
  rows: readonly HostProgressRow[],
  nowMs: number,
  { sign }: Theme,
): TableDefinition<HostProgressRow> {
  return {
    columns: [
      { title: '', text: ({ host }) => host },
      {
        title: '',
        text: ({ finish }) => getHostStateCell(finish, true, sign).text,
        tone: ({ finish }) => getHostStateCell(finish, true, sign).tone,
      },
      {
        title: '',
        align: 'right',
        spare: 1,
        text: ({ finish, at, beganAt }) => formatAge((finish === null ? nowMs : at) - beganAt),
      },
      { title: '', isWide: true, text: ({ what }) => what },
    ],
    rows,
    keyOf: ({ host }) => host,
    empty: '',
  };
}

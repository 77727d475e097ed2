/**
 * Shows the progress of a command such as `lvsctl apply` as a table with one line per host, redrawn in place. The
 * layout matches the runs view of `lvsctl top`. Full error messages, and messages that concern no single host, are printed
 * above the table. The table stays on the screen when the command ends.
 */

import { formatAge } from '../../model/status/format-age.ts';
import { escapeControlChars } from '../output/escape-control-characters.ts';
import type { Output } from '../output/output.ts';
import type { FinishStatus, Progress } from '../output/progress.ts';
import { LiveLines } from '../output/redrawable-terminal-lines.ts';
import { getHostStateCell, type HostActivity } from './data/command-progress-per-host.ts';
import { createListing, DEFAULT_LIST_SETTINGS, type TableDefinition } from './layout/filtered-sorted-table.ts';
import { renderGrid } from './layout/table-renderer.ts';
import { createTheme, type Theme } from './layout/theme.ts';

/** The interval at which the table is redrawn, so that the elapsed times advance even without new events. */
const TICK_MS = 1_000;

/** One host's row in the progress table. The inherited field `at` is the time of the host's latest event. */
export interface HostProgressRow extends HostActivity {
  readonly beganAt: number;
  /**
   * The results of the tasks that have finished on this host: their combined status (`finish`) and their messages
   * (`all`). Null if no task has finished yet.
   */
  readonly ended: { readonly finish: string; readonly all: readonly string[] } | null;
}

export interface HostsProgressOptions {
  readonly now?: () => number;
  /**
   * Whether the table stays on the screen at the end. Use false if other output reports each host's result.
   * @default true
   */
  readonly keepsLines?: boolean;
}

export interface HostsProgress extends Progress {
  /**
   * Shows the progress table again after `pause` has hidden it. Only hosts for which `isBusy` returns true keep their
   * line.
   */
  resume(isBusy: (host: string) => boolean): void;
}

export function createHostsProgress({ messages, screen }: Output, options: HostsProgressOptions = {}): HostsProgress {
  const { now = Date.now, keepsLines = true } = options;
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
      const left = keepsLines ? [...hosts.values()].flatMap(toFinalRows) : [];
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

/**
 * Returns the host's row for the summary that stays on the screen when the command ends. The result has one row, or is
 * empty if no task has finished on the host.
 */
function toFinalRows(row: HostProgressRow): HostProgressRow[] {
  return row.ended === null ? [] : [{ ...row, finish: row.ended.finish, what: row.ended.all.join('; ') }];
}

export interface Frame {
  readonly width: number;
  /** The maximum number of lines. If not all hosts fit, busy and failed hosts are shown in preference to the others. */
  readonly room: number;
  readonly nowMs: number;
  readonly theme: Theme;
}

export function renderHostLines(hosts: readonly HostProgressRow[], { width, room, nowMs, theme }: Frame): string[] {
  if (hosts.length === 0) return [];
  const fitsAll = hosts.length <= room;
  const urgency = ({ finish }: HostProgressRow): number => (finish === null ? 0 : finish === 'bad' ? 1 : 2);
  const rows = fitsAll ? hosts : hosts.toSorted((a, b) => urgency(a) - urgency(b)).slice(0, Math.max(0, room - 1));
  const listing = createListing(buildTable(rows, nowMs, theme), DEFAULT_LIST_SETTINGS);
  const settings = { settings: DEFAULT_LIST_SETTINGS, selected: -1, marks: new Set<string>(), theme };
  const { rows: lines } = renderGrid(listing, { width, from: 0, to: rows.length, ...settings });
  const rest = hosts.length - rows.length;
  return fitsAll ? [...lines] : [...lines, theme.paint('dim', `  ${theme.symbols.more} and ${rest} more`)];
}

function buildTable(
  rows: readonly HostProgressRow[],
  nowMs: number,
  { symbols }: Theme,
): TableDefinition<HostProgressRow> {
  return {
    columns: [
      { title: '', text: ({ host }) => host },
      {
        title: '',
        text: ({ finish }) => getHostStateCell(finish, true, symbols).text,
        tone: ({ finish }) => getHostStateCell(finish, true, symbols).tone,
      },
      {
        title: '',
        align: 'right',
        dropOrder: 1,
        text: ({ finish, at, beganAt }) => formatAge((finish === null ? nowMs : at) - beganAt),
      },
      { title: '', isWide: true, text: ({ what }) => what },
    ],
    rows,
    getKey: ({ host }) => host,
    empty: '',
  };
}

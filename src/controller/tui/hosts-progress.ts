/**
 * What the hosts of a run are doing, as `lvsctl top` shows runs, at the end of what a terminal shows: a line a host, painted again in
 * place. Failures in full, and what is said of the run as a whole, go above them; at the end the lines stay as they are.
 */

import { printable } from '../output/escape-control.ts';
import { LiveLines } from '../output/live-lines.ts';
import type { Output } from '../output/output.ts';
import type { Finish, Progress } from '../output/progress.ts';
import { type HostDoing, hostStateCell } from './data/run-progress.ts';
import { gridOf } from './layout/grid.ts';
import { listingOf, PLAIN_LOOK, type Sheet } from './layout/listing.ts';
import { type Theme, themeFor } from './layout/theme.ts';
import { ageText } from './layout/value-format.ts';

/** Times grow also when nothing is heard. */
const TICK_MS = 1_000;

/** `at` is when it was heard last. */
export interface HostAtWork extends HostDoing {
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
  resume(isAtWork: (host: string) => boolean): void;
}

export function hostsProgress({ messages, screen }: Output, options: HostsProgressOptions = {}): HostsProgress {
  const { now = Date.now, stays = true } = options;
  const theme = themeFor(screen);
  const lines = new LiveLines(messages);
  const hosts = new Map<string, HostAtWork>();
  const painted = (): string[] =>
    hostLines([...hosts.values()], { room: lines.room, width: lines.width, nowMs: now(), theme });
  const hear = (host: string, what: string, finish: Finish | null): void => {
    hosts.set(host, after(hosts.get(host), { host, what, finish, at: now() }));
  };
  const ticking = setInterval(() => {
    if (lines.areShown) lines.paint(painted());
  }, TICK_MS).unref();
  return {
    doing(host, what) {
      hear(host, printable(what), null);
      lines.paint(painted());
    },
    done(host, what, finish) {
      hear(host, printable(what), finish);
      const isLong = finish === 'bad' || finish === 'attention';
      const full = theme.paint(finish === 'bad' ? 'bad' : 'attention', `${host}: ${printable(what)}`);
      lines.paint(painted(), isLong ? `${full}\n` : '');
    },
    line: (text) => lines.paint(painted(), `${printable(text)}\n`),
    pause: () => lines.wipe(),
    resume(isAtWork) {
      for (const host of hosts.keys()) if (!isAtWork(host)) hosts.delete(host);
      lines.paint(painted());
    },
    end() {
      clearInterval(ticking);
      const left = stays ? [...hosts.values()].flatMap(atRest) : [];
      lines.leave(hostLines(left, { room: left.length, width: lines.width, nowMs: now(), theme }));
      hosts.clear();
    },
  };
}

function after(before: HostAtWork | undefined, { host, what, finish, at }: HostDoing): HostAtWork {
  const { beganAt = at, ended = null } = before ?? {};
  if (finish === null) return { host, what, finish, at, beganAt, ended };
  const all = finish === 'bad' ? [what] : [...(ended?.all ?? []).filter((one) => one !== what), what];
  const whole = finish === 'good' ? (ended?.finish ?? finish) : finish;
  return { host, what: all.join('; '), finish: whole, at, beganAt, ended: { finish: whole, all } };
}

/** What stays of a host: nothing where it has only waited. */
function atRest(one: HostAtWork): HostAtWork[] {
  return one.ended === null ? [] : [{ ...one, finish: one.ended.finish, what: one.ended.all.join('; ') }];
}

export interface Frame {
  readonly width: number;
  /** Lines that there can be; who is at work, and who has failed, goes first. */
  readonly room: number;
  readonly nowMs: number;
  readonly theme: Theme;
}

/** No line is longer than the width. */
export function hostLines(hosts: readonly HostAtWork[], { width, room, nowMs, theme }: Frame): string[] {
  if (hosts.length === 0) return [];
  const isWhole = hosts.length <= room;
  const urgency = ({ finish }: HostAtWork): number => (finish === null ? 0 : finish === 'bad' ? 1 : 2);
  const rows = isWhole ? hosts : hosts.toSorted((a, b) => urgency(a) - urgency(b)).slice(0, Math.max(0, room - 1));
  const listing = listingOf(sheetOf(rows, nowMs, theme), PLAIN_LOOK);
  const look = { look: PLAIN_LOOK, selected: -1, marks: new Set<string>(), theme };
  const { rows: lines } = gridOf(listing, { width, from: 0, to: rows.length, ...look });
  const rest = hosts.length - rows.length;
  return isWhole ? [...lines] : [...lines, theme.paint('dim', `  ${theme.sign.more} and ${rest} more`)];
}

function sheetOf(rows: readonly HostAtWork[], nowMs: number, { sign }: Theme): Sheet<HostAtWork> {
  return {
    columns: [
      { title: '', text: ({ host }) => host },
      {
        title: '',
        text: ({ finish }) => hostStateCell(finish, true, sign).text,
        tone: ({ finish }) => hostStateCell(finish, true, sign).tone,
      },
      {
        title: '',
        align: 'right',
        spare: 1,
        text: ({ finish, at, beganAt }) => ageText((finish === null ? nowMs : at) - beganAt),
      },
      { title: '', isWide: true, text: ({ what }) => what },
    ],
    rows,
    keyOf: ({ host }) => host,
    empty: '',
  };
}

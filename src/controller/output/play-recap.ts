/** Formats the PLAY RECAP with Ansible's columns, because scripts search for them. */
import type { Style } from './style.ts';

export interface HostRecap {
  readonly host: string;
  /** The number of successful operations, including those that changed something. */
  readonly ok: number;
  readonly changed: number;
  readonly unreachable: number;
  readonly failed: number;
  readonly skipped: number;
  readonly rescued: number;
  readonly ignored: number;
}

const COLUMNS = ['ok', 'changed', 'unreachable', 'failed', 'skipped', 'rescued', 'ignored'] as const;

const WIDTH = 80;

export function formatRecap(recaps: readonly HostRecap[], style: Style): string {
  const nameWidth = Math.max(0, ...recaps.map(({ host }) => host.length));
  const lines = recaps.map((recap) => {
    const counts = COLUMNS.map((column) => formatCount(column, recap[column], style)).join(' ');
    return `${getHostStyle(recap, style)(recap.host.padEnd(nameWidth))} : ${counts.trimEnd()}`;
  });
  return ['PLAY RECAP '.padEnd(WIDTH, '*'), ...lines].join('\n');
}

function getHostStyle(recap: HostRecap, style: Style): (text: string) => string {
  if (recap.failed > 0 || recap.unreachable > 0) return style.bad;
  return recap.changed > 0 ? style.changed : style.good;
}

function formatCount(column: (typeof COLUMNS)[number], count: number, style: Style): string {
  const text = `${column}=${String(count).padEnd(4)}`;
  if (count === 0) return text;
  if (column === 'failed' || column === 'unreachable') return style.bad(text);
  return column === 'changed' ? style.changed(text) : text;
}

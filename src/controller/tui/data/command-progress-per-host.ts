/** Derives each host's progress from the events that a command such as `lvsctl apply` has logged. Does no I/O. */
import type { RunEvent, SharedRun } from '../../../model/status/run-summary.ts';
import type { RunRecord } from '../../output/command-progress-log.ts';
import type { Cell } from '../layout/filtered-sorted-table.ts';
import type { Symbols } from '../layout/theme.ts';

export interface KnownRun extends Omit<RunRecord, 'isRunning'> {
  /** user@machine */
  readonly who: string;
  /** A `silent` run has died, or no longer reaches the directors. */
  readonly state: 'running' | 'ended' | 'failed' | 'silent';
}

/**
 * Joins the runs of this machine with those that the directors know, newest first.
 * @param shared - the copies on all directors, of which some can be outdated
 */
export function mergeRuns(own: readonly RunRecord[], operator: string, shared: readonly SharedRun[]): KnownRun[] {
  const runs = new Map(shared.toSorted((a, b) => a.seq - b.seq).map((run) => [run.id, toKnownRun(run)]));
  for (const { isRunning, ...run } of own) {
    const hasFailed = run.events.some(({ host, finish }) => host === null && finish === 'bad');
    const copy = runs.get(run.id)?.state;
    // A killed command logs no end, but its copy on the directors has none either.
    const stopped = copy === 'silent' || copy === 'running' ? copy : 'ended';
    runs.set(run.id, { ...run, who: operator, state: hasFailed ? 'failed' : isRunning ? 'running' : stopped });
  }
  return [...runs.values()].toSorted((a, b) => getStartTime(b) - getStartTime(a));
}

function toKnownRun({ id, command, who, events, end, isSilent }: SharedRun): KnownRun {
  const run = { id, command, who, events };
  if (end === null) return { ...run, state: isSilent ? 'silent' : 'running' };
  // Some commands do not report the end of each host.
  if (end.failure === null)
    return { ...run, state: 'ended', events: events.map((event) => ({ ...event, finish: event.finish ?? 'ended' })) };
  const at = Math.max(0, ...events.map((event) => event.at));
  return { ...run, state: 'failed', events: [...events, { at, host: null, what: end.failure, finish: 'bad' }] };
}

export function getStartTime({ id }: KnownRun): number {
  return Number.parseInt(id, 10);
}

export interface HostActivity {
  readonly host: string;
  readonly what: string;
  /** The host's final status, or null while the host is busy. */
  readonly finish: string | null;
  readonly at: number;
}

/** Returns the latest event of each host. */
export function getLatestHostActivity(events: readonly RunEvent[]): HostActivity[] {
  const hosts = new Map<string, HostActivity>();
  for (const { host, what, finish, at } of events) if (host !== null) hosts.set(host, { host, what, finish, at });
  return [...hosts.values()];
}

/**
 * Returns the table cell that shows a host's status during a command such as `lvsctl apply`.
 * @param isRunning - whether the command is still running. If it has exited, a host that did not finish is shown as
 * aborted.
 */
export function getHostStateCell(finish: string | null, isRunning: boolean, symbols: Symbols): Omit<Cell, 'span'> {
  if (finish === 'bad') return { text: `${symbols.fault} failed`, tone: 'bad' };
  if (finish === 'ended') return { text: `${symbols.backup} ended`, tone: 'plain' };
  if (finish !== null) return { text: `${symbols.master} ${finish === 'changed' ? 'changed' : 'ok'}`, tone: 'plain' };
  return { text: isRunning ? `${symbols.selected} busy` : `${symbols.unknown} aborted`, tone: 'plain' };
}

/** Derives each host's progress from the events that a command such as `lvsctl apply` has logged. Does no I/O. */
import type { RunEvent, RunRecord } from '../../output/command-progress-log.ts';
import type { Cell } from '../layout/filtered-sorted-table.ts';
import type { Symbols } from '../layout/theme.ts';

export type KnownRun = RunRecord;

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
  if (finish !== null) return { text: `${symbols.master} ${finish === 'changed' ? 'changed' : 'ok'}`, tone: 'plain' };
  return { text: isRunning ? `${symbols.selected} busy` : `${symbols.unknown} aborted`, tone: 'plain' };
}

/** What runs of this machine are doing, host by host. Pure. */
import type { RunEvent, RunRecord } from '../../output/run-log.ts';
import type { Cell } from '../layout/listing.ts';
import type { Signs } from '../layout/theme.ts';

export type KnownRun = RunRecord;

export interface HostDoing {
  readonly host: string;
  readonly what: string;
  /** null: it is still at it. */
  readonly finish: string | null;
  readonly at: number;
}

/** The last word of each host. */
export function hostsOf(events: readonly RunEvent[]): HostDoing[] {
  const hosts = new Map<string, HostDoing>();
  for (const { host, what, finish, at } of events) if (host !== null) hosts.set(host, { host, what, finish, at });
  return [...hosts.values()];
}

/** @param isRunning - of the run: who was at work when it ended was broken off */
export function hostStateCell(finish: string | null, isRunning: boolean, sign: Signs): Omit<Cell, 'span'> {
  if (finish === 'bad') return { text: `${sign.fault} failed`, tone: 'bad' };
  if (finish !== null) return { text: `${sign.master} ${finish === 'changed' ? 'changed' : 'ok'}`, tone: 'plain' };
  return { text: isRunning ? `${sign.selected} busy` : `${sign.unknown} broken off`, tone: 'plain' };
}

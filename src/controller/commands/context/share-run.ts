/** Shows the progress of a command to `lvsctl top` on other machines. */

import type { RunSummary } from '../../../model/status/run-summary.ts';
import { getOwnRun } from '../../output/command-progress-log.ts';
import type { DirectorPool } from '../../reach/director-pool.ts';
import { HEARTBEAT_MS, RunPublisher } from '../../reach/shared-runs.ts';
import type { Connection } from '../../transport/ssh/connection.ts';
import { getOperatorId } from './operator-identity-and-prompt.ts';

/** A run that ends sooner costs no SSH channel. */
const INTERVAL_MS = 1_000;
const MAX_HOSTS = 200;
const MAX_TEXT_LENGTH = 400;

/**
 * @param listDirectors - returns the open connections, which can change during the run
 * @returns the function to call at the end, before the connections are closed
 */
export function shareRun(listDirectors: () => Iterable<Connection>): (failure?: string) => Promise<void> {
  const publisher = new RunPublisher();
  let [seq, sentAt, sentMs] = [0, 0, 0];
  const summarize = (end: RunSummary['end']): RunSummary | null => {
    const run = getOwnRun();
    if (run === null) return null;
    // Hosts that have succeeded are the first to be left out.
    const rank = ({ finish }: RunSummary['events'][number]): number => Number(finish !== null && finish !== 'bad');
    const kept = new Set(run.events.toSorted((a, b) => rank(a) - rank(b) || b.at - a.at).slice(0, MAX_HOSTS));
    const events = run.events
      .filter((event) => kept.has(event))
      .map((event) => ({ ...event, what: event.what.slice(0, MAX_TEXT_LENGTH) }));
    return { id: run.id, command: run.command, who: getOperatorId(), seq: ++seq, events, end };
  };
  const timer = setInterval(() => {
    const summary = summarize(null);
    const at = Math.max(0, ...(summary?.events.map((event) => event.at) ?? []));
    if (summary === null || (at === sentAt && performance.now() - sentMs < HEARTBEAT_MS)) return;
    [sentAt, sentMs] = [at, performance.now()];
    publisher.publish(listDirectors(), summary);
  }, INTERVAL_MS).unref();
  return async (failure) => {
    clearInterval(timer);
    const summary = summarize({ failure: (failure ?? getOwnRun()?.failure)?.slice(0, MAX_TEXT_LENGTH) ?? null });
    if (summary !== null) await publisher.end(summary);
  };
}

export async function withSharedRun<Result>(pool: DirectorPool, work: () => Promise<Result>): Promise<Result> {
  const end = shareRun(() => pool.connections.values());
  let failure: string | undefined;
  try {
    return await work();
  } catch (error) {
    failure = (error as Error).message;
    throw error;
  } finally {
    await end(failure);
  }
}

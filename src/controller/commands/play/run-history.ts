/**
 * Records playbook runs in the local run history, so that `--limit @failed` can select the hosts that failed in the
 * last run.
 */

import { resolve } from 'node:path';
import { findLastFailedHosts, openRunHistory } from '../../cluster/run-history.ts';
import type { Playbook } from '../../playbook/definition/playbook.ts';
import type { PlayEvent } from '../../playbook/run/play-events.ts';
import type { PlaybookOutcome } from '../../playbook/run/run-playbook.ts';
import { getOperatorId } from '../context/operator-identity-and-prompt.ts';

/** Playbook runs are recorded under this key instead of a cluster name. */
function getHistoryKey({ file }: Playbook): string {
  return `playbook ${resolve(file)}`;
}

/** Returns null if no earlier run of the playbook is recorded on this machine. */
export function findFailedPlayHosts(playbook: Playbook): Promise<string[] | null> {
  return findLastFailedHosts(getHistoryKey(playbook));
}

export interface PlayHistory {
  record(event: PlayEvent): void;
  /** @param end - undefined if the run ended with an exception */
  close(end?: PlaybookOutcome): void;
}

export function openPlayHistory(playbook: Playbook, hosts: readonly string[]): PlayHistory {
  const historyKey = getHistoryKey(playbook);
  const journal = openRunHistory({ cluster: historyKey, why: historyKey, who: getOperatorId(), hosts });
  return {
    record(event) {
      if (event.type === 'at') journal.write({ type: 'doing', host: event.host, what: event.task });
    },
    close(end) {
      for (const { host, failure } of end?.hosts ?? [])
        if (failure !== null) journal.write({ type: 'failed', host, message: failure, hints: [] });
      if (end !== undefined) journal.write({ type: 'end', ended: end.ended });
      journal.close();
    },
  };
}

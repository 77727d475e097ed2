/**
 * Records playbook runs in the local run history, so that `--limit @failed` can select the hosts that failed in the
 * last run.
 */

import { resolve } from 'node:path';
import type { Playbook } from '../../playbook/definition/playbook.ts';
import type { PlayEvent } from '../../playbook/run/play-events.ts';
import type { PlaybookOutcome } from '../../playbook/run/run-playbook.ts';
import { findLastFailedHosts, openRunHistory } from '../../steps/run/run-history.ts';
import { getOperatorId } from '../context/operator-identity-and-prompt.ts';

/** In the run history, other runs have the cluster's name as their key. */
function getHistoryKey({ file }: Playbook): string {
  return `playbook ${resolve(file)}`;
}

/** null if the run history on this machine has no run of the playbook. */
export function findFailedPlayHosts(playbook: Playbook): Promise<string[] | null> {
  return findLastFailedHosts(getHistoryKey(playbook));
}

export interface PlayHistory {
  record(event: PlayEvent): void;
  /**
   * Finishes the entry for this run in the run history.
   * @param end - the outcome of the playbook, or undefined if the run ended with an exception
   */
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

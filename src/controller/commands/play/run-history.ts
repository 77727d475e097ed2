/** Runs of playbooks in the journal of this machine: from it `--limit @failed` knows whom the last run of a playbook has failed on. */
import { resolve } from 'node:path';
import { failedLastTime, openJournal } from '../../cluster/run-history.ts';
import type { Playbook } from '../../playbook/definition/playbook.ts';
import type { PlayEvent } from '../../playbook/run/play-events.ts';
import type { PlayEnd } from '../../playbook/run/run-playbook.ts';
import { operator } from '../context/director-session.ts';

/** In the place of a cluster's name. */
function subjectOf({ file }: Playbook): string {
  return `playbook ${resolve(file)}`;
}

/** null: no earlier run of it is known here. */
export function failedInLastPlay(playbook: Playbook): Promise<string[] | null> {
  return failedLastTime(subjectOf(playbook));
}

export interface PlayJournal {
  tell(event: PlayEvent): void;
  /** @param end absent: it has ended by an error */
  close(end?: PlayEnd): void;
}

export function openPlayJournal(playbook: Playbook, hosts: readonly string[]): PlayJournal {
  const subject = subjectOf(playbook);
  const journal = openJournal({ cluster: subject, why: subject, who: operator(), hosts });
  return {
    tell(event) {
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

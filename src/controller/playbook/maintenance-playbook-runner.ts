/**
 * Runs the playbook of `lvsctl maintain`, which does the maintenance work on the drained hosts. After an interruption,
 * the playbook is run again from its first task, because playbooks are expected to be idempotent.
 */

import { createHash } from 'node:crypto';
import { basename } from 'node:path';
import type { Groups } from '../inventory/host-pattern.ts';
import { createCompletionRecords, type HostSessions, recordCompletion } from '../jobs/maintain/host-sessions.ts';
import type { MaintenanceWork, WorkContext, WorkResult } from '../jobs/maintain/maintenance-task.ts';
import { createHostFailure } from '../reach/host-failure.ts';
import type { Playbook, Variables } from './definition/playbook.ts';
import type { PlayHost } from './run/host-state.ts';
import type { PlayEvent } from './run/play-events.ts';
import type { PlayOptions } from './run/playbook-run-state.ts';
import { type HostOutcome, type PlaybookOutcome, runPlaybook } from './run/run-playbook.ts';

export interface PlaybookWorkOptions {
  readonly playbook: Playbook;
  readonly hosts: readonly PlayHost[];
  readonly groups?: Groups;
  readonly here?: PlayHost | null;
  readonly extraVars: Variables;
  readonly options: Pick<PlayOptions, 'connect' | 'localFile' | 'environment' | 'promptOperator' | 'verbosity'>;
}

export function createPlaybookWork(
  { playbook, extraVars, options, ...known }: PlaybookWorkOptions,
  sessions: HostSessions,
): MaintenanceWork {
  const what = `playbook ${basename(playbook.file)}`;
  const contentHash = createHash('sha256')
    .update(JSON.stringify([playbook.texts, extraVars]))
    .digest('hex');
  const workId = `${what} ${contentHash}`;
  return {
    what,
    async perform(names, context) {
      const limit = AbortSignal.timeout(context.timeoutMs);
      const signal = AbortSignal.any([context.signal, limit]);
      const end = await runPlaybook(
        playbook,
        { ...known, limit: names },
        {
          ...options,
          extraVars,
          check: false,
          diff: false,
          tags: null,
          skipTags: [],
          cluster: null,
          signal,
          stopping: () => signal.aborted,
          emit: createEventReporter(context),
        },
      );
      const ends = new Map(names.map((name) => [name, toWorkResult(name, end, limit.aborted)]));
      const done = names.filter((name) => ends.get(name)?.outcome === 'done');
      await recordCompletion(workId, done, sessions);
      return ends;
    },
    ...createCompletionRecords(workId, sessions),
  };
}

function createEventReporter({ doing, onOutput }: WorkContext): (event: PlayEvent) => void {
  return (event) => {
    if (event.type === 'doing') doing(event.host, event.what);
    if (event.type !== 'result') return;
    doing(event.host, event.task);
    onOutput(event.host, `${event.task}: ${event.status}`);
  };
}

function toWorkResult(name: string, { hosts, ended }: PlaybookOutcome, hasTimedOut: boolean): WorkResult {
  const own = hosts.find(({ host }) => host === name);
  if (own !== undefined && own.outcome !== 'done') return { outcome: 'failed', failure: toFailure(own) };
  if (hasTimedOut) return { outcome: 'failed', failure: createHostFailure(name, 'the playbook timed out') };
  if (ended === 'stopped') return { outcome: 'left', note: 'the playbook was interrupted' };
  if (ended !== 'done')
    return {
      outcome: 'failed',
      failure: createHostFailure(name, 'the playbook stopped early because other hosts failed'),
    };
  return { outcome: 'done', note: null };
}

function toFailure({ host, outcome, failure }: HostOutcome) {
  const kind = outcome === 'unreachable' || outcome === 'refused' ? outcome : 'failed';
  return { ...createHostFailure(host, failure ?? 'the playbook failed'), kind } as const;
}

/**
 * A playbook as the work of a maintenance: run for the hosts that are out. A run that was cut off in its middle is repeated there from
 * its first task, which is what playbooks are written for.
 */
import { createHash } from 'node:crypto';
import { basename } from 'node:path';
import { hostFailure } from '../cluster/failure.ts';
import type { Around, Work, WorkEnd } from '../cluster/maintenance/command-work.ts';
import { type Lines, memoryOf, remember } from '../cluster/maintenance/host-sessions.ts';
import type { Playbook, Variables } from './definition/playbook.ts';
import type { PlayHost } from './run/host-state.ts';
import type { PlayEvent } from './run/play-events.ts';
import type { PlayOptions } from './run/run-context.ts';
import { type HostEnd, type PlayEnd, runPlaybook } from './run/run-playbook.ts';

export interface PlaybookWork {
  readonly playbook: Playbook;
  readonly hosts: readonly PlayHost[];
  readonly here?: PlayHost | null;
  readonly extraVars: Variables;
  readonly options: Pick<PlayOptions, 'connect' | 'localFile' | 'environment' | 'ask' | 'verbosity'>;
}

export function playbookWork({ playbook, extraVars, options, ...known }: PlaybookWork, lines: Lines): Work {
  const what = `playbook ${basename(playbook.file)}`;
  const texts = createHash('sha256')
    .update(JSON.stringify([playbook.texts, extraVars]))
    .digest('hex');
  const whole = `${what} ${texts}`;
  return {
    what,
    async perform(names, around) {
      const limit = AbortSignal.timeout(around.timeoutMs);
      const signal = AbortSignal.any([around.signal, limit]);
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
          emit: teller(around),
        },
      );
      const ends = new Map(names.map((name) => [name, endOf(name, end, limit.aborted)]));
      const done = names.filter((name) => ends.get(name)?.outcome === 'done');
      await remember(whole, done, lines);
      return ends;
    },
    ...memoryOf(whole, lines),
  };
}

function teller({ doing, said }: Around): (event: PlayEvent) => void {
  return (event) => {
    if (event.type === 'doing') doing(event.host, event.what);
    if (event.type !== 'result') return;
    doing(event.host, event.task);
    said(event.host, `${event.task}: ${event.status}`);
  };
}

function endOf(name: string, { hosts, ended }: PlayEnd, isLate: boolean): WorkEnd {
  const own = hosts.find(({ host }) => host === name);
  if (own !== undefined && own.outcome !== 'done') return { outcome: 'failed', failure: failureIn(own) };
  if (isLate) return { outcome: 'failed', failure: hostFailure(name, 'its playbook did not end in time') };
  if (ended === 'stopped') return { outcome: 'left', note: 'its playbook was broken off' };
  if (ended !== 'done')
    return { outcome: 'failed', failure: hostFailure(name, 'its playbook ended early, since others failed') };
  return { outcome: 'done', note: null };
}

function failureIn({ host, outcome, failure }: HostEnd) {
  const kind = outcome === 'unreachable' || outcome === 'refused' ? outcome : 'failed';
  return { ...hostFailure(host, failure ?? 'its playbook failed'), kind } as const;
}

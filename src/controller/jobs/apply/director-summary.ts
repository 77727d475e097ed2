/** Says what each director runs after an apply that has not finished. */

import { type DirectorView, isRead, isUnread } from '../../../model/status/director-view.ts';
import { formatRunningTrial, TRIAL_LIMIT_MS } from '../../../model/status/trial.ts';
import { buildHostContext } from '../../judge/plan/plan.ts';
import { type ClusterAccess, readDirectors } from '../../judge/verify/verify-cluster.ts';
import type { HostRun, Run } from '../../steps/run/run.ts';
import { setAgentState } from '../../steps/update-directors/trials.ts';

/** The state of a very large cluster takes about 2 s to read. */
const PATIENCE_MS = 5_000;

export interface DirectorSummary {
  readonly director: string;
  readonly isRead: boolean;
  readonly text: string;
}

/** Reads the directors again, because an agent may have undone a trial since its facts were read. */
export async function summarizeDirectors(run: Run, access: ClusterAccess): Promise<DirectorSummary[]> {
  const views = await readDirectors({ ...access, signal: undefined, awaited: [] }, PATIENCE_MS);
  return views.map((view) => {
    const host = run.hosts.find(({ target }) => target.wanted.host === view.director);
    if (host !== undefined && isRead(view)) setAgentState(host, view.state);
    return { director: view.director, isRead: isRead(view), text: describeDirector(run, view, host) };
  });
}

function describeDirector({ shared }: Run, view: DirectorView, host: HostRun | undefined): string {
  if (isUnread(view)) return `${view.director} could not be read${describeUnread(shared.generation, host)}`;
  const { director, state } = view;
  const [trial] = formatRunningTrial(state);
  if (trial !== undefined) return `${director}: ${trial}`;
  if (state.config.hash === '') return `${director} has no configuration`;
  const runs = `${director} runs generation ${state.config.generation}`;
  if (state.config.hash !== shared.configHash) return `${runs}, which does not have this change`;
  const release = host === undefined ? null : buildHostContext(host.facts, shared).release;
  if (release === null || state.release === release) return `${runs}, which has this change`;
  return `${runs}, which matches the topology, but still with its earlier agent`;
}

function describeUnread(generation: number, host: HostRun | undefined): string {
  if (host?.trial === 'confirming')
    return `; it keeps generation ${generation} if the confirmation has reached it, and otherwise returns to its previous configuration`;
  if (host?.trial === 'open')
    return `; generation ${generation} is not confirmed there, so its agent returns to its previous configuration within ${TRIAL_LIMIT_MS / 1000} s, or when it starts`;
  const last = host?.facts.agent?.state?.config.generation;
  return last === undefined ? '' : `; it ran generation ${last} when it last answered`;
}

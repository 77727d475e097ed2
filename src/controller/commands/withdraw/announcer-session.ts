/** Opens the directors under the cluster lock, for a command that changes whether one of them announces. */

import { listAnnouncementsOf } from '../../../model/config/bgp.ts';
import type { Config } from '../../../model/config/config.ts';
import { suggestName } from '../../../model/config/suggest-name.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { isRead } from '../../../model/status/director-view.ts';
import type { ClusterAccess } from '../../judge/verify/verify-cluster.ts';
import { type ClusterOptions, openCluster } from '../../load/load-cluster.ts';
import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import type { Output } from '../../output/output.ts';
import { createProgress } from '../../output/progress.ts';
import { throttleProgress } from '../../output/progress-throttle.ts';
import { toUrgent } from '../../reach/connect-deadline.ts';
import type { DirectorAgent } from '../../reach/director-agent.ts';
import { withDirectorPool } from '../../reach/director-pool.ts';
import { FatalHostError, HostError } from '../../reach/host-failure.ts';
import type { Target } from '../../reach/read-hosts.ts';
import { createClusterAccess } from '../context/cluster-access.ts';
import { handleInterrupts } from '../context/interrupt-handler.ts';
import { lockDirectors } from '../context/lock-failure.ts';
import { createLockHolder } from '../context/operator-identity-and-prompt.ts';

export interface AnnouncerSession {
  readonly access: ClusterAccess;
  /** The directors that answered at the start. */
  readonly answering: readonly string[];
  readonly agent: DirectorAgent;
  readonly state: AgentState;
  readonly doing: (what: string) => void;
  readonly stopping: () => boolean;
}

export interface AnnouncerRequest {
  readonly verb: 'withdraw' | 'announce';
  readonly director: string;
  readonly options: ClusterOptions;
  readonly output: Output;
}

/** Other directors may be unreachable. They then count as not announcing. */
export async function withAnnouncer<Result>(
  { verb, director, options, output }: AnnouncerRequest,
  work: (session: AnnouncerSession) => Promise<Result>,
): Promise<Result> {
  const cluster = await openCluster(options, { needsSecrets: false });
  requireAnnouncer(cluster.config, director);
  return withDirectorPool(toUrgent(cluster), async (pool) => {
    const views = await pool.poll();
    const failures = pool.listFailures(views);
    const own = failures.find(({ host }) => host === director);
    if (own !== undefined)
      throw new FatalHostError({
        ...own,
        hints: [...own.hints, `or log in to ${director} and run: lvs-agent ctl ${verb}`],
      });
    for (const { message } of failures) output.warn(message);
    const answering = views.filter(isRead).map((view) => view.director);
    const progress = createProgress(output);
    const interrupt = handleInterrupts(() => progress.line('stopping; the director keeps its current state'));
    try {
      const holder = createLockHolder(`lvsctl ${verb} ${director}`);
      await lockDirectors(pool, holder, { signal: interrupt.first, onWait: progress.doing });
      const agent = pool.agents(interrupt.signal).get(director);
      const state = await agent?.state();
      if (agent === undefined || state?.director !== director || !state.bgp?.announcements.length)
        throw new HostError(director, 'it does not have the announcements of the topology', ['run lvsctl apply']);
      const report = throttleProgress(progress.doing);
      const doing = (what: string): void => report(director, what);
      const isAwaited = ({ wanted }: Target): boolean => wanted.director === null || answering.includes(wanted.host);
      const awaited = cluster.targets.filter(isAwaited).map(({ wanted }) => wanted.host);
      const withAccess = createClusterAccess(cluster, async () => pool.connections, interrupt.signal);
      return await withAccess(null, (access) =>
        work({ access: { ...access, awaited }, answering, agent, state, doing, stopping: interrupt.stopping }),
      );
    } finally {
      progress.end();
      interrupt.end();
    }
  });
}

function requireAnnouncer(config: Config, director: string): void {
  if (listAnnouncementsOf(config, director).length > 0) return;
  const known = config.directors.map(({ name }) => name);
  if (known.includes(director))
    throw new Failure(EXIT.badInput, `${director} announces no VIP by BGP`, [
      'to move the VIPs of a VRRP instance, run lvsctl failover',
    ]);
  if (config.realservers.some(({ name }) => name === director))
    throw new Failure(EXIT.badInput, `${director} is a realserver, not a director`, [
      'use lvsctl drain and lvsctl undrain',
    ]);
  const suggestion = suggestName(director, known);
  const guess = suggestion ? `; did you mean ${suggestion}?` : '';
  throw new Failure(EXIT.badInput, `unknown director '${director}'${guess}`, [`known directors: ${known.join(', ')}`]);
}

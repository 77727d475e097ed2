/** Opens the directors under the cluster lock, for a command that changes whether one of them announces. */

import { listAnnouncementsOf } from '../../../model/config/bgp.ts';
import type { Config } from '../../../model/config/config.ts';
import { suggestName } from '../../../model/config/suggest-name.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { withConnectDeadline } from '../../cluster/connect-deadline.ts';
import { createDirectorAgent, type DirectorAgent } from '../../cluster/director-agent.ts';
import { FatalHostError, HostError } from '../../cluster/host-failure.ts';
import { acquireLock } from '../../cluster/lock.ts';
import { closeDirectors, openDirectors } from '../../cluster/poll-directors.ts';
import type { ClusterAccess } from '../../cluster/verify/verify-cluster.ts';
import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import type { Output } from '../../output/output.ts';
import { createProgress } from '../../output/progress.ts';
import { throttleProgress } from '../../output/progress-throttle.ts';
import { createClusterAccess } from '../context/cluster-access.ts';
import { handleInterrupts } from '../context/interrupt-handler.ts';
import { type ClusterOptions, openCluster } from '../context/load-cluster.ts';
import { toLockFailure } from '../context/lock-failure.ts';
import { createLockHolder } from '../context/operator-identity-and-prompt.ts';

export interface AnnouncerSession {
  readonly access: ClusterAccess;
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
  const targets = cluster.targets.filter(({ wanted }) => wanted.director !== null);
  const polled = await openDirectors(targets, withConnectDeadline(cluster.connect));
  const progress = createProgress(output);
  const interrupt = handleInterrupts(() => progress.line('stopping; the director keeps its current state'));
  try {
    const own = polled.find(({ target }) => target.wanted.host === director);
    const hints = [...(own?.failure?.hints ?? []), `or log in to ${director} and run: lvs-agent ctl ${verb}`];
    if (own?.failure) throw new FatalHostError({ ...own.failure, hints });
    if (!own?.connection) throw new HostError(director, 'there is no connection to it', hints);
    const agent = createDirectorAgent(director, own.connection, interrupt.signal);
    const connections = polled.flatMap(({ connection }) => connection ?? []);
    const lock = await acquireLock(connections, createLockHolder(`lvsctl ${verb} ${director}`), {
      signal: interrupt.first,
      onWait: progress.doing,
    }).catch((error: unknown) => {
      throw toLockFailure(error, interrupt.first);
    });
    const report = throttleProgress(progress.doing);
    const doing = (what: string): void => report(director, what);
    const withAccess = createClusterAccess(cluster, async () => connections, interrupt.signal);
    return await withAccess(null, async (access) => {
      const state = await agent.state();
      if (state.director !== director || !state.bgp?.announcements.length)
        throw new HostError(director, 'it does not have the announcements of the topology', ['run lvsctl apply']);
      return work({ access, agent, state, doing, stopping: interrupt.stopping });
    }).finally(() => lock.release());
  } finally {
    progress.end();
    interrupt.end();
    await closeDirectors(polled);
  }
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

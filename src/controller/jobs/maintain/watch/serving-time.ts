/** Lets a batch serve clients for a time, while the watch looks for its failure. */
import type { AgentState } from '../../../../model/status/agent-state.ts';
import { listReadStates } from '../../../../model/status/director-view.ts';
import { countServingRoles } from '../../../../model/status/external-vips.ts';
import { formatAge } from '../../../../model/status/format-age.ts';
import { isListed } from '../../../../model/status/roles-and-standbys.ts';
import { type PollClock, pollUntil } from '../../../reach/poll-clock.ts';
import type { MaintainedHost } from '../batches.ts';
import type { HostWatch } from './host-watch.ts';

/** The time of the first batch, if the operator sets none. */
export const DEFAULT_MIN_HEALTHY_MS = 30_000;
const POLL_MS = 1_000;

export interface ServingOptions {
  readonly watch: HostWatch;
  readonly time: PollClock;
  readonly doing: (host: string, what: string) => void;
  readonly warn: (message: string) => void;
  readonly stopping: () => boolean;
}

/**
 * Waits for the end of the hosts' slow start, and then for `forMs`. It ends early once all of them have failed.
 * @throws HostError if a director does not answer at the end
 */
export async function letServe(
  options: ServingOptions,
  hosts: readonly MaintainedHost[],
  forMs: number,
): Promise<void> {
  const { watch, time, doing, warn, stopping } = options;
  const before = listReadStates(await watch.look());
  const timeoutMs = getSlowStartMs(before, hosts) + forMs;
  const endMs = time.now() + timeoutMs;
  const listServing = () => hosts.filter(({ name }) => watch.has(name));
  await pollUntil({
    time,
    intervalMs: Math.min(POLL_MS, timeoutMs),
    timeoutMs,
    read: listServing,
    isDone: (serving) => serving.length === 0 || stopping(),
    onWait: (serving) => {
      for (const { name } of serving) doing(name, `serving (${formatAge(endMs - time.now())} left)`);
    },
  });
  if (stopping() || listServing().length === 0) return;
  const after = listReadStates(await watch.look());
  await watch.settle(stopping, doing);
  for (const host of listServing()) {
    const gap = findMissingProof(host, before, after);
    if (gap !== null) warn(`${host.name} ${gap}, so its ${formatAge(timeoutMs)} in service have proved nothing`);
  }
}

function getSlowStartMs(states: readonly AgentState[], hosts: readonly MaintainedHost[]): number {
  const remaining = states.flatMap(({ policies = [], at }) =>
    policies
      .flatMap(({ rising }) => rising)
      .filter(({ realserver }) => hosts.some(({ name }) => isListed([realserver], name)))
      .map(({ until }) => until - at),
  );
  return remaining.reduce((longest, ms) => Math.max(longest, ms), 0);
}

function findMissingProof(
  host: MaintainedHost,
  before: readonly AgentState[],
  after: readonly AgentState[],
): string | null {
  const { name, isDirector } = host;
  const hasChecks = after.some(({ checks }) => checks.some(({ realserver, role }) => realserver === name && !role));
  if (!isDirector && !hasChecks) return 'has no health check that could show a failure';
  const hasNewConnections = after.some((state) => {
    const [earlier, count] = [before.find(({ director }) => director === state.director), countServed(state, host)];
    return count > 0 && earlier !== undefined && count !== countServed(earlier, host);
  });
  if (hasNewConnections) return null;
  // IPVS does not count the clients of a MASTER's own programs.
  const own = after.find(({ director }) => director === name);
  return own?.ipvs.services.length === 0 && countServingRoles(own) > 0 ? null : 'got no connection';
}

/** Returns the connections that a director has ever sent to the host or, if the host is that director, to anyone. */
function countServed({ director, ipvs }: AgentState, { name, drainTarget }: MaintainedHost): number {
  return ipvs.services
    .flatMap(({ name: service, destinations }) =>
      destinations.filter(
        (own) =>
          service !== null && (director === name || (own.name === name && drainTarget?.services.includes(service))),
      ),
    )
    .reduce((sum, { connections }) => sum + connections, 0);
}

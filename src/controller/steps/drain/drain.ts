/** Drains realservers on all directors in parallel and waits until they have no client left. */

import type { Config } from '../../../model/config/config.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { countConnections } from '../../../model/status/drain.ts';
import type { DirectorAgent } from '../../reach/director-agent.ts';
import { DirectorBroadcast, type DirectorFailure } from '../../reach/director-broadcast.ts';
import { HostError } from '../../reach/host-failure.ts';
import { type PollClock, pollUntil, SYSTEM_POLL_CLOCK } from '../../reach/poll-clock.ts';
import { ClientWatcher, type RemainingClients } from './client-watcher.ts';
import { describeRules, formatDrainProgress, listDrainWarnings } from './drain-messages.ts';
import { continuesAfterTimeout, type DrainBody, type DrainTarget, type TimeoutAction } from './drain-plan.ts';
import type { ServiceRule } from './drain-rule.ts';
import { getSilenceLimit } from './entry-clients.ts';
import { getDrainProgress, isDrainedAt, type RemainingConnections } from './progress.ts';
import type { OpenRealserver } from './realserver-sockets.ts';

/** The agent updates the kernel before it responds, so weight 0 or an IPVS error appears within this time. */
const ZERO_WEIGHT_TIMEOUT_MS = 5_000;
const POLL_MS = 1_000;

export interface DrainOptions {
  readonly config: Config;
  readonly targets: readonly DrainTarget[];
  readonly requests: readonly DrainBody[];
  readonly directors: ReadonlyMap<string, DirectorAgent>;
  /** The directors that did not answer before the drain. */
  readonly absent?: readonly DirectorFailure[];
  /** The user who requested the drain. The agents store this name with the drain. */
  readonly owner: string;
  /** How long to wait for connections to end. If null, lvsctl does not wait. */
  readonly waitMs: number | null;
  /** If null, the `drain.on_timeout` of the services decides. */
  readonly onTimeout: TimeoutAction | null;
  readonly openRealserver: OpenRealserver;
  /** Gets one sentence for each reason why the drain must wait for the directors' entries. */
  readonly note: (message: string) => void;
  readonly doing: (realserver: string, what: string) => void;
  readonly stopping: () => boolean;
  /** Ends the wait like `stopping`, but decides from the states of each poll. */
  readonly isHarmful?: (states: readonly AgentState[]) => boolean;
  /**
   * The clock for polling.
   * @default the system clock
   */
  readonly time?: PollClock;
}

export interface RealserverDrainResult {
  readonly realserver: string;
  readonly services: readonly string[];
  /**
   * The result of draining the realserver:
   * - drained: the weight is 0, and lvsctl did not wait for connections to end.
   * - empty: no client is left.
   * - continued: connections remain after the timeout, and the operator has chosen to continue.
   * - timeout, interrupted: connections remain, and the realserver stays drained.
   * - ended: the drain was removed or has expired.
   * - unknown: a director has not confirmed the drain or has stopped responding, so it may still send clients.
   */
  readonly outcome: 'drained' | 'empty' | 'continued' | 'timeout' | 'interrupted' | 'ended' | 'unknown';
  readonly seconds: number;
  /** The connection entries at the last poll, for each director that responded. They outlast their connections. */
  readonly left: readonly RemainingConnections[];
  /** The connections that remained at the last poll, or null if lvsctl did not wait. */
  readonly connections: number | null;
  /** Some of their clients, as `address:port`. */
  readonly clients: readonly string[];
  /** The entries that lvsctl stopped waiting for, because they were silent. */
  readonly silent: number;
  readonly rules: readonly ServiceRule[];
}

export interface DrainResult {
  readonly realservers: readonly RealserverDrainResult[];
  readonly failures: readonly DirectorFailure[];
  readonly warnings: readonly string[];
}

/** A director's failure is returned, not thrown, and the drain continues on the others. */
export async function drain(options: DrainOptions): Promise<DrainResult> {
  const { targets, requests, owner, waitMs, time = SYSTEM_POLL_CLOCK } = options;
  const broadcast = new DirectorBroadcast(options.directors, time);
  const startMs = time.now();
  await broadcast.send(
    '/v1/drain',
    requests.map((order) => ({ ...order, owner })),
  );
  // Without a wait, a director would get no second chance after one missed poll.
  if (waitMs === null) await broadcast.pollUntil(POLL_MS, ZERO_WEIGHT_TIMEOUT_MS, () => broadcast.isComplete);
  await waitForZeroWeight(broadcast, targets);
  const silenceMs = getSilenceLimit(waitMs ?? 0);
  const watcher = new ClientWatcher({ ...options, silenceMs, deadlineMs: startMs + (waitMs ?? 0), time });
  const watched = await watchClients({ ...options, time, broadcast, watcher, startMs }).finally(() => watcher.close());
  const failures = [...(options.absent ?? []), ...broadcast.failures];
  const isUnproven = ({ outcome }: RealserverDrainResult): boolean =>
    failures.length > 0 && (outcome === 'drained' || outcome === 'empty' || outcome === 'continued');
  const realservers = watched.map(
    (own): RealserverDrainResult => (isUnproven(own) ? { ...own, outcome: 'unknown' } : own),
  );
  const warnings = [...broadcast.warnings, ...realservers.flatMap((result) => listDrainWarnings(result, silenceMs))];
  return { realservers, failures, warnings };
}

interface RunningDrain extends DrainOptions {
  readonly time: PollClock;
  readonly broadcast: DirectorBroadcast;
  readonly watcher: ClientWatcher;
  readonly startMs: number;
}

async function watchClients(run: RunningDrain): Promise<RealserverDrainResult[]> {
  const { config, broadcast, watcher, waitMs, time } = run;
  const done: RealserverDrainResult[] = [];
  const noted = new Set<string>();
  let pending = run.targets;
  const read = async (isFirst: boolean): Promise<void> => {
    if (!isFirst) await broadcast.poll();
    // After the wait, a director gets no more time to answer again.
    if (time.now() - run.startMs >= (waitMs ?? 0)) broadcast.dropUnresponsive();
    const states = broadcast.states();
    const counts = waitMs === null || broadcast.isEmpty ? [] : await watcher.count(pending, states);
    const elapsedMs = time.now() - run.startMs;
    pending = pending.filter((target, index) => {
      const { realserver, services } = target;
      const outcome = getOutcome(run, target, counts[index], elapsedMs);
      const { connections = null, clients = [], silent = 0, rules = [] } = counts[index] ?? {};
      const remaining = { connections, clients, silent, rules };
      if (outcome !== null) {
        const { left } = getDrainProgress(config, target, states);
        done.push({ realserver, services, outcome, seconds: Math.round(elapsedMs / 100) / 10, left, ...remaining });
        return false;
      }
      for (const message of describeRules(realserver, rules).filter((text) => !noted.has(text))) {
        noted.add(message);
        run.note(message);
      }
      run.doing(realserver, formatDrainProgress(remaining, (waitMs ?? 0) - elapsedMs, broadcast.unresponsive));
      return true;
    });
  };
  // getOutcome ends the wait of each realserver.
  await pollUntil({ time, intervalMs: POLL_MS, timeoutMs: Infinity, read, isDone: () => pending.length === 0 });
  return done;
}

/** How long a drain may outlast its timeout to confirm that no client is left. */
const CONFIRMATION_MS = 10_000;

/** Returns the outcome of a realserver's drain, or null while the drain is still in progress. */
function getOutcome(
  { config, broadcast, waitMs, onTimeout, stopping, isHarmful }: RunningDrain,
  target: DrainTarget,
  count: RemainingClients | undefined,
  elapsedMs: number,
): RealserverDrainResult['outcome'] | null {
  // A second Ctrl-C closes the connection to every director.
  if (broadcast.isEmpty) return stopping() ? 'interrupted' : 'unknown';
  const states = broadcast.states();
  if (states.some((state) => !isDrainedAt(state, target))) return 'ended';
  if (waitMs === null || count === undefined) return 'drained';
  if (isHarmful?.(states)) return 'interrupted';
  const isClosed = getsNoNewClients(broadcast, target);
  if (isClosed && count.isEmpty) return 'empty';
  if (stopping()) return 'interrupted';
  if (elapsedMs < waitMs) return null;
  if (!isClosed) return 'timeout';
  if (count.connections === 0 && elapsedMs < waitMs + CONFIRMATION_MS) return null;
  return continuesAfterTimeout(config, count.services, onTimeout) ? 'continued' : 'timeout';
}

function getsNoNewClients(broadcast: DirectorBroadcast, { realserver, services }: DrainTarget): boolean {
  return (
    broadcast.isComplete &&
    broadcast.states().every((state) => countConnections(state, realserver, services).weight === 0)
  );
}

/**
 * Waits until the drained realservers have weight 0 in the kernel of every director. If this takes too long on a
 * director, a failure is recorded, but that director is still polled.
 */
async function waitForZeroWeight(broadcast: DirectorBroadcast, drainTargets: readonly DrainTarget[]): Promise<void> {
  const describeNonZeroWeights = (state: AgentState): string[] =>
    drainTargets
      .filter((target) => isDrainedAt(state, target))
      .flatMap(({ realserver, services }) => {
        const { weight } = countConnections(state, realserver, services);
        return weight > 0 ? [`${realserver} still has weight ${weight}`] : [];
      });
  const isDone = (): boolean => broadcast.states().every((state) => describeNonZeroWeights(state).length === 0);
  await broadcast.pollUntil(POLL_MS, ZERO_WEIGHT_TIMEOUT_MS, isDone);
  for (const state of broadcast.states()) {
    const found = describeNonZeroWeights(state);
    const why = state.ipvs.error === null ? '' : `: ${state.ipvs.error}`;
    if (found.length > 0) broadcast.fail(state.director, new HostError(state.director, `${found.join(', ')}${why}`));
  }
}

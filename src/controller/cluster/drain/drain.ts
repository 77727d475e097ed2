/** Drains realservers on all directors in parallel and waits until their last connection has ended. */

import type { Config } from '../../../model/config/config.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { countConnections } from '../../../model/status/drain.ts';
import type { DirectorAgent } from '../director-agent.ts';
import { DirectorBroadcast, type DirectorFailure } from '../director-broadcast.ts';
import { HostError } from '../host-failure.ts';
import { type PollClock, SYSTEM_POLL_CLOCK } from '../poll-clock.ts';
import type { DrainBody, DrainTarget } from './drain-plan.ts';
import {
  type DrainProgress,
  formatRemaining,
  getDrainProgress,
  isDrainedAt,
  type RemainingConnections,
} from './progress.ts';

/**
 * How long to wait for weight 0 to appear in the kernel. The agent updates the kernel before it responds, so any IPVS
 * error is reported within this time.
 */
const ZERO_WEIGHT_TIMEOUT_MS = 5_000;
const POLL_MS = 1_000;

export interface DrainOptions {
  readonly config: Config;
  readonly targets: readonly DrainTarget[];
  readonly requests: readonly DrainBody[];
  readonly directors: ReadonlyMap<string, DirectorAgent>;
  /** The user who requested the drain. The agents store this name with the drain. */
  readonly owner: string;
  /** How long to wait for connections to end. If null, lvsctl does not wait. */
  readonly waitMs: number | null;
  readonly doing: (realserver: string, what: string) => void;
  readonly stopping: () => boolean;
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
   * - empty: no connections remain.
   * - timeout, interrupted: connections remain, and the realserver stays drained.
   * - ended: the drain was removed or has expired.
   * - unknown: no director responds any more.
   */
  readonly outcome: 'drained' | 'empty' | 'timeout' | 'interrupted' | 'ended' | 'unknown';
  readonly seconds: number;
  /** Connections that remained at the last poll, for each director that responded. */
  readonly left: readonly RemainingConnections[];
}

export interface DrainResult {
  readonly realservers: readonly RealserverDrainResult[];
  readonly failures: readonly DirectorFailure[];
  readonly warnings: readonly string[];
}

/**
 * Drains the realservers on all directors. If a director fails, the drain continues on the other directors. The failure
 * is returned, not thrown.
 */
export async function drain(options: DrainOptions): Promise<DrainResult> {
  const { config, targets, requests, owner, doing, time = SYSTEM_POLL_CLOCK } = options;
  const broadcast = new DirectorBroadcast(options.directors, time);
  const startMs = time.now();
  await broadcast.send(
    '/v1/drain',
    requests.map((order) => ({ ...order, owner })),
  );
  await waitForZeroWeight(broadcast, targets, time);
  const done: RealserverDrainResult[] = [];
  for (let pending = targets; ; await broadcast.poll()) {
    const elapsedMs = time.now() - startMs;
    const stillPending: DrainTarget[] = [];
    for (const target of pending) {
      const now = getDrainProgress(config, target, broadcast.states());
      const outcome = broadcast.isEmpty
        ? getOutcomeWithoutDirectors(options)
        : getDrainOutcome(now, elapsedMs, broadcast.isComplete, options);
      const { realserver, services } = target;
      if (outcome !== null)
        done.push({ realserver, services, outcome, seconds: Math.round(elapsedMs / 100) / 10, left: now.left });
      else {
        stillPending.push(target);
        doing(realserver, formatRemaining(now.left, broadcast.unresponsive));
      }
    }
    if (stillPending.length === 0) break;
    pending = stillPending;
    await time.pause(POLL_MS);
  }
  return { realservers: done, failures: broadcast.failures, warnings: broadcast.warnings };
}

/**
 * Returns the outcome of a drain for the case that no director responds any more. This case is expected after a second
 * Ctrl-C, which closes every connection.
 */
function getOutcomeWithoutDirectors({ stopping }: DrainOptions): RealserverDrainResult['outcome'] {
  return stopping() ? 'interrupted' : 'unknown';
}

/** Returns the outcome of a realserver's drain, or null while the drain is still in progress. */
function getDrainOutcome(
  { isUndrained, isEmpty }: DrainProgress,
  elapsedMs: number,
  isComplete: boolean,
  { waitMs, stopping }: DrainOptions,
): RealserverDrainResult['outcome'] | null {
  if (isUndrained) return 'ended';
  if (waitMs === null) return 'drained';
  if (isComplete && isEmpty) return 'empty';
  if (stopping()) return 'interrupted';
  return elapsedMs >= waitMs ? 'timeout' : null;
}

/**
 * Waits until the drained realservers have weight 0 in the kernel of every director. If this takes too long on a
 * director, a failure is recorded, but that director is still polled.
 */
async function waitForZeroWeight(
  broadcast: DirectorBroadcast,
  drainTargets: readonly DrainTarget[],
  time: PollClock,
): Promise<void> {
  const deadline = time.now() + ZERO_WEIGHT_TIMEOUT_MS;
  const describeNonZeroWeights = (state: AgentState): string[] =>
    drainTargets
      .filter((target) => isDrainedAt(state, target))
      .flatMap(({ realserver, services }) => {
        const { weight } = countConnections(state, realserver, services);
        return weight > 0 ? [`${realserver} still has weight ${weight}`] : [];
      });
  while (broadcast.states().some((state) => describeNonZeroWeights(state).length > 0)) {
    if (time.now() < deadline) {
      await time.pause(POLL_MS);
      await broadcast.poll();
      continue;
    }
    for (const state of broadcast.states()) {
      const found = describeNonZeroWeights(state);
      const why = state.ipvs.error === null ? '' : `: ${state.ipvs.error}`;
      if (found.length > 0) broadcast.fail(state.director, new HostError(state.director, `${found.join(', ')}${why}`));
    }
    return;
  }
}

/** Restores the weights of drained realservers on all directors in parallel. */

import type { AgentState } from '../../../model/status/agent-state.ts';
import { countConnections } from '../../../model/status/drain.ts';
import { explainWaiting } from '../../../model/status/roles-and-standbys.ts';
import type { DirectorAgent } from '../../reach/director-agent.ts';
import { DirectorBroadcast, type DirectorFailure } from '../../reach/director-broadcast.ts';
import { type PollClock, SYSTEM_POLL_CLOCK } from '../../reach/poll-clock.ts';
import type { DrainTarget } from './drain-plan.ts';
import { sendWeights } from './set-weights.ts';
import type { DrainRelease } from './work-drains.ts';

export interface UndrainOptions {
  readonly targets: readonly DrainTarget[];
  /**
   * Additional realservers that do not appear to be drained. They are undrained too, because an unavailable director
   * may still have a drain for them.
   */
  readonly also?: readonly DrainTarget[];
  /** The services in which to remove the drains and manually set weights. null removes all of them. */
  readonly services: readonly string[] | null;
  readonly directors: ReadonlyMap<string, DirectorAgent>;
  /**
   * The clock for polling.
   * @default the system clock
   */
  readonly time?: PollClock;
}

export interface RealserverUndrainResult {
  readonly realserver: string;
  /**
   * The realserver's current weight, by service name. A weight is 0 if health checks are failing or slow start has just
   * begun.
   */
  readonly weights: Readonly<Record<string, number>>;
  /** Why it has weight 0 in a service although it is healthy. Absent if there is no such service. */
  readonly waits?: Readonly<Record<string, string>>;
}

export interface UndrainResult {
  readonly realservers: readonly RealserverUndrainResult[];
  readonly failures: readonly DirectorFailure[];
  readonly warnings: readonly string[];
}

/** Undrains the realservers on all directors. Failures of directors are returned, not thrown. */
export async function undrain({
  targets,
  also = [],
  services,
  directors,
  time = SYSTEM_POLL_CLOCK,
}: UndrainOptions): Promise<UndrainResult> {
  const broadcast = new DirectorBroadcast(directors, time);
  const realservers = [...targets, ...also].map(({ realserver }) => realserver);
  if (realservers.length > 0) await broadcast.send('/v1/undrain', [{ realservers, services }]);
  const getWeight = (realserver: string, service: string): number =>
    Math.max(0, ...broadcast.states().map((state) => countConnections(state, realserver, [service]).weight));
  return {
    realservers: targets.map((target) => ({
      realserver: target.realserver,
      weights: Object.fromEntries(target.services.map((name) => [name, getWeight(target.realserver, name)])),
      ...explainWaits(broadcast.states(), target),
    })),
    failures: broadcast.failures,
    warnings: broadcast.warnings,
  };
}

/**
 * Ends the drains of a maintenance run or playbook on all directors. A restored override replaces the drain in one
 * request, so the realserver never has its full weight in between. Failures of directors are returned, not thrown.
 */
export async function releaseDrains(
  releases: readonly DrainRelease[],
  directors: ReadonlyMap<string, DirectorAgent>,
  time: PollClock = SYSTEM_POLL_CLOCK,
): Promise<Pick<UndrainResult, 'failures' | 'warnings'>> {
  const broadcast = new DirectorBroadcast(directors, time);
  for (const { target, restored } of releases) {
    for (const override of restored) await restoreOverride(broadcast, target, override);
  }
  const removals = releases
    .filter(({ removed }) => removed.length > 0)
    .map(({ target, removed }) => ({ realservers: [target.realserver], services: removed }));
  if (removals.length > 0) await broadcast.send('/v1/undrain', removals);
  return { failures: broadcast.failures, warnings: broadcast.warnings };
}

async function restoreOverride(
  broadcast: DirectorBroadcast,
  target: DrainTarget,
  { service, weight, owner, reason, until }: DrainRelease['restored'][number],
): Promise<void> {
  const { realserver } = target;
  const services = service === null ? null : [service];
  if (weight === 0) {
    await broadcast.send('/v1/drain', [{ realservers: [realserver], services, owner, reason, until }]);
    return;
  }
  const setting = { weight, owner, reason, until };
  if (await sendWeights(broadcast, [{ realserver, services: services ?? target.services }], setting)) return;
  // No agent can take a timed weight, so the weight ends early. The drain must not stay.
  await broadcast.send('/v1/undrain', [{ realservers: [realserver], services: [service] }]);
}

function explainWaits([state]: readonly AgentState[], { realserver, services }: DrainTarget) {
  const waits = services.flatMap((service) => {
    const why = state && explainWaiting(state, realserver, service);
    return why === undefined ? [] : [[service, why] as const];
  });
  return waits.length === 0 ? {} : { waits: Object.fromEntries(waits) };
}

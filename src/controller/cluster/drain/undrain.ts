/** Restores the weights of drained realservers on all directors in parallel. */
import { countConnections } from '../../../model/status/drain.ts';
import type { DirectorAgent } from '../director-agent.ts';
import { DirectorBroadcast, type DirectorFailure } from '../director-broadcast.ts';
import { type PollClock, SYSTEM_POLL_CLOCK } from '../poll-clock.ts';
import type { DrainTarget } from './drain-plan.ts';

export interface UndrainOptions {
  readonly targets: readonly DrainTarget[];
  /**
   * Additional realservers that do not appear to be drained. They are undrained too, because an unavailable director
   * may still have a drain for them.
   */
  readonly also?: readonly DrainTarget[];
  /**
   * The services in which to remove the realservers' drains and manually set weights.
   * - A service name removes the one for that service.
   * - null inside the list removes the one that was set for all services at once.
   * - null instead of a list removes all of them.
   */
  readonly services: readonly (string | null)[] | null;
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
}

export interface UndrainResult {
  readonly realservers: readonly RealserverUndrainResult[];
  readonly failures: readonly DirectorFailure[];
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
    })),
    failures: broadcast.failures,
  };
}

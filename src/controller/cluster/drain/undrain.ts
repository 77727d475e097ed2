/** Gives realservers their weight back at every director at once. */
import { countConnections } from '../../../model/status/drain.ts';
import { DirectorBroadcast, type DirectorFailure } from '../broadcast.ts';
import type { DirectorAgent } from '../director-agent.ts';
import { type PollClock, SYSTEM_POLL_CLOCK } from '../failover/failover.ts';
import type { DrainTarget } from './drain-plan.ts';

export interface UndrainOptions {
  readonly subjects: readonly DrainTarget[];
  /** Not drained as far as is known: told for a director that is away and may know otherwise. */
  readonly also?: readonly DrainTarget[];
  /** null: whatever was said of them; null among them: what was said of all services at once. */
  readonly services: readonly (string | null)[] | null;
  readonly directors: ReadonlyMap<string, DirectorAgent>;
  /** @default the machine's own */
  readonly time?: PollClock;
}

export interface RealserverUndrainResult {
  readonly realserver: string;
  /** Its weight now, by service; 0: its checks keep it out, or its slow start begins. */
  readonly weights: Readonly<Record<string, number>>;
}

export interface UndrainResult {
  readonly realservers: readonly RealserverUndrainResult[];
  readonly failures: readonly DirectorFailure[];
}

/** Never throws for a director that fails. */
export async function undrain({
  subjects,
  also = [],
  services,
  directors,
  time = SYSTEM_POLL_CLOCK,
}: UndrainOptions): Promise<UndrainResult> {
  const broadcast = new DirectorBroadcast(directors, time);
  const realservers = [...subjects, ...also].map(({ realserver }) => realserver);
  if (realservers.length > 0) await broadcast.send('/v1/undrain', [{ realservers, services }]);
  const getWeight = (realserver: string, service: string): number =>
    Math.max(0, ...broadcast.states().map((state) => countConnections(state, realserver, [service]).weight));
  return {
    realservers: subjects.map((target) => ({
      realserver: target.realserver,
      weights: Object.fromEntries(target.services.map((name) => [name, getWeight(target.realserver, name)])),
    })),
    failures: broadcast.failures,
  };
}

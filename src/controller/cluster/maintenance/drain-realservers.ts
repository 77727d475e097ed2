/** Realservers out of every director's table and back, without touching what others have drained. */
import type { Config } from '../../../model/config/config.ts';
import { type Drained, drain } from '../drain/drain.ts';
import { ordersFor, persistentIn, type Subject, timeoutOf } from '../drain/drain-plan.ts';
import { drainsOf, markedReason } from '../drain/ownership.ts';
import { leftText } from '../drain/progress.ts';
import { undrain } from '../drain/undrain.ts';
import type { Time } from '../failover/failover.ts';
import { FailedHost } from '../failure.ts';
import { allStates, type Crew } from './director-connections.ts';

export interface Taking {
  readonly config: Config;
  readonly crew: Crew;
  readonly owner: string;
  /** What they are out for. */
  readonly what: string;
  /** null: the services' own. */
  readonly timeoutMs: number | null;
  readonly doing: (host: string, what: string) => void;
  readonly stopping: () => boolean;
  readonly time: Time;
}

/** @returns null: all are empty; else who is not, and why */
export async function takeOut(taking: Taking, subjects: readonly Subject[]): Promise<string | null> {
  const { config, crew, time, what } = taking;
  if (subjects.length === 0) return null;
  const waitMs = taking.timeoutMs ?? timeoutOf(config, subjects);
  const until = time.now() + waitMs;
  for (;;) {
    const states = await allStates(crew, time);
    const own = subjects.flatMap((subject) => {
      const { others } = drainsOf(states, subject.realserver);
      if (others.length === 0) return subject;
      const taken = (service: string) => others.some((one) => one.service === null || one.service === service);
      const services = subject.services.filter((service) => !taken(service));
      return services.length === 0 ? [] : { ...subject, services, isWhole: false };
    });
    const { realservers, failures } = await drain({
      subjects,
      directors: crew.agents(),
      owner: taking.owner,
      persistent: persistentIn(config),
      orders: ordersFor(states, own, { reason: markedReason(what), forMs: null }),
      waitMs: Math.max(0, until - time.now()),
      doing: taking.doing,
      stopping: taking.stopping,
      time,
    });
    const full = realservers.find(({ outcome }) => outcome !== 'empty');
    // What a director that failed meanwhile still sends is not known: it is asked again.
    if (full === undefined && failures.length === 0) return null;
    if (full !== undefined && full.outcome !== 'unknown') return whyFull(full, waitMs);
    if (time.now() > until) return failures[0]?.message ?? 'no director can be asked';
  }
}

function whyFull({ realserver, outcome, left }: Drained, waitMs: number): string {
  if (outcome === 'timeout')
    return `${realserver} is not empty after ${Math.round(waitMs / 1000)} s: ${leftText(left)}`;
  if (outcome === 'ended') return `somebody has taken the drain of ${realserver} back`;
  return `${realserver} was not waited for any longer: ${leftText(left)}`;
}

/**
 * What maintenance has drained gets its weight back at every director; what somebody else has drained stays so.
 * @returns those that stay drained for another reason
 */
export async function giveBack(crew: Crew, time: Time, subjects: readonly Subject[]): Promise<string[]> {
  const states = await allStates(crew, time);
  const stay: string[] = [];
  for (const subject of subjects) {
    const { ours, others } = drainsOf(states, subject.realserver);
    if (others.length > 0) stay.push(`${subject.realserver} stays drained by ${others[0]?.owner}`);
    if (ours !== null && ours.length === 0) continue;
    const { failures } = await undrain({ subjects: [subject], services: ours, directors: crew.agents(), time });
    const [failure] = failures;
    if (failure !== undefined) throw new FailedHost(failure);
  }
  return stay;
}

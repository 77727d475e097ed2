/** A playbook knows its drains by their reason, and leaves those of others as they are. Pure. */

import type { AgentState } from '../../model/status/agent-state.ts';
import { drainOf } from '../../model/status/drain.ts';
import type { Subject } from '../cluster/drain/drain-plan.ts';

/**
 * Without the services in which it is out for good by another reason: a drain in all services could only be taken back together
 * with those.
 */
export function besideOthers(states: readonly AgentState[], subject: Subject, reason: string): Subject[] {
  const isTaken = (service: string): boolean =>
    states.every((state) => {
      const found = drainOf(state, subject.realserver, service);
      return found !== undefined && found.reason !== reason && found.until === null;
    });
  const services = subject.services.filter((service) => !isTaken(service));
  if (services.length === subject.services.length) return [subject];
  return services.length === 0 ? [] : [{ ...subject, services, isWhole: false }];
}

export interface TakingBack {
  readonly subject: Subject;
  /** What the directors are told. null: all; empty: nothing; null among them: the drain in every service alone. */
  readonly services: readonly (string | null)[] | null;
  /** It is drained in every service, and only some are meant. */
  readonly isRefused: boolean;
  /** Who keeps it out all the same, and why; null: nobody. */
  readonly stays: string | null;
}

/** @param reason null: whatever it was drained for */
export function takingBack(states: readonly AgentState[], subject: Subject, reason: string | null): TakingBack {
  const said = states
    .flatMap(({ overrides }) => overrides)
    .filter(({ realserver }) => realserver === subject.realserver)
    .filter(({ service }) => subject.isWhole || service === null || subject.services.includes(service));
  const own = said.filter((one) => reason === null || one.reason === reason);
  if (own.some(({ service }) => service === null) && (!subject.isWhole || own.length === said.length))
    return { subject, services: subject.isWhole ? null : [], isRefused: !subject.isWhole, stays: null };
  const other = said.find((one) => one.weight === 0 && !own.includes(one));
  return {
    subject,
    services: [...new Set(own.map(({ service }) => service))],
    isRefused: false,
    stays: other === undefined ? null : `stays drained by ${other.owner}: ${other.reason ?? 'no reason given'}`,
  };
}

/** What is told of checks, one by one: who is up or down for which service, by which check, and why. */

import type { Journal } from '../runtime/journal.ts';
import type { CheckState, HealthStatus } from './health/check-state.ts';
import { computeDampedRise } from './health/flap-damping.ts';
import { describeProbe, type ProbePlan, type ProbeSpec } from './health/probe-plan.ts';

export class CheckEvents {
  readonly #journal: Journal;
  readonly #plan: () => ProbePlan;

  constructor(journal: Journal, plan: () => ProbePlan) {
    this.#journal = journal;
    this.#plan = plan;
  }

  /** @returns the same in few words */
  logHealthChange(spec: ProbeSpec, { verdict, lastError, falls }: CheckState, before: HealthStatus): string {
    const { realserver, service } = this.#formatUsers(spec);
    const isDown = verdict === 'down';
    const outcome = isDown ? `failed: ${lastError}` : 'passed';
    const rise = computeDampedRise(spec.timing, falls);
    const flaps = isDown && falls > 1 ? `; it flaps, and is back after ${rise} successes in a row` : '';
    const message = `${realserver} is ${verdict} for ${service}: check ${describeProbe(spec)} ${outcome}${flaps}`;
    this.#journal.log(isDown ? 'warning' : 'notice', 'check', message, { realserver, service, before });
    return `${realserver} is ${verdict}`;
  }

  /** @returns the same in few words; null: whoever is down gets no weight */
  logWeightChange(spec: ProbeSpec, { verdict, weight }: CheckState): string | null {
    if (verdict !== 'up') return null;
    const { realserver, service } = this.#formatUsers(spec);
    const weightText = weight === null ? 'its own weight again' : `weight ${weight}`;
    const message = `${realserver} gets ${weightText} for ${service}: check ${describeProbe(spec)}`;
    this.#journal.log('info', 'check', message, { realserver, service });
    return `${realserver} gets ${weightText}`;
  }

  /** Whom a probe judges, as words. */
  #formatUsers({ key }: ProbeSpec): { readonly realserver: string; readonly service: string } {
    const users = this.#plan().users.get(key) ?? [];
    return {
      realserver: [...new Set(users.map((user) => user.realserver))].join(','),
      service: [...new Set(users.map((user) => user.service))].join(','),
    };
  }
}

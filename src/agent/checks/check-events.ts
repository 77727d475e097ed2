/**
 * Logs health check events. Each event says which realserver is up or down in which service, which check reported the
 * change, and why.
 */

import { shortenNameList } from '../../model/repeated-lines.ts';
import type { Journal } from '../runtime/journal.ts';
import type { CheckState, HealthStatus } from './health/check-state.ts';
import { computeDampedRise } from './health/flap-damping.ts';
import { describeProbe, type ProbePlan, type ProbeSpec } from './health/probes-from-config.ts';
import type { ServiceMember } from './health/service-member.ts';

/** A lossy network causes many suspicions, which must not push the other events out of the journal. */
const SUSPECT_LOG_INTERVAL_MS = 60_000;

export class CheckEvents {
  readonly #journal: Journal;
  readonly #plan: () => ProbePlan;
  #suspectLoggedMs = Number.NEGATIVE_INFINITY;
  #unloggedSuspects = 0;

  constructor(journal: Journal, plan: () => ProbePlan) {
    this.#journal = journal;
    this.#plan = plan;
  }

  logSuspect(service: string, { name, doubt }: ServiceMember, nowMs: number): void {
    if (nowMs - this.#suspectLoggedMs < SUSPECT_LOG_INTERVAL_MS) {
      this.#unloggedSuspects += 1;
      return;
    }
    const cause = doubt === 'late' ? 'is far later than usual' : 'has failed';
    const more =
      this.#unloggedSuspects === 0 ? '' : `; other suspicions since the last such event: ${this.#unloggedSuspects}`;
    const message = `${name} is suspect in ${service} and gets no new connections, because a probe ${cause}${more}`;
    this.#journal.log('info', 'check.realserver_suspect', message, { realserver: name.replace(/:\d+$/, ''), service });
    [this.#suspectLoggedMs, this.#unloggedSuspects] = [nowMs, 0];
  }

  /**
   * Logs that the health status of a probe has changed.
   * @returns a short summary, which is used as the cause of the following IPVS reconciliation
   */
  logHealthChange(spec: ProbeSpec, { verdict, lastError, falls }: CheckState, before: HealthStatus): string {
    const { realserver, service } = this.#formatUsers(spec);
    const isDown = verdict === 'down';
    const outcome = isDown ? `failed: ${lastError}` : 'passed';
    if (spec.check.role) {
      const summary = `${realserver} ${isDown ? 'does not have' : 'has'} the role`;
      const text = `${summary} for ${shortenNameList(service)}: check ${describeProbe(spec)} ${outcome}`;
      this.#journal.log('notice', isDown ? 'check.role_lost' : 'check.role_gained', text, {
        realserver,
        service,
        before,
      });
      return summary;
    }
    const rise = computeDampedRise(spec.timing, falls);
    const isDamped = isDown && falls > 1 && spec.timing.flapDamping !== false;
    const flaps = isDamped ? `; it is flapping and must pass ${rise} checks in a row to come back up` : '';
    const message = `${realserver} is ${verdict} for ${shortenNameList(service)}: check ${describeProbe(spec)} ${outcome}${flaps}`;
    this.#journal.log(
      isDown ? 'warning' : 'notice',
      isDown ? 'check.realserver_down' : 'check.realserver_up',
      message,
      { realserver, service, before, ...(isDown && { error: `${lastError}` }) },
    );
    return `${realserver} is ${verdict}`;
  }

  /**
   * Logs that a probe has reported a new weight for a realserver.
   * @returns a short summary, or null if the realserver is not up, because the weight then has no effect
   */
  logWeightChange(spec: ProbeSpec, { verdict, weight }: CheckState): string | null {
    if (verdict !== 'up') return null;
    const { realserver, service } = this.#formatUsers(spec);
    const weightText = weight === null ? 'its configured weight' : `weight ${weight}`;
    const message = `${realserver} now has ${weightText} in ${shortenNameList(service)}, as reported by check ${describeProbe(spec)}`;
    this.#journal.log('info', 'check.weight_changed', message, { realserver, service });
    return `${realserver} now has ${weightText}`;
  }

  #formatUsers({ key }: ProbeSpec): { readonly realserver: string; readonly service: string } {
    const users = this.#plan().users.get(key) ?? [];
    return {
      realserver: [...new Set(users.map((user) => user.realserver))].join(','),
      service: [...new Set(users.map((user) => user.service))].join(','),
    };
  }
}

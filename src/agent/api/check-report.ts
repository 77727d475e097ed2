/**
 * Every check of every realserver as an agent tells it. Of thousands few have news in a second: the others stay the same objects,
 * which the state stream looks for.
 */

import type { CheckState } from '../../model/status/agent-state.ts';
import type { Standing } from '../checks/health/check-state.ts';
import { dampedRise, isDamped } from '../checks/health/flap-damping.ts';
import { describeProbe, NO_PROBES, type ProbePlan } from '../checks/health/probe-plan.ts';

export interface Judgements {
  readonly plan: ProbePlan;
  readonly standing: (key: string) => Standing | undefined;
  /** On the agent's monotonic clock. */
  readonly nowMs: number;
  /** Epoch ms of a time on the agent's monotonic clock. */
  readonly wallOf: (monotonicMs: number) => number;
}

/** One check of one realserver in one service. */
interface Row {
  readonly key: string;
  readonly subject: Pick<CheckState, 'service' | 'realserver' | 'check'>;
  state: CheckState | undefined;
}

export class CheckReport {
  #plan: ProbePlan = NO_PROBES;
  #rows: readonly Row[] = [];

  checks(judgements: Judgements): CheckState[] {
    if (judgements.plan !== this.#plan) {
      this.#plan = judgements.plan;
      this.#rows = rowsOf(judgements.plan);
    }
    const told: CheckState[] = [];
    for (const row of this.#rows) {
      const now = judgements.standing(row.key);
      if (now === undefined) continue;
      row.state = stateOf(row, now, judgements);
      told.push(row.state);
    }
    return told;
  }
}

function rowsOf({ judged, probes }: ProbePlan): Row[] {
  return judged.flatMap(({ service, realserver, probes: keys }) =>
    keys.flatMap((key): Row[] => {
      const spec = probes.get(key);
      if (spec === undefined) return [];
      return [{ key, subject: { service, realserver, check: describeProbe(spec) }, state: undefined }];
    }),
  );
}

function stateOf({ key, subject, state: before }: Row, now: Standing, { plan, nowMs, wallOf }: Judgements): CheckState {
  const { verdict, sinceMs, lastError, latencyMs, weight, falls, certificateUntil } = now;
  const since = wallOf(sinceMs);
  const spec = plan.probes.get(key);
  const isFlapping = spec !== undefined && isDamped(now, nowMs);
  const isSame =
    before !== undefined &&
    !isFlapping &&
    before.flapping === undefined &&
    before.verdict === verdict &&
    before.since === since &&
    before.lastError === lastError &&
    before.latencyMs === latencyMs &&
    (before.weight ?? null) === weight &&
    before.certificateUntil === certificateUntil;
  if (isSame) return before;
  const wanted = weight === null ? {} : { weight };
  const flapping = isFlapping ? { flapping: { falls, rise: dampedRise(spec.timing, falls) } } : {};
  const certificate = certificateUntil === undefined ? {} : { certificateUntil };
  return { ...subject, verdict, since, lastError, latencyMs, ...wanted, ...certificate, ...flapping };
}

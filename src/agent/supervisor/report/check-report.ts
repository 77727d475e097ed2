/**
 * Builds the list of health check states that the agent reports. Only a few of thousands of checks change in any
 * second. For an unchanged check, the same object is returned again, so the state stream can skip that check.
 */

import type { CheckTiming } from '../../../model/config/checks/shared-keys.ts';
import type { CheckState } from '../../../model/status/agent-state.ts';
import type { CheckState as ProbeState } from '../../checks/health/check-state.ts';
import { computeDampedRise, isFlapping } from '../../checks/health/flap-damping.ts';
import { describeProbe, NO_PROBES, type ProbePlan } from '../../checks/health/probes-from-config.ts';
import { getLatencies, getLoss, type RecentProbes } from '../../checks/health/recent-probes.ts';

export interface CheckSnapshot {
  readonly plan: ProbePlan;
  readonly getState: (key: string) => ProbeState | undefined;
  readonly selfDrains?: { has(service: string, realserver: string): boolean };
  /** The current time on the monotonic clock, in ms. */
  readonly nowMs: number;
  /** Converts monotonic ms to epoch ms. */
  readonly toEpochMs: (monotonicMs: number) => number;
}

/** One check of one realserver in one service. */
interface Row {
  readonly key: string;
  readonly identity: Pick<CheckState, 'service' | 'realserver' | 'port' | 'check'>;
  state: CheckState | undefined;
}

export class CheckReport {
  #plan: ProbePlan = NO_PROBES;
  #rows: readonly Row[] = [];

  build(snapshot: CheckSnapshot): CheckState[] {
    if (snapshot.plan !== this.#plan) {
      this.#plan = snapshot.plan;
      this.#rows = buildRows(snapshot.plan);
    }
    const states: CheckState[] = [];
    for (const row of this.#rows) {
      const current = snapshot.getState(row.key);
      if (current === undefined) continue;
      row.state = buildCheckState(row, current, snapshot);
      states.push(row.state);
    }
    return states;
  }
}

function buildRows({ destinations, probes }: ProbePlan): Row[] {
  const descriptions = new Map([...probes].map(([key, spec]) => [key, describeProbe(spec)]));
  return destinations.flatMap(({ probes: keys, ...destination }) =>
    keys.flatMap((key): Row[] => {
      const check = descriptions.get(key);
      return check === undefined ? [] : [{ key, identity: { ...destination, check }, state: undefined }];
    }),
  );
}

function buildCheckState(
  { key, identity, state: before }: Row,
  current: ProbeState,
  { plan, selfDrains, nowMs, toEpochMs }: CheckSnapshot,
): CheckState {
  const { sinceMs, ranMs, lastError, latencyMs, weight, falls, failures, certificateUntil } = current;
  const since = toEpochMs(sinceMs);
  const ranAt = ranMs === undefined ? null : toEpochMs(ranMs);
  const spec = plan.probes.get(key);
  const role = spec?.check.role;
  const verdict = current.verdict === 'down' ? nameFailure(role, identity, selfDrains) : current.verdict;
  const flaps = spec !== undefined && isFlapping(current, nowMs);
  const isSame =
    before !== undefined &&
    !flaps &&
    before.flapping === undefined &&
    before.verdict === verdict &&
    before.since === since &&
    before.ranAt === ranAt &&
    before.lastError === lastError &&
    before.failures === failures &&
    before.latencyMs === latencyMs &&
    (before.weight ?? null) === weight &&
    before.certificateUntil === certificateUntil;
  if (isSame) return before;
  // Plain assignments are several times faster than spreads, and a shared check rebuilds thousands of rows.
  const { service, realserver, port, check } = identity;
  const state: CheckState = { service, realserver, check, verdict, since, ranAt, lastError, latencyMs };
  if (port !== undefined) state.port = port;
  if (role) state.role = true;
  if (failures !== undefined) state.failures = failures;
  if (weight !== null) state.weight = weight;
  if (certificateUntil !== undefined) state.certificateUntil = certificateUntil;
  if (flaps) state.flapping = describeFlapping(spec.timing, falls);
  if (current.recent !== undefined) addStatistics(state, current.recent);
  return state;
}

function addStatistics(state: CheckState, recent: RecentProbes): void {
  // A role check fails on every replica.
  if (!state.role) state.loss = getLoss(recent);
  const latencies = getLatencies(recent);
  if (latencies === undefined) return;
  state.usualLatencyMs = latencies.usualMs;
  state.worstLatencyMs = latencies.worstMs;
}

function nameFailure(
  isRole: boolean | undefined,
  { service, realserver }: Row['identity'],
  selfDrains: CheckSnapshot['selfDrains'],
): CheckState['verdict'] {
  if (isRole) return 'no-role';
  return selfDrains?.has(service, realserver) ? 'away' : 'down';
}

function describeFlapping(timing: CheckTiming, falls: number): CheckState['flapping'] {
  return { falls, rise: computeDampedRise(timing, falls), ...(timing.flapDamping === false && { undamped: true }) };
}

import { describe, expect, it } from 'vitest';
import {
  type CheckState,
  createCheckState,
  updateCheckState,
} from '../../../../src/agent/checks/health/check-state.ts';
import { computeDampedRise, isFlapping } from '../../../../src/agent/checks/health/flap-damping.ts';
import type { CheckTiming } from '../../../../src/model/config/checks/shared-keys.ts';

const TIMING: CheckTiming = { intervalMs: 5_000, timeoutMs: 2_000, retries: 0, retryDelayMs: 0, rise: 2, warmupMs: 0 };

function applyResult(state: CheckState, ok: boolean, atMs = state.nextMs): CheckState {
  const result = ok ? ({ ok, latencyMs: 1 } as const) : ({ ok, latencyMs: 1, error: 'no' } as const);
  return updateCheckState(state, TIMING, result, atMs, atMs);
}

/**
 * Applies one failure and then successes until the check is up.
 * @returns the new state and the number of successes needed
 */
function failAndRecover(state: CheckState): [CheckState, number] {
  let now = applyResult(state, false);
  let successes = 0;
  for (; now.verdict === 'down'; successes++) now = applyResult(now, true);
  return [now, successes];
}

describe('a realserver that flaps', () => {
  it('needs twice as many successes after each failure', () => {
    let state = createCheckState('up', TIMING, 0, 0);
    const needed = [1, 2, 3, 4, 5, 6, 7].map(() => {
      const [next, successes] = failAndRecover(state);
      state = next;
      return successes;
    });
    expect(needed).toEqual([2, 4, 8, 16, 32, 60, 60]);
  });

  it('is no longer damped after being up for five minutes', () => {
    const [once] = failAndRecover(createCheckState('up', TIMING, 0, 0));
    const [twice] = failAndRecover(once);
    expect(isFlapping(twice, twice.sinceMs + 299_999)).toBe(true);
    expect(isFlapping(twice, twice.sinceMs + 300_000)).toBe(false);
    const early = applyResult(twice, false, twice.sinceMs + 299_999);
    const late = applyResult(twice, false, twice.sinceMs + 300_000);
    expect([early.falls, late.falls]).toEqual([3, 1]);
    expect([isFlapping(early, early.sinceMs + 9e9), isFlapping(late, late.sinceMs)]).toEqual([true, false]);
  });

  it('comes up on its successes so far when damping is turned off', () => {
    let state = createCheckState('up', TIMING, 0, 0);
    for (const _time of [1, 2, 3]) [state] = failAndRecover(state);
    let now = applyResult(state, false);
    for (const _time of [1, 2, 3]) now = applyResult(now, true);
    expect([now.verdict, computeDampedRise(TIMING, now.falls)]).toEqual(['down', 16]);
    const result = { ok: true, latencyMs: 1 } as const;
    expect(updateCheckState(now, TIMING, result, now.nextMs, now.nextMs, false)).toMatchObject({
      verdict: 'up',
      falls: 4,
    });
  });

  it('needs at least `rise` successes, and beyond that at most five minutes of probes', () => {
    expect(computeDampedRise({ rise: 200, intervalMs: 5_000 }, 4)).toBe(200);
    expect(computeDampedRise({ rise: 0, intervalMs: 60_000 }, 50)).toBe(5);
    expect(computeDampedRise({ rise: 2, intervalMs: 600_000 }, 50)).toBe(2);
  });
});

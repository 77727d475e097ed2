import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  type CheckState,
  combineStatuses,
  createCheckState,
  type HealthStatus,
  type ProbeResult,
  updateCheckState,
} from '../../../../src/agent/checks/health/check-state.ts';
import type { CheckTiming } from '../../../../src/model/config/checks/shared-keys.ts';

const TIMING: CheckTiming = {
  intervalMs: 5_000,
  timeoutMs: 2_000,
  retries: 2,
  retryDelayMs: 1_000,
  rise: 2,
  warmupMs: 5_000,
};

/** Applies results in order, each at its due time and taking `tookMs`. `+` is a success and `-` is a failure. */
function play(start: HealthStatus, results: string, timing: CheckTiming = TIMING, tookMs = 10): CheckState[] {
  let state = createCheckState(start, timing, 0, 0);
  return [...results].map((sign) => {
    const startedMs = state.nextMs;
    const result =
      sign === '+' ? ({ ok: true, latencyMs: 1 } as const) : ({ ok: false, latencyMs: 1, error: 'no' } as const);
    state = updateCheckState(state, timing, result, startedMs, startedMs + tookMs);
    return state;
  });
}

const letters = (states: CheckState[]): string => states.map(({ verdict }) => verdict[0]).join('');

describe('the status of a check', () => {
  it.each<[string, HealthStatus, string, string, Partial<CheckTiming>?]>([
    ['the first success decides', 'unknown', '+', 'u'],
    ['the first failure decides', 'unknown', '-', 'd'],
    ['goes down after 1 + retries consecutive failures', 'up', '---', 'uud'],
    ['a success resets the failure count', 'up', '--+--+---', 'uuuuuuuud'],
    ['goes up after `rise` consecutive successes', 'down', '++', 'du'],
    ['a failure resets the success count', 'down', '+-+-++', 'dddddu'],
    ['no retries: one failure is enough', 'up', '-', 'd', { retries: 0 }],
    ['rise 1: one success is enough', 'down', '+', 'u', { rise: 1 }],
    ['rise 0 means 1', 'down', '+', 'u', { rise: 0 }],
    ['`rise` applies after an initial failure', 'unknown', '-++', 'ddu'],
  ])('%s', (_title, start, results, verdicts, timing = {}) => {
    expect(letters(play(start, results, { ...TIMING, ...timing }))).toBe(verdicts);
  });

  it('is down within interval + (1 + retries) × timeout + retries × retry delay when the target hangs', () => {
    const [first] = play('up', '+');
    let state = first!;
    const diedMs = 1;
    while (state.verdict === 'up') {
      const startedMs = state.nextMs;
      const endedMs = startedMs + TIMING.timeoutMs;
      state = updateCheckState(state, TIMING, { ok: false, latencyMs: 2_000, error: 'x' }, startedMs, endedMs);
    }
    expect(state.sinceMs - diedMs).toBeLessThanOrEqual(5_000 + 3 * 2_000 + 2 * 1_000);
  });

  it('retries a failure early, and confirms a recovery at the normal interval', () => {
    expect(play('up', '---').map(({ nextMs }) => nextMs)).toEqual([1_010, 2_020, 7_020]);
    expect(play('down', '++').map(({ nextMs }) => nextMs)).toEqual([5_000, 10_000]);
  });

  it('keeps its interval regardless of probe duration, and never overlaps probes', () => {
    expect(play('up', '++', TIMING, 1_500).map(({ nextMs }) => nextMs)).toEqual([5_000, 10_000]);
    expect(play('up', '+', { ...TIMING, intervalMs: 100 }, 1_500).map(({ nextMs }) => nextMs)).toEqual([1_500]);
  });

  it('keeps the last error until it is up again, and the latency of the last success', () => {
    expect(play('down', '-+').map(({ lastError, latencyMs }) => [lastError, latencyMs])).toEqual([
      ['no', null],
      ['no', 1],
    ]);
    expect(play('down', '-++').at(-1)).toMatchObject({ verdict: 'up', lastError: null });
  });

  it('counts the failed probes, also those that change no status', () => {
    expect(play('up', '+-+--').map(({ failures }) => failures)).toEqual([undefined, 1, 1, 2, 3]);
  });

  it('keeps the weight set by the last success through later failures', () => {
    const next = (state: CheckState, result: ProbeResult) => updateCheckState(state, TIMING, result, 0, 0);
    const failed = { ok: false, latencyMs: 1, error: 'no' } as const;
    const first = createCheckState('up', TIMING, 0, 0);
    const weighed = next(first, { ok: true, latencyMs: 1, weight: 7 });
    expect([first.weight, weighed.weight, next(weighed, failed).weight]).toEqual([null, 7, 7]);
    expect(next(weighed, { ok: true, latencyMs: 1, weight: 0 })).toMatchObject({
      verdict: 'up',
      weight: 0,
    });
    expect(next(weighed, { ok: true, latencyMs: 1 }).weight).toBeNull();
  });

  it('starts after a random part of the warmup', async () => {
    await fc.assert(
      fc.property(fc.double({ min: 0, max: 0.999, noNaN: true }), (random) => {
        const { nextMs } = createCheckState('unknown', TIMING, 100, random);
        expect(nextMs).toBeGreaterThanOrEqual(100);
        expect(nextMs).toBeLessThan(5_100);
      }),
    );
  });

  it('changes only after enough consecutive results, for any sequence', async () => {
    const timing = fc.record({
      intervalMs: fc.integer({ min: 100, max: 10_000 }),
      timeoutMs: fc.constant(100),
      retries: fc.integer({ min: 0, max: 4 }),
      retryDelayMs: fc.integer({ min: 0, max: 2_000 }),
      rise: fc.integer({ min: 1, max: 4 }),
      warmupMs: fc.constant(0),
    });
    await fc.assert(
      fc.property(timing, fc.array(fc.constantFrom('+', '-'), { maxLength: 60 }), (given, results) => {
        const verdicts: HealthStatus[] = ['up', ...play('up', results.join(''), given).map(({ verdict }) => verdict)];
        for (const [index, verdict] of verdicts.entries()) {
          if (verdict === (verdicts[index - 1] ?? 'up')) continue;
          const row = verdict === 'down' ? '-'.repeat(1 + given.retries) : '+'.repeat(given.rise);
          expect(results.slice(0, index).join('').endsWith(row)).toBe(true);
        }
      }),
    );
  });
});

it.each<[HealthStatus[], HealthStatus]>([
  [[], 'up'],
  [['up', 'up'], 'up'],
  [['up', 'unknown'], 'unknown'],
  [['unknown', 'down', 'up'], 'down'],
])('the statuses %j combine to %s', (verdicts, verdict) => expect(combineStatuses(verdicts)).toBe(verdict));

it('retries the first failure of a realserver that starts as up', () => {
  const failure = { ok: false, latencyMs: 1, error: 'no' } as const;
  let state: CheckState = { ...createCheckState('unknown', TIMING, 0, 0), startsUp: true };
  const verdicts = [1, 2, 3].map(() => {
    state = updateCheckState(state, TIMING, failure, state.nextMs, state.nextMs);
    return state.verdict;
  });
  expect(verdicts).toEqual(['unknown', 'unknown', 'down']);
});

it('needs only `rise` successes after every failure if flap damping is off', () => {
  const timing = { ...TIMING, retries: 0, rise: 1 };
  expect(letters(play('up', '-+-+', timing))).toBe('dudd');
  expect(letters(play('up', '-+-+', { ...timing, flapDamping: false }))).toBe('dudu');
});

import { describe, expect, it } from 'vitest';
import type { ProbeResult } from '../../../src/agent/checks/health/check-state.ts';
import { getNextDeadline } from '../../../src/agent/checks/health/probe-deadline.ts';
import { buildProbePlan } from '../../../src/agent/checks/health/probes-from-config.ts';
import { Prober } from '../../../src/agent/checks/prober.ts';
import { buildStoredConfig } from '../../bench/director/topology.ts';
import { FakeClock } from '../kernel/fakes/fake-clock.ts';

class CountingClock extends FakeClock {
  timersSet = 0;

  override setTimer(atMs: number, fn: () => void): () => void {
    this.timersSet += 1;
    return super.setTimer(atMs, fn);
  }
}

/** Starts probes with an interval of one second. They finish only when the test calls `pass`. */
function startProber(count: number, check = '{ tcp: 80 }', random = () => 0.5, probe = undefined) {
  const clock = new CountingClock();
  const open: ((result: ProbeResult) => void)[] = [];
  let started = 0;
  const prober = new Prober({
    clock,
    random,
    createProbe: () => (signal) => {
      started += 1;
      return probe?.(signal) ?? new Promise((resolve) => open.push(resolve));
    },
    shouldDamp: () => true,
    onHealthChange: () => {},
    onWeightChange: () => {},
  });
  const stored = buildStoredConfig({ services: 1, realservers: count, check, distinct: true });
  const plan = buildProbePlan(stored.config, 'lb1');
  prober.configure(plan);
  return {
    clock,
    prober,
    plan,
    started: () => started,
    /** Completes the running probes successfully and waits for their callbacks. */
    async pass(): Promise<void> {
      for (const settle of open.splice(0)) settle({ ok: true, latencyMs: 1 });
      await new Promise((resolve) => setImmediate(resolve));
    },
  };
}

/** Returns a random source that spreads `count` probes evenly over the first second. */
function spreadEvenly(count: number): () => number {
  let drawn = 0;
  return () => drawn++ / count;
}

describe('a probe with `suspect`', () => {
  async function startSecondProbe(check = '{ tcp: 80, suspect: true }') {
    const running = startProber(1, check, () => 0);
    running.clock.advance(0);
    await running.pass();
    running.clock.advance(1_000);
    const [key] = running.plan.probes.keys();
    return { ...running, getState: () => running.prober.getState(key) };
  }

  it('is late after 420 ms, until it passes', async () => {
    const { clock, pass, getState } = await startSecondProbe();
    clock.advance(410);
    expect(getState().doubt).toBeUndefined();
    clock.advance(15);
    expect(getState()).toMatchObject({ verdict: 'up', doubt: 'late', contraryResults: 0 });
    await pass();
    expect(getState().doubt).toBe('slow');
    clock.advance(600);
    await pass();
    expect(getState().doubt).toBeUndefined();
  });

  it('still ends at its timeout', async () => {
    const { clock, getState } = await startSecondProbe();
    clock.advance(2_490);
    expect(getState().doubt).toBe('late');
    clock.advance(20);
    expect(getState()).toMatchObject({ verdict: 'up', doubt: 'failed', contraryResults: 1 });
  });

  it('is not late because this process has stalled', () => {
    const { plan } = startProber(1, '{ tcp: 80, suspect: true }');
    const run = { startedMs: 0, deadline: { kind: 'due', atMs: 400 } };
    expect(getNextDeadline([...plan.probes.values()][0], run, 1_500, [])).toEqual({ kind: 'late', atMs: 1_520 });
  });

  it('is never late without the key', async () => {
    const { clock, getState } = await startSecondProbe('{ tcp: 80 }');
    clock.advance(2_600);
    expect(getState().contraryResults).toBe(1);
    expect(getState().doubt).toBeUndefined();
  });
});

describe('the prober', () => {
  it('coalesces probes that are due at nearly the same time and keeps their rate', async () => {
    const { clock, started, pass } = startProber(500, '{ tcp: 80 }', spreadEvenly(500));
    let wakes = 0;
    for (; clock.nextAtMs()! < 5_000; wakes++) {
      clock.advance(clock.nextAtMs()! - clock.now());
      await pass();
    }
    expect(wakes).toBeLessThanOrEqual(110);
    expect(started()).toBeGreaterThanOrEqual(2_500);
    expect(started()).toBeLessThanOrEqual(2_532);
  });

  it.each([
    ['at most one batch', 2_000, '{ tcp: 80 }', 32],
    ['by at most a twentieth of their interval', 100, '{ tcp: 80, interval: 200ms, warmup: 1s }', 2],
    ['never script probes', 100, '{ script: [/bin/true] }', 1],
  ])('starts probes early: %s', (_title, count, check, together) => {
    const { clock, started } = startProber(count, check, spreadEvenly(count));
    clock.advance(0);
    expect(started()).toBe(together);
    clock.advance(999);
    expect(started()).toBe(Math.min(count, 1_000));
  });

  it('runs each probe at its interval, with one timer for probes that are due together', async () => {
    const { clock, started, pass } = startProber(100);
    clock.advance(500);
    expect(started()).toBe(100);
    await pass();
    expect(clock.nextAtMs()).toBe(1_500);
    expect(clock.timersSet).toBe(3);
    clock.advance(999);
    expect(started()).toBe(100);
    clock.advance(1);
    expect(started()).toBe(200);
  });

  it('runs at most 1,000 probes at once and starts the rest when they finish', async () => {
    const { clock, started, pass } = startProber(1_500);
    clock.advance(600);
    expect(started()).toBe(1_000);
    expect(clock.nextAtMs(), 'only the timeout is scheduled').toBe(2_500);
    await pass();
    clock.advance(0);
    expect(started()).toBe(1_500);
    expect(clock.nextAtMs()).toBe(1_500);
  });

  it('does not delay other probes behind UDP probes that expect no reply', () => {
    const { clock, prober, plan, started } = startProber(2_500, '{ udp: hello }');
    const others = buildProbePlan(
      buildStoredConfig({ services: 1, realservers: 300, check: '{ tcp: 80 }', distinct: true }).config,
      'lb1',
    );
    clock.advance(600);
    expect(started()).toBe(2_000);
    prober.configure({ ...plan, probes: new Map([...plan.probes, ...others.probes]) });
    clock.advance(600);
    expect(started()).toBe(2_300);
  });

  it('runs no probes after stop, and resumes with a new plan', async () => {
    const { clock, prober, started, pass } = startProber(10);
    clock.advance(500);
    prober.stop();
    await pass();
    clock.advance(10_000);
    expect(started()).toBe(10);
    const stored = buildStoredConfig({ services: 1, realservers: 5, check: '{ tcp: 81 }', distinct: true });
    prober.configure(buildProbePlan(stored.config, 'lb1'));
    clock.advance(1_000);
    expect(started()).toBe(15);
  });
});

describe('a faulty probe', () => {
  const CHECK = '{ tcp: 80, timeout: 800ms }';
  const flush = () => new Promise((resolve) => setImmediate(resolve));
  const getState = ({ prober, plan }) => prober.getState([...plan.probes.keys()][0]);
  const fireTimer = ({ clock }) => clock.advance(clock.nextAtMs() - clock.now());

  it('fails soon after its timeout if it hangs, is cancelled, and runs again', () => {
    const signals = [];
    const run = startProber(
      1,
      CHECK,
      () => 0,
      (signal) => void signals.push(signal),
    );
    fireTimer(run);
    fireTimer(run);
    expect(getState(run).ranMs).toBeUndefined();
    fireTimer(run);
    expect(run.clock.now()).toBe(1_300);
    expect(getState(run)).toMatchObject({
      verdict: 'down',
      ranMs: 0,
      lastError: expect.stringContaining('did not finish within 800 ms'),
    });
    expect(signals[0].aborted).toBe(true);
    run.clock.advance(1);
    expect(run.started()).toBe(2);
  });

  it('frees its slot for the probes that wait', () => {
    const run = startProber(1_001, CHECK, () => 0);
    for (let step = 0; step < 3; step++) fireTimer(run);
    run.clock.advance(1_300);
    expect([...run.plan.probes.keys()].filter((key) => run.prober.getState(key).verdict !== 'down')).toEqual([]);
  });

  it('is not suspected only because the process has stalled', async () => {
    const run = startProber(1, CHECK, () => 0);
    fireTimer(run);
    run.clock.stall(60_000);
    run.clock.advance(0);
    await run.pass();
    expect(getState(run).verdict).toBe('up');
  });

  it.each([
    ['throws', () => JSON.parse('{')],
    ['rejects', async () => JSON.parse('{')],
  ])('fails if it %s, and runs again', async (_, probe) => {
    const run = startProber(1, CHECK, () => 0, probe);
    fireTimer(run);
    await flush();
    expect(getState(run)).toMatchObject({
      verdict: 'down',
      lastError: expect.stringContaining('could not run: SyntaxError'),
    });
    fireTimer(run);
    expect(run.started()).toBe(2);
  });
});

it('knows whether results are missing or all checks fail, as probes come and go', async () => {
  const { clock, prober, plan, pass } = startProber(2);
  const read = () => [prober.awaitsFirstResults, prober.failsAll];
  expect(read()).toEqual([true, true]);
  for (let second = 0; second < 5; second++) {
    clock.advance(1_000);
    await pass();
  }
  expect(read()).toEqual([false, false]);
  prober.stop();
  expect(read()).toEqual([false, false]);
  prober.configure(plan, () => ({ verdict: 'down', weight: null, forMs: 0 }));
  expect(read()).toEqual([false, true]);
});

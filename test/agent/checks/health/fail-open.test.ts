import * as fc from 'fast-check';
import { describe, expect, inject, it } from 'vitest';
import {
  computeFailOpenRules,
  type FailOpenState,
  INITIAL_FAIL_OPEN_STATE,
  type RealserverSample,
  updateFailOpen,
} from '../../../../src/agent/checks/health/fail-open.ts';
import { storedConfig, webTopology } from '../../stored-config-fixture.ts';

const RULES = { share: 0.8, windowMs: 7_000, settleMs: 12_000 };
const NAMES = ['a', 'b', 'c', 'd', 'e'];

/**
 * Feeds fail-open with realservers named by letters. Each letter in `down` is down since the first update that listed
 * it.
 */
class FailOpenHarness {
  state: FailOpenState = INITIAL_FAIL_OPEN_STATE;
  readonly #downMs = new Map<string, number>();
  readonly #rules: typeof RULES;
  readonly #names: readonly string[];

  constructor(names = NAMES, rules = RULES) {
    this.#names = names;
    this.#rules = rules;
    this.at(0, '');
  }

  /** @returns the names of the realservers that fail-open keeps in service, or null if it is inactive */
  at(nowMs: number, down: string, recovering = ''): string | null {
    const samples = this.#names.map((name): RealserverSample => {
      if (!down.includes(name)) this.#downMs.delete(name);
      else if (!this.#downMs.has(name)) this.#downMs.set(name, nowMs);
      const verdict = down.includes(name) ? 'down' : 'up';
      return { name, verdict, sinceMs: this.#downMs.get(name) ?? 0, isRecovering: recovering.includes(name) };
    });
    this.state = updateFailOpen(this.state, this.#rules, samples, nowMs);
    return this.state.open === null ? null : [...this.state.open.held].sort().join('');
  }
}

describe('fail-open', () => {
  it('starts when the share fails within the window, and keeps all failed realservers in service', () => {
    const harness = new FailOpenHarness();
    expect([
      harness.at(100, 'a'),
      harness.at(2_000, 'ab'),
      harness.at(4_000, 'abc'),
      harness.at(5_000, 'abcd'),
    ]).toEqual([null, null, null, 'abcd']);
    expect(harness.at(6_000, 'abcde')).toBe('abcde');
  });

  it('does not start when realservers fail one by one over a longer time', () => {
    const harness = new FailOpenHarness();
    for (const [index] of NAMES.entries())
      expect(harness.at(8_000 * (index + 1), 'abcde'.slice(0, index + 1))).toBeNull();
  });

  it('ignores realservers that failed long ago', () => {
    const harness = new FailOpenHarness();
    harness.at(100, 'abc');
    harness.at(60_000, 'abc');
    expect(harness.at(61_000, 'abcde')).toBe('de');
  });

  it('does not start for a single failure', () => {
    expect(new FailOpenHarness(['a']).at(100, 'a')).toBeNull();
    const harness = new FailOpenHarness(['a', 'b']);
    harness.at(100, 'a');
    expect(harness.at(60_000, 'ab')).toBeNull();
  });

  it('does not keep realservers that were never up', () => {
    const down = (name: string): RealserverSample => ({ name, verdict: 'down', sinceMs: 0 });
    expect(updateFailOpen(INITIAL_FAIL_OPEN_STATE, RULES, NAMES.map(down), 1).open).toBeNull();
  });

  it('ends when all realservers have recovered', () => {
    const harness = new FailOpenHarness();
    harness.at(100, 'abcde');
    expect(harness.at(1_000, '')).toBeNull();
  });

  it('drops a dead realserver as soon as the other one is healthy again', () => {
    const harness = new FailOpenHarness(['a', 'b']);
    expect([harness.at(100, 'ab'), harness.at(30_000, 'b'), harness.at(31_000, 'b')]).toEqual(['ab', null, null]);
  });

  it('keeps only the realservers that pass their probes once the failures are below the share', () => {
    const harness = new FailOpenHarness();
    harness.at(100, 'abcde');
    expect([harness.at(30_000, 'abc', 'bc'), harness.at(31_000, 'abc', 'c')]).toEqual(['bc', 'c']);
  });

  it('ends if the recovering realservers are not up within the settle time', () => {
    const harness = new FailOpenHarness();
    harness.at(100, 'abcde');
    expect(harness.at(30_000, 'abcd')).toBe('abcd');
    expect(harness.at(40_000, 'ab', 'ab')).toBe('ab');
    expect(harness.at(51_999, 'ab', 'ab')).toBe('ab');
    expect(harness.at(52_000, 'ab', 'ab')).toBeNull();
    expect(harness.at(53_000, 'ab')).toBeNull();
  });

  it('continues if realservers fail again within the settle time', () => {
    const harness = new FailOpenHarness();
    harness.at(100, 'abcde');
    harness.at(40_000, 'ab', 'ab');
    expect(harness.at(45_000, 'abcd')).toBe('abcd');
    expect(harness.at(55_000, 'ab', 'ab')).toBe('ab');
    expect(harness.at(66_999, 'ab', 'ab')).toBe('ab');
    expect(harness.at(67_000, 'ab', 'ab')).toBeNull();
  });

  it('can start again after it has ended', () => {
    const harness = new FailOpenHarness();
    harness.at(100, 'abcde');
    harness.at(1_000, '');
    expect(harness.at(2_000, 'abcde')).toBe('abcde');
  });

  it('is turned off by a share of 100 %', () => {
    expect(new FailOpenHarness(NAMES, { ...RULES, share: 1 }).at(100, 'abcde')).toBeNull();
  });

  it('takes its times from the slowest check', () => {
    const { config } = storedConfig(webTopology({ ports: [80, 80] }));
    expect(computeFailOpenRules(config.services[0]!)).toEqual({ share: 0.8, windowMs: 10_100, settleMs: 5_200 });
  });

  it('keeps only failing realservers that were up before, and none when all are up', async () => {
    const anyStep = fc.record({ byMs: fc.integer({ min: 0, max: 9_000 }), down: fc.subarray(NAMES) });
    await fc.assert(
      fc.property(fc.array(anyStep, { maxLength: 40 }), (steps) => {
        const harness = new FailOpenHarness();
        const lived = new Set(NAMES);
        let nowMs = 0;
        for (const { byMs, down } of steps) {
          nowMs += byMs;
          const held = harness.at(nowMs, down.join(''));
          for (const name of held ?? '') expect(down.includes(name) && lived.has(name)).toBe(true);
          if (down.length === 0) expect(held).toBeNull();
        }
      }),
      { seed: inject('seed'), numRuns: inject('soak') ? 5_000 : 300 },
    );
  });
});

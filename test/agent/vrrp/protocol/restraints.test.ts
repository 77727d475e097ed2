/** Tests the low priority of an unproven MASTER, and the delay of preemption. */
import { describe, expect, it } from 'vitest';
import { resolveSetups } from '../../../../src/agent/vrrp/protocol/resolve-setups.ts';
import { masterDownMs } from '../../../../src/agent/vrrp/protocol/timer-intervals.ts';
import { address, configuration, instance } from './config-fixtures.ts';
import { RouterDriver } from './router-driver.ts';

const DOWN = masterDownMs(3, 110, 1000);
const [UNPROVEN, NON_PREEMPTING] = [{ isUnproven: true }, { isNonPreempting: true }];

/** The router of director `a`, which has priority 110. */
class TestRouter extends RouterDriver {
  constructor(more = {}) {
    super();
    const host = [{ interface: 'eth1', address: address('10.9.0.1'), prefixLength: 24 }];
    this.dispatch({ type: 'interfaces', interfaces: { eth1: { up: true, addresses: ['10.9.0.1'] } } });
    this.dispatch({
      type: 'config',
      setups: resolveSetups(configuration([instance(more)]), 'a', host).instances,
      found: {},
    });
    this.dispatch({ type: 'ready' });
  }

  restrain(restraint) {
    return this.dispatch({ type: 'restraints', restraints: restraint ? { public: restraint } : {} });
  }

  receive(priority) {
    const advertisement = { version: 3, vrid: 51, priority, addresses: ['10.9.0.100'], advertIntervalMs: 1000 };
    return this.dispatch({ type: 'advertisement', instance: 'public', advertisement, source: '10.9.0.2' });
  }

  hearUntil(endMs, priority) {
    while (this.nowMs < endMs && this.state === 'BACKUP') this.receive(priority).until(this.nowMs + 1_000);
    return this;
  }

  get state() {
    return this.router.instances.public.state;
  }

  get priorities() {
    return [...new Set(this.effects.flatMap(({ advertisement }) => advertisement?.priority ?? []))];
  }
}

it('the winner announces once more at the final advertisement, but not at each one of a lasting split brain', () => {
  const router = new TestRouter().until(20_000);
  const countAnnouncements = () => router.effects.filter(({ type }) => type === 'announce').length;
  const before = countAnnouncements();
  router.receive(11).until(20_010).receive(11);
  expect(countAnnouncements()).toBe(before + 2);
  router.until(21_000).receive(11).until(22_000).receive(11);
  expect(countAnnouncements()).toBe(before + 2);
});

describe('an unproven instance', () => {
  it('serves in time when it is alone, and yields to a lower priority without ever sending its own', () => {
    const router = new TestRouter().restrain(UNPROVEN).until(DOWN);
    expect(router.state).toBe('MASTER');
    router.until(20_000).receive(100);
    expect([router.state, router.priorities]).toEqual(['BACKUP', [11]]);
    expect(router.router.instances.public.cause).toMatch(/priority 100, local priority is 11 \(lowered/);
  });

  it('announces its VIPs only when nobody has answered its advertisement', () => {
    const countRounds = ({ effects }) => effects.flatMap(({ type, rounds }) => (type === 'announce' ? rounds : []));
    const start = () => new TestRouter().restrain(UNPROVEN);
    expect(countRounds(start().until(DOWN + 61_000))).toEqual([5, 5, 1]);
    for (const [dueMs, rounds] of [
      [0, []],
      [5_000, [5]],
      [60_000, [5, 5]],
    ]) {
      const router = start().until(DOWN + dueMs + 50);
      expect(countRounds(router.receive(100).until(router.nowMs + 1_000))).toEqual(rounds);
    }
  });

  it.each([10, 100, 10_000])('still announces when it is alone and advertises every %i ms', (advertIntervalMs) => {
    const { effects } = new TestRouter({ advertIntervalMs }).restrain(UNPROVEN).until(50_000);
    expect(effects.flatMap(({ type, rounds }) => (type === 'announce' ? rounds : []))).toEqual([5, 5]);
  });

  it('announces nothing if an old advertisement with a lower priority arrives just before a current one', () => {
    const countAfter = (...priorities) => {
      const router = new TestRouter().restrain(UNPROVEN).until(DOWN + 10_000);
      const before = router.effects.length;
      for (const priority of priorities) router.receive(priority).until(router.nowMs + 5);
      const effects = router.until(router.nowMs + 1_000).effects.slice(before);
      return effects.flatMap(({ type, rounds }) => (type === 'announce' ? rounds : []));
    };
    expect(countAfter(10, 10, 100)).toEqual([]);
    expect(countAfter(10, 10)).toEqual([5]);
  });

  it('wins against another unproven one, and against any lower priority once it is proven', () => {
    const router = new TestRouter().restrain(UNPROVEN).until(DOWN).receive(10).restrain().receive(100);
    expect([router.state, router.priorities]).toEqual(['MASTER', [11, 110]]);
  });

  it('lowers its priority if the supervisor is late', () => {
    expect(new TestRouter().until(DOWN).restrain(UNPROVEN).receive(100).state).toBe('BACKUP');
  });

  it.each([
    ['a lower MASTER falls silent', {}, (router) => router.receive(100), [11]],
    ['a higher MASTER falls silent', {}, (router) => router.receive(120), [110]],
    ['the MASTER hands over', {}, (router) => router.receive(100).until(500).receive(0), [110]],
    ['it preempts', { preempt: true }, (router) => router.hearUntil(20_000, 100), [110]],
  ])('chooses its priority when %s', (_name, settings, act, expected) => {
    const router = act(new TestRouter(settings).restrain(UNPROVEN)).until(30_000);
    expect([router.state, router.priorities]).toEqual(['MASTER', expected]);
  });
});

describe('a non-preempting instance', () => {
  it('stays BACKUP until the restraint ends, even if its timer was about to expire', () => {
    const router = new TestRouter({ preempt: true }).hearUntil(3_000, 100).receive(100).restrain(NON_PREEMPTING);
    expect(router.until(4_000).hearUntil(30_000, 100).state).toBe('BACKUP');
    expect(router.restrain().hearUntil(40_000, 100).state).toBe('MASTER');
  });

  it('replaces a dead MASTER without delay', () => {
    const router = new TestRouter({ preempt: true }).restrain(NON_PREEMPTING).hearUntil(10_000, 100);
    expect(router.until(9_000 + DOWN - 1).state).toBe('BACKUP');
    expect(router.until(9_000 + DOWN).state).toBe('MASTER');
  });
});

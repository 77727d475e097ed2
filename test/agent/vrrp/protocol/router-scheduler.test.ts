/** Tests that limiting an event to its instances changes the cost and nothing else. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { batchEffects } from '../../../../src/agent/vrrp/protocol/batch-effects.ts';
import { DeadlineQueue } from '../../../../src/agent/vrrp/protocol/deadline-queue.ts';
import type { Effect } from '../../../../src/agent/vrrp/protocol/instance-state.ts';
import { newRouter } from '../../../../src/agent/vrrp/protocol/router.ts';
import { RouterScheduler } from '../../../../src/agent/vrrp/protocol/router-scheduler.ts';
import type { RouterEvent } from '../../../../src/agent/vrrp/protocol/router-state.ts';
import { buildAdvertisement } from '../../../../src/agent/vrrp/protocol/state-transitions.ts';
import { address } from './config-fixtures.ts';
import { configured, history, interfaces, SETUPS } from './random-events.ts';
import { nextDeadlineMs } from './router-queries.ts';
import { stepRouter } from './step-router.ts';

const byInstance = (effects: readonly Effect[]) => effects.toSorted((a, b) => a.instance.localeCompare(b.instance));

const claim = fc.record({
  type: fc.constant('claim' as const),
  interface: fc.constantFrom('eth1', 'eth2'),
  address: fc.constantFrom(...['10.9.0.100', '10.9.1.100', '10.9.0.103', '10.9.0.1', '10.9.0.110'].map(address)),
  mac: fc.constantFrom('02:00:00:00:00:01', '02:00:00:00:00:09'),
});
const lostAddress: RouterEvent = {
  type: 'interfaces',
  interfaces: { eth1: { up: true, addresses: [address('10.9.0.2')] }, eth2: { up: true, addresses: [] } },
};
const extras = fc.array(fc.option(fc.oneof(claim, fc.constant(lostAddress)), { freq: 2 }), { maxLength: 60 });

describe('the scheduler', () => {
  it('gives the same effects, state and deadlines as stepping all instances, and its events replay exactly', async () => {
    const check = ([found, steps], more, probes) => {
      const scheduler = new RouterScheduler(0);
      let [whole, replayed, nowMs] = [newRouter(0), newRouter(0), 0];
      const apply = (input: RouterEvent) => {
        const event = input.type === 'config' && probes ? { ...input, probes, present: [] } : input;
        const [step, expected] = [scheduler.step(event, nowMs), stepRouter(whole, event, nowMs)];
        const replay = stepRouter(replayed, JSON.parse(JSON.stringify(step.event)), nowMs);
        [whole, replayed] = [expected.router, replay.router];
        expect(byInstance(step.effects)).toEqual(byInstance(expected.effects));
        expect(scheduler.table.toRouter()).toEqual(whole);
        expect(scheduler.nextDeadlineMs).toBe(nextDeadlineMs(whole, nowMs));
        expect(JSON.stringify(replay)).toBe(
          JSON.stringify({ router: scheduler.table.toRouter(), effects: step.effects }),
        );
      };
      const wait = (untilMs: number) => {
        for (let due = scheduler.nextDeadlineMs; due !== null && due <= untilMs; due = scheduler.nextDeadlineMs) {
          nowMs = Math.max(nowMs, due);
          apply({ type: 'time' });
        }
        nowMs = untilMs;
      };
      apply(interfaces(true, true));
      apply(configured(found));
      for (const [index, [waitMs, event]] of steps.filter(([, { type }]) => type !== 'stop').entries()) {
        wait(nowMs + Math.min(waitMs, 2_500));
        apply(event);
        wait(nowMs);
        if (more[index]) apply(more[index]);
      }
    };
    await fc.assert(fc.property(history, extras, fc.boolean(), check), { numRuns: 150 });
  });

  describe.each([null, 'all'])('with 300 instances in sync group %s', (syncGroup) => {
    const setups = Array.from({ length: 300 }, (_, index) => ({
      ...SETUPS[2],
      name: `v${index}`,
      preempt: false,
      advertIntervalMs: index === 7 ? 100 : 1000,
      addresses: [{ ...SETUPS[2].addresses[0], address: address(`10.9.${10 + (index >> 8)}.${index & 255}`) }],
      syncGroup,
    }));
    const start = (found: 'absent' | 'fresh') => {
      const scheduler = new RouterScheduler(0);
      scheduler.step(interfaces(true, true), 0);
      scheduler.step({ type: 'config', setups, found: Object.fromEntries(setups.map(({ name }) => [name, found])) }, 0);
      return scheduler;
    };

    it.each([110, 0])('touches one instance for an advertisement with priority %i', (priority) => {
      const scheduler = start('absent');
      const advertisement = buildAdvertisement(scheduler.table.instances.get('v9'), priority);
      const event = { type: 'advertisement', instance: 'v9', advertisement, source: address('10.9.0.1') } as const;
      const { after } = scheduler.step(event, 50);
      expect([...after].map(([name, { advertsReceived }]) => [name, advertsReceived])).toEqual([['v9', 1]]);
    });

    it('touches one instance for its timer', () => {
      const { after, effects } = start('fresh').step({ type: 'time' }, 100);
      expect([[...after.keys()], effects.map(({ type }) => type)]).toEqual([['v7'], ['send']]);
    });

    it('adds and announces all VIPs of a takeover at once, after the advertisements', () => {
      const batched = batchEffects(start('absent').step({ type: 'time' }, 20_000).effects);
      const kinds = batched.map((effect) =>
        'addresses' in effect ? `${effect.type} ${effect.addresses.length}` : effect.type,
      );
      // The VIP of v7 has a shorter lifetime.
      expect(kinds.filter((kind, at) => kind !== kinds[at - 1])).toEqual([
        'send',
        'add-addresses 299',
        'add-addresses 1',
        'announce 300',
        'transition',
      ]);
    });
  });

  it('names only the first faults of the other members of a large sync group', () => {
    const setups = Array.from({ length: 20 }, (_, index) => ({
      ...SETUPS[index === 0 ? 2 : 1],
      name: `v${index}`,
      syncGroup: 'g',
    }));
    const scheduler = new RouterScheduler(0);
    scheduler.step(interfaces(true, false), 0);
    const { faults } = scheduler.step({ type: 'config', setups, found: {} }, 0).after.get('v0');
    expect([faults.length, faults[0], faults[5]]).toEqual([
      6,
      'v1 of sync group g has a fault: interface eth2 is down',
      'and 14 more',
    ]);
  });
});

it('keeps the order of the effects of each instance in a batch', async () => {
  const type = fc.constantFrom('add-addresses', 'delete-addresses', 'silence-addresses', 'unsilence-addresses');
  const effect = fc
    .tuple(type, fc.constantFrom('a', 'b', 'c'))
    .map(([type, instance]) => ({ type, instance, addresses: [instance] }));
  const listTypes = (effects, vip: string) =>
    effects.filter(({ addresses }) => addresses.includes(vip)).map(({ type }) => type);
  await fc.assert(
    fc.property(fc.array(effect), (effects) => {
      for (const vip of 'abc') expect(listTypes(batchEffects(effects), vip)).toEqual(listTypes(effects, vip));
    }),
  );
});

it('keeps the deadlines like a plain list', async () => {
  const change = fc.tuple(fc.nat(20).map(String), fc.option(fc.nat(50)));
  await fc.assert(
    fc.property(fc.array(change, { size: 'medium' }), (changes) => {
      const [queue, model] = [new DeadlineQueue(), new Map<string, number | null>()];
      for (const [name, atMs] of changes) {
        queue.set(name, atMs);
        const running = [...model.set(name, atMs)].filter(([, at]) => at !== null);
        expect(queue.earliestMs).toBe(running.length === 0 ? null : Math.min(...running.map(([, at]) => at)));
        expect(queue.listDue(25).sort()).toEqual(running.flatMap(([one, at]) => (at <= 25 ? one : [])).sort());
      }
    }),
  );
});

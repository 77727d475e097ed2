/** Property tests that send random events to a router and check its invariants after each one. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Effect, FoundAddressState, Instance } from '../../../../src/agent/vrrp/protocol/instance-state.ts';
import { acceptPacket } from '../../../../src/agent/vrrp/protocol/packet-validation.ts';
import { newRouter } from '../../../../src/agent/vrrp/protocol/router.ts';
import type { Router, RouterEvent } from '../../../../src/agent/vrrp/protocol/router-state.ts';
import { step } from '../../../../src/agent/vrrp/protocol/state-machine.ts';
import { encodeAdvertisement } from '../../../../src/agent/wire/vrrp.ts';
import { address } from './config-fixtures.ts';
import { findBrokenInvariant, isStuckWithoutTimer } from './invariants.ts';
import { configured, history, interfaces, SETUPS } from './random-events.ts';
import { nextDeadlineMs } from './router-queries.ts';
import { stepRouter } from './step-router.ts';

/** Applies a sequence of events and passes each step to `check`. */
function play(
  [found, steps]: [FoundAddressState, (readonly [number, RouterEvent])[]],
  check: (step: StepResult) => void,
): void {
  let nowMs = 1000;
  let router = newRouter(nowMs);
  for (const [waitMs, one] of [[0, interfaces(true, true)], [0, configured(found)], ...steps] as [
    number,
    RouterEvent,
  ][]) {
    nowMs += waitMs;
    const before = router;
    const { router: after, effects } = stepRouter(before, one, nowMs);
    router = after;
    check({ before, after, effects, event: one, nowMs });
    if (one.type === 'stop') return; // The process exits here.
  }
}

interface StepResult {
  readonly before: Router;
  readonly after: Router;
  readonly effects: ReturnType<typeof stepRouter>['effects'];
  readonly event: RouterEvent;
  readonly nowMs: number;
}

const label = (item: { readonly interface: string; readonly address: string }): string =>
  `${item.interface} ${item.address}`;

/** A model of the kernel's addresses: `held` on their interfaces, `silent` on the loopback. */
interface Kernel {
  readonly held: Set<string>;
  readonly silent: Set<string>;
}

/** Applies a step's address effects to the kernel model. */
function hold({ held, silent }: Kernel, { effects }: StepResult): void {
  const [adds, removes] = [held.add.bind(held), held.delete.bind(held)];
  const moves: Partial<Record<Effect['type'], readonly ((item: string) => unknown)[]>> = {
    'add-addresses': [adds],
    'delete-addresses': [removes],
    'silence-addresses': [removes, silent.add.bind(silent)],
    'unsilence-addresses': [silent.delete.bind(silent)],
  };
  for (const effect of effects) {
    expect(effect.type).not.toBe('unexpected');
    const labels = 'addresses' in effect && effect.type !== 'probe' ? effect.addresses.map(label) : [];
    for (const move of moves[effect.type] ?? []) for (const item of labels) move(item);
  }
}

/**
 * Checks that a MASTER has all its VIPs and none on the loopback, and that every address in the kernel belongs to an
 * instance.
 */
function checkHolders({ held, silent }: Kernel, { after }: StepResult): void {
  const instances = Object.values(after.instances);
  if (instances.length === 0) return; // Not configured yet, so any addresses are from the previous process.
  const ofMasters = instances.filter(({ state: is }) => is === 'MASTER').flatMap(({ setup }) => setup.addresses);
  expect(ofMasters.filter((master) => !held.has(label(master)))).toEqual([]);
  const known = instances
    .filter(({ holdsAddresses }) => holdsAddresses)
    .flatMap(({ setup }) => setup.addresses.map(label));
  expect([...held].filter((candidate) => !known.includes(candidate))).toEqual([]);
  const lame = instances.filter(({ lameDuck }) => lameDuck !== null).flatMap(({ setup }) => setup.addresses.map(label));
  expect([...silent].filter((candidate) => !lame.includes(candidate))).toEqual([]);
  expect(ofMasters.filter((master) => silent.has(label(master)))).toEqual([]);
}

function checkTransitions({ before, after, effects, event: one }: StepResult): void {
  if (one.type === 'config' || (one.type === 'stop' && !one.release)) return;
  for (const [member, { state: is }] of Object.entries(after.instances)) {
    const hasTransition = effects.some((effect) => effect.type === 'transition' && effect.instance === member);
    if (before.instances[member]?.state !== is) expect(hasTransition).toBe(true);
  }
}

/** Events that have no further effect when they are repeated. */
const IDEMPOTENT_EVENTS: readonly RouterEvent['type'][] = ['config', 'interfaces', 'tracking', 'ready', 'yield'];

describe('after every event', { timeout: 300_000 }, () => {
  const everyStep = (check: (step: StepResult) => void) => fc.assert(fc.property(history, (item) => play(item, check)));

  it('each instance runs exactly the timers of its state, and no sync group is partly MASTER', async () => {
    await everyStep(({ after }) => expect(findBrokenInvariant(after)).toBeUndefined());
  });

  it('a timer is set whenever an instance needs one', async () => {
    await everyStep(({ after, nowMs }) => expect(isStuckWithoutTimer(after, nowMs)).toBe(false));
  });

  it('no event is reported as unexpected', async () => {
    await everyStep(({ effects }) => expect(effects.filter(({ type }) => type === 'unexpected')).toEqual([]));
  });

  it('the next deadline is in the future after at most three time events', async () => {
    await everyStep(({ after, nowMs }) => {
      let router = after;
      for (let turn = 0; turn < 3; turn++) router = stepRouter(router, { type: 'time' }, nowMs).router;
      expect(nextDeadlineMs(router, nowMs) ?? Number.POSITIVE_INFINITY).toBeGreaterThan(nowMs);
    });
  });

  it('repeating an idempotent event has no effects and changes no state', async () => {
    await everyStep(({ after, event: one, nowMs }) => {
      if (!IDEMPOTENT_EVENTS.includes(one.type)) return;
      const again = stepRouter(after, one, nowMs);
      expect(again.effects).toEqual([]);
      expect(again.router).toEqual(after);
    });
  });

  it('repeating an advertisement causes no transition', async () => {
    await everyStep(({ after, event: one, nowMs }) => {
      if (one.type !== 'advertisement') return;
      const { effects } = stepRouter(after, one, nowMs);
      expect(effects.filter(({ type }) => type === 'transition')).toEqual([]);
    });
  });

  it('the addresses in the kernel match the instance states, and every state change is reported', async () => {
    await fc.assert(
      fc.property(history, (item) => {
        const held = item[0] === 'absent' ? [] : SETUPS.flatMap(({ addresses }) => addresses.map(label));
        const kernel: Kernel = { held: new Set(held), silent: new Set() };
        play(item, (step) => {
          hold(kernel, step);
          checkHolders(kernel, step);
          checkTransitions(step);
        });
      }),
    );
  });

  it('an instance with a permanent hold does not become MASTER', async () => {
    await fc.assert(
      fc.property(history, (item) => {
        play(item, ({ before, after, event: each }) => {
          const isHeld = (member: string): boolean =>
            [before, after].every(({ holds }) =>
              holds.some(
                ({ instance: on, untilMs, endsAlone }) =>
                  (on ?? member) === member && untilMs === null && endsAlone === false,
              ),
            );
          for (const [member, { state: is }] of Object.entries(after.instances)) {
            const isNew = before.instances[member] === undefined || each.type === 'config';
            if (is === 'MASTER' && !isNew && isHeld(member)) expect(before.instances[member]?.state).toBe('MASTER');
          }
        });
      }),
    );
  });

  it('an event that is not valid in the current state is reported and changes nothing', async () => {
    await everyStep(({ after, nowMs }) => {
      for (const instance of Object.values(after.instances)) {
        const found = step(instance, { type: 'startup', found: 'absent' }, nowMs);
        const isStalled = found.effects.length > 1;
        // A stall also ends a hand-over that was part of a stop.
        const isNew = instance.state === 'INIT' || (isStalled && instance.handingOver?.towards === 'INIT');
        expect(found.effects.some(({ type }) => type === 'unexpected')).toBe(!isNew);
        if (!isNew && !isStalled) expect(found.instance).toBe(instance);
      }
    });
  });

  it('replaying the step from JSON gives the same state and effects', async () => {
    await fc.assert(
      fc.property(history, (item) => {
        play(item, ({ before, after, effects, event: each, nowMs }) => {
          const again = stepRouter(JSON.parse(JSON.stringify(before)) as Router, each, nowMs);
          expect(JSON.parse(JSON.stringify(again))).toEqual(JSON.parse(JSON.stringify({ router: after, effects })));
        });
      }),
    );
  });
});

/** Starts a router with all instances MASTER. `dispatch` returns the effects of an event. */
function startAsMaster(): {
  dispatch: (event: RouterEvent, atMs: number) => string[];
  getInstance: (name: string) => Instance;
} {
  let router = newRouter(0);
  const dispatch = (routerEvent: RouterEvent, atMs: number): string[] => {
    const stepped = stepRouter(router, routerEvent, atMs);
    router = stepped.router;
    return stepped.effects.map((effect) => `${effect.type} ${effect.instance}`);
  };
  const getInstance = (member: string): Instance => {
    const found = router.instances[member];
    if (found === undefined) throw new Error(`there is no ${member}`);
    return found;
  };
  dispatch(interfaces(true, true), 0);
  dispatch(configured('fresh'), 0);
  return { dispatch, getInstance };
}

const advertEvent = (member: string, priority: number): RouterEvent => ({
  type: 'advertisement',
  instance: member,
  advertisement: {
    version: 3,
    vrid: 51,
    priority,
    addresses: [address('10.9.0.100')],
    advertIntervalMs: 1000,
    authentication: null,
  },
  source: address(member === 'inside' ? '10.9.1.1' : '10.9.0.1'),
});

describe('the hand-over of a sync group', () => {
  it('covers all members with one deadline, and all step down when one sees the successor', () => {
    const { dispatch, getInstance } = startAsMaster();
    expect(dispatch({ type: 'yield', instance: 'inside' }, 100)).toEqual(
      ['public', 'inside'].flatMap((member) => [`send ${member}`, `hand-over ${member}`]),
    );
    expect(getInstance('public').handingOver?.deadlineMs).toBe(getInstance('inside').handingOver?.deadlineMs);
    const effects = dispatch(advertEvent('inside', 110), 700);
    expect(effects).toEqual(
      ['inside', 'public'].flatMap((member) => [`silence-addresses ${member}`, `transition ${member}`]),
    );
    expect([getInstance('public').state, getInstance('inside').state, getInstance('alone').state]).toEqual([
      'BACKUP',
      'BACKUP',
      'MASTER',
    ]);
    expect([getInstance('public').yielded, getInstance('inside').yielded]).toEqual([true, true]);
  });

  it('makes all members announce if one keeps its role against a second MASTER', () => {
    const { dispatch } = startAsMaster();
    expect(dispatch(advertEvent('public', 11), 100)).toEqual(['send public', 'announce public', 'announce inside']);
    expect(dispatch(advertEvent('inside', 11), 900)).toEqual(['send inside', 'announce inside']);
  });

  it('steps down for a second MASTER without announcing if another member has stalled', () => {
    const { dispatch, getInstance } = startAsMaster();
    dispatch({ type: 'time', scope: { instances: ['public'], skipsGroups: true } }, 3_000);
    const effects = dispatch(advertEvent('public', 11), 4_000);
    expect(effects.filter((effect) => effect.startsWith('announce'))).toEqual([]);
    expect([getInstance('public').state, getInstance('inside').state]).toEqual(['BACKUP', 'BACKUP']);
  });

  it('leaves all members MASTER if no peer takes over', () => {
    const { dispatch, getInstance } = startAsMaster();
    dispatch({ type: 'yield', instance: 'public' }, 100);
    const deadlineMs = getInstance('public').handingOver?.deadlineMs ?? 0;
    for (let atMs = 500; atMs <= deadlineMs + 500; atMs += 500) dispatch({ type: 'time' }, atMs);
    for (const member of ['public', 'inside'])
      expect(getInstance(member)).toMatchObject({ state: 'MASTER', handingOver: null });
  });

  it('keeps a working member serving while another member is in FAULT', () => {
    const { dispatch, getInstance } = startAsMaster();
    dispatch(interfaces(true, false), 100);
    expect([getInstance('public').state, getInstance('inside').state]).toEqual(['MASTER', 'FAULT']);
    expect(getInstance('public').handingOver?.towards).toBe('FAULT');
    dispatch(advertEvent('public', 110), 700);
    expect(getInstance('public')).toMatchObject({ state: 'FAULT', lameDuck: { untilMs: 600_700 } });
  });

  it('waits for the successor of every instance during a stop', () => {
    const { dispatch, getInstance } = startAsMaster();
    dispatch({ type: 'stop', release: true }, 100);
    expect(['public', 'inside', 'alone'].map((member) => getInstance(member).state)).toEqual([
      'MASTER',
      'MASTER',
      'MASTER',
    ]);
    dispatch(advertEvent('alone', 110), 200);
    expect(getInstance('alone').state).toBe('INIT');
    dispatch(advertEvent('public', 110), 700);
    expect(['public', 'inside'].map((member) => getInstance(member).state)).toEqual(['INIT', 'INIT']);
  });
});

describe('packets', () => {
  const envelope = { source: address('10.9.0.1'), destination: address('10.9.0.2'), ttl: 255 };
  const [publicSetup] = SETUPS;
  const best = {
    version: 3,
    vrid: 51,
    priority: 255,
    addresses: [address('10.9.0.100')],
    advertIntervalMs: 1000,
    authentication: null,
  } as const;
  const strong = encodeAdvertisement(best, 'pseudo-header', envelope);

  it('are validated in the order of the specification', () => {
    const multicast = { ...publicSetup!, transport: 'multicast' as const };
    const group = address('224.0.0.18');
    const toGroup = encodeAdvertisement(best, 'plain', envelope);
    const seen = [
      acceptPacket({ ...envelope, payload: strong }, [publicSetup!]),
      acceptPacket({ ...envelope, payload: strong, ttl: 60 }, [publicSetup!]),
      acceptPacket({ ...envelope, payload: strong }, [multicast]),
      acceptPacket({ ...envelope, payload: toGroup, destination: group, ttl: 254 }, [multicast]),
      acceptPacket({ ...envelope, payload: toGroup, destination: group }, [multicast]),
      acceptPacket({ ...envelope, payload: toGroup, destination: group }, [publicSetup!]),
      acceptPacket({ ...envelope, payload: toGroup, source: address('10.9.0.2') }, [publicSetup!]),
      acceptPacket({ ...envelope, payload: toGroup, source: address('10.9.0.7') }, [publicSetup!]),
      acceptPacket({ ...envelope, payload: toGroup }, [{ ...publicSetup!, vrid: 99 }]),
      acceptPacket({ ...envelope, payload: toGroup }, [{ ...publicSetup!, version: 2 }]),
    ];
    expect(
      seen.map((acceptance) =>
        'reason' in acceptance ? `${acceptance.verdict} ${acceptance.reason}` : acceptance.verdict,
      ),
    ).toEqual([
      'accepted',
      'accepted',
      'dropped transport',
      'dropped ttl',
      'accepted',
      'dropped transport',
      'dropped own-source',
      'dropped unknown-source',
      'foreign vrid',
      'dropped version-mismatch',
    ]);
  });
});

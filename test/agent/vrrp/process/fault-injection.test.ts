/**
 * Injects seeded random faults into two or three directors. After the faults are repaired, exactly one director must
 * become MASTER within a time limit, and must stay MASTER.
 *
 * The limit is derived as follows. I is the advertisement interval and D the longest master_down. At time T every
 * process is running, every link is up and all delayed packets have arrived. After T, a packet takes at most d.
 *
 * - Several MASTERs at T: each advertises by T + I (or steps down, if it stalled for longer than master_down), and the
 *   lower priority steps down. One is left by T + I + d, which is before T + D.
 * - No MASTER at T: every BACKUP's Active_Down_Timer expires by T + D (one that was in FAULT or is starting sets it at
 *   T), so the first becomes MASTER by then. BACKUPs of equal priority may do so together; d later, only the one with
 *   the highest address is left.
 * - With `preempt: false`, any advertisement resets a BACKUP's timer. If the timer expires first, there is a second
 *   MASTER, which is resolved as above. With `preempt: true`, and for the address owner, a BACKUP of higher priority
 *   lets its timer run and takes over by T + D. No BACKUP takes over later, because each receives an advertisement
 *   every I.
 * - The start gate blocks a BACKUP until its link has been up for G. It is checked every I, so the BACKUP takes over by
 *   T + G + I. A hold that ends by T behaves in the same way, with G = 0.
 *
 * So exactly one MASTER remains by T + max(D, G + I) + 2d, within the documented master_down plus one interval. A
 * preempt_delay causes one more change: the delay starts when the higher priority first receives an advertisement from
 * the lower one (within I), and preemption then proceeds as above.
 *
 * The same holds for a sync group, because directors rank equally in all its members, with one addition. When one member
 * sees its successor, the others send priority 0 on their segments. That sets a third director's timer to its skew time
 * S, even if less time was left. The limit is then T + max(D, G + I) + 2d + S, where S is less than one interval (less
 * than one second in version 2).
 *
 * A hand-over that is running at T may make a lower priority MASTER within the limit. It is then preempted as usual.
 * If the hand-over is cancelled just as the successor takes over, there are two MASTERs for another I, because a
 * successor ignores its predecessor for that long.
 */
import * as fc from 'fast-check';
import { describe, expect, inject, it } from 'vitest';
import { masterDownMs, PROBE_ROUND_MS, skewMs } from '../../../../src/agent/vrrp/protocol/timer-intervals.ts';
import type { Config } from '../../../../src/model/config/config.ts';
import { address, configuration, instance, vip } from '../protocol/config-fixtures.ts';
import { Director, FaultySegment, NO_NOISE } from './faulty-segment.ts';

/** 10,000 runs take several minutes. */
const SOAK_MS = 1_800_000;
const RUNS = inject('soak') ? 10_000 : 100;
const NAMES = ['a', 'b', 'c'] as const;
const RANKS = {
  unequal: [110, 100, 90],
  equal: [100, 100, 100],
  'two equal': [110, 100, 100],
  owner: [100, 255, 90],
};
/** Weight of the tracked script, large enough to change the order of the priorities. */
const WEIGHT = -30;
const VIPS = { public: '10.9.0.100', inside: '10.9.1.100' };

type InjectFault = (segment: FaultySegment, director: Director, forMs: number) => void;

const later = (segment: FaultySegment, forMs: number, fn: () => void): void => {
  segment.clock.setTimer(segment.clock.now() + forMs, fn);
};

/** Stalls, crashes, restarts, stops and holds end after `forMs`. */
const FAULTS: Readonly<Record<string, InjectFault>> = {
  cut: ({ lan }, { name }) => lan.cut.add(name),
  heal: ({ lan, blockedPaths }, { name }) => {
    lan.cut.delete(name);
    for (const pair of [...blockedPaths]) if (pair.includes(name)) blockedPaths.delete(pair);
  },
  'inbound blocked': ({ blockedPaths }, { name }) => {
    for (const other of NAMES) blockedPaths.add(`${other} ${name}`);
  },
  'outbound blocked': ({ blockedPaths }, { name }) => {
    for (const other of NAMES) blockedPaths.add(`${name} ${other}`);
  },
  'link down': (_segment, director) => director.link(false),
  'link up': (_segment, director) => director.link(true),
  'second link down': (_segment, director) => director.link(false, 3),
  'second link up': (_segment, director) => director.link(true, 3),
  stall: (segment, director, forMs) => {
    director.stall();
    later(segment, forMs, () => director.wake());
  },
  crash: (segment, director, forMs) => {
    director.kill();
    later(segment, forMs, () => director.start());
  },
  restart: (segment, director, forMs) => {
    director.stop(false);
    later(segment, forMs, () => director.start());
  },
  stop: (segment, director, forMs) => {
    director.stop(true);
    later(segment, forMs, () => director.start());
  },
  'power off': (segment, director, forMs) => {
    director.powerOff();
    later(segment, forMs, () => director.start());
  },
  yield: (_segment, director) => director.handleMessage({ type: 'yield', instance: 'public' }),
  'address deleted': (_segment, director) => director.deleteAddress(VIPS.public),
  held: (segment, director, forMs) => {
    const untilMs = segment.clock.now() + forMs;
    director.handleMessage({
      type: 'holds',
      holds: [{ instance: null, reason: 'x', untilMs, endsAlone: forMs % 2 === 0 }],
    });
  },
  'script fails': (_segment, director) =>
    director.handleMessage({ type: 'tracking', scripts: { x: 'down' }, services: {} }),
  'script succeeds': (_segment, director) =>
    director.handleMessage({ type: 'tracking', scripts: { x: 'up' }, services: {} }),
};

const scenario = fc.record({
  count: fc.constantFrom(2, 3),
  ranks: fc.constantFrom(...(Object.keys(RANKS) as (keyof typeof RANKS)[])),
  version: fc.constantFrom(2 as const, 3 as const),
  intervalMs: fc.constantFrom(100, 1000),
  transport: fc.constantFrom('unicast' as const, 'multicast' as const),
  preempt: fc.boolean(),
  preemptDelayMs: fc.constantFrom(0, 0, 3000),
  linkUpMs: fc.constantFrom(0, 2000),
  isGroup: fc.boolean(),
  isReversed: fc.boolean(),
  noise: fc.record({
    lost: fc.constantFrom(0, 10, 40, 80),
    doubled: fc.constantFrom(0, 20),
    delayMs: fc.constantFrom(0, 20, 300, 2500),
  }),
  noiseSeed: fc.nat(),
  faults: fc.array(
    fc.record({
      afterMs: fc.integer({ min: 0, max: 4000 }),
      on: fc.constantFrom(...NAMES),
      kind: fc.constantFrom(...Object.keys(FAULTS)),
      forMs: fc.integer({ min: 0, max: 9000 }),
    }),
    { maxLength: 14 },
  ),
});

type Scenario = typeof scenario extends fc.Arbitrary<infer Value> ? Value : never;

/** Version 2 intervals are whole seconds. */
const getIntervalMs = ({ version, intervalMs }: Scenario): number => (version === 2 ? 1000 : intervalMs);

function buildConfig(input: Scenario): Config {
  const speakers = (on: string, net: number) =>
    NAMES.slice(0, input.count).map((director, index) => ({
      director,
      interface: on,
      source: address(`10.9.${net}.${net === 1 && input.isReversed ? 8 - index : index + 1}`),
      priority: RANKS[input.ranks][index] ?? 0,
    }));
  const { version, transport, preempt, preemptDelayMs, linkUpMs } = input;
  const track = { interfaces: [], scripts: [{ name: 'x', weight: WEIGHT }], services: [], files: [] };
  const startAfter = { linkUpMs, verdicts: false };
  const common = {
    version,
    transport,
    preempt,
    preemptDelayMs,
    startAfter,
    track,
    advertIntervalMs: getIntervalMs(input),
  };
  const outside = instance({ ...common, speakers: speakers('eth1', 0) });
  if (!input.isGroup) return configuration([outside]);
  const inside = { name: 'inside', vrid: 52, vips: [vip(VIPS.inside)], speakers: speakers('eth2', 1) };
  const syncGroups = [{ name: 'g', members: ['public', 'inside'], notify: outside.notify, alert: false }];
  return configuration([outside, instance({ ...common, ...inside })], { syncGroups });
}

class Run {
  readonly #segment: FaultySegment;
  readonly #scenario: Scenario;
  readonly #directors: readonly Director[];
  readonly #instances: readonly (keyof typeof VIPS)[];

  constructor(input: Scenario) {
    const config = buildConfig(input);
    this.#scenario = input;
    this.#segment = new FaultySegment(input.noiseSeed);
    this.#segment.isReversed = input.isReversed;
    this.#instances = input.isGroup ? ['public', 'inside'] : ['public'];
    this.#directors = NAMES.slice(0, input.count).map((name, index) => {
      return new Director(this.#segment, name, `10.9.0.${index + 1}`, config);
    });
  }

  play(): void {
    const { noise, faults } = this.#scenario;
    this.#segment.noise = noise;
    for (const { afterMs, on, kind, forMs } of faults) {
      this.#segment.clock.advance(afterMs);
      const director = this.#directors.find(({ name }) => name === on);
      if (director !== undefined) FAULTS[kind]?.(this.#segment, director, forMs);
    }
    this.#repairAll();
    this.#settle();
  }

  /** Repairs all faults. It ends at time T (see the header comment). */
  #repairAll(): void {
    const segment = this.#segment;
    segment.noise = NO_NOISE;
    segment.blockedPaths.clear();
    segment.lan.cut.clear();
    segment.clock.advance(this.#scenario.noise.delayMs);
    for (const director of this.#directors) {
      director.wake();
      director.start();
      director.handleMessage({ type: 'tracking', scripts: { x: 'up' }, services: {} });
      director.handleMessage({ type: 'holds', holds: [] });
      for (const index of [2, 3]) director.link(true, index);
    }
  }

  #settle(): void {
    const { preemptDelayMs, linkUpMs, version, faults, isGroup, ranks } = this.#scenario;
    const preempt = this.#scenario.preempt || ranks === 'owner';
    const intervalMs = getIntervalMs(this.#scenario);
    const lowest = Math.min(...RANKS[this.#scenario.ranks]);
    const downMs = masterDownMs(version, lowest, intervalMs);
    const afterZeroMs = isGroup ? skewMs(version, lowest, intervalMs) : 0;
    const settleMs =
      Math.max(downMs, Math.max(linkUpMs, PROBE_ROUND_MS) + intervalMs) + 2 * NO_NOISE.delayMs + afterZeroMs;
    const wasHandedOver = this.#isHandedOver();
    this.#segment.clock.advance(settleMs);
    // The preemption that preempt_delay postponed may be happening right now.
    if (preemptDelayMs > 0 && this.#masters('public').length > 1) this.#segment.clock.advance(2 * NO_NOISE.delayMs);
    if (wasHandedOver && this.#masters('public').length > 1) this.#segment.clock.advance(intervalMs);
    this.#checkOne('in time');
    if (preempt && preemptDelayMs > 0) {
      this.#segment.clock.advance(preemptDelayMs + intervalMs + settleMs);
      this.#checkOne('after preempt_delay');
    }
    if (preempt && wasHandedOver) {
      this.#segment.clock.advance(settleMs);
      this.#checkOne('after a hand-over');
    }
    if (preempt && !faults.some(({ kind }) => kind === 'yield')) this.#checkRank();
    const before = this.#history().length;
    this.#segment.clock.advance(5 * downMs);
    this.#checkOne('later');
    this.#expect(this.#history().length, before, 'no further transitions');
  }

  #isHandedOver(): boolean {
    const instances = this.#directors.flatMap((director) =>
      this.#instances.flatMap((name) => director.getReport(name) ?? []),
    );
    return instances.some(({ handingOver }) => handingOver !== undefined);
  }

  #checkOne(when: string): void {
    for (const name of this.#instances) {
      const masters = this.#masters(name);
      this.#expect(masters.length, 1, `one MASTER of ${name} ${when}`);
      const holders = this.#directors.filter((director) => director.has(VIPS[name])).map((director) => director.name);
      this.#expect(holders.join(), masters.join(), `only the MASTER has the VIP of ${name} ${when}`);
    }
  }

  #checkRank(): void {
    const best = Math.max(...RANKS[this.#scenario.ranks].slice(0, this.#scenario.count));
    const master = this.#directors.find(({ name }) => this.#masters('public').includes(name));
    this.#expect(master?.getReport()?.priority, best, 'the MASTER has the highest priority');
  }

  #masters(name: string): string[] {
    return this.#directors
      .filter((director) => director.getReport(name)?.state === 'MASTER')
      .map((director) => director.name);
  }

  #expect(seen: unknown, wanted: unknown, what: string): void {
    if (seen === wanted) return;
    const lines = this.#history();
    const fromMs = lines[0]?.at ?? 0;
    const history = lines.map(({ at, text }) => `  ${(at - fromMs).toFixed(3)} ms ${text}`);
    expect.fail(`${what}: expected ${wanted}, got ${seen}\n${history.join('\n')}`);
  }

  #history(): ReturnType<Director['history']> {
    return this.#directors.flatMap((director) => director.history()).sort((left, right) => left.at - right.at);
  }
}

/** Scenarios that have revealed bugs. */
const REGRESSIONS: readonly Scenario[] = [
  // a hands over and does not receive the successor's advertisements; then b hands over too.
  ...[false, true].map(
    (isGroup): Scenario => ({
      count: 2,
      ranks: 'unequal',
      version: 2,
      intervalMs: 100,
      transport: 'unicast',
      preempt: false,
      preemptDelayMs: 0,
      linkUpMs: 0,
      isGroup,
      noise: { lost: 0, doubled: 0, delayMs: 0 },
      noiseSeed: 0,
      faults: [
        { afterMs: 820, on: 'a', kind: 'crash', forMs: 0 },
        { afterMs: 4732, on: 'a', kind: 'inbound blocked', forMs: 0 },
        { afterMs: 2264, on: 'a', kind: 'script succeeds', forMs: 0 },
        { afterMs: 1575, on: 'a', kind: 'yield', forMs: 0 },
        { afterMs: 610, on: 'b', kind: 'yield', forMs: 0 },
      ],
    }),
  ),
  {
    // The MASTER hands over, two peers take over, and it receives the higher priority first.
    count: 3,
    ranks: 'owner',
    version: 2,
    intervalMs: 100,
    transport: 'unicast',
    preempt: false,
    preemptDelayMs: 0,
    linkUpMs: 0,
    isGroup: false,
    noise: { lost: 0, doubled: 0, delayMs: 0 },
    noiseSeed: 0,
    faults: [
      ...[1158, 3931, 891, 3350].map((afterMs) => ({ afterMs, on: 'a', kind: 'cut', forMs: 0 }) as const),
      { afterMs: 1670, on: 'b', kind: 'yield', forMs: 0 },
      { afterMs: 649, on: 'a', kind: 'cut', forMs: 0 },
    ],
  },
  // The same sync group member fails on both directors in quick succession. Both recover at once, or just before the
  // hand-over of the other member times out.
  ...[0, 5021].map(
    (downMs): Scenario => ({
      count: 2,
      ranks: 'unequal',
      version: 2,
      intervalMs: 100,
      transport: 'unicast',
      preempt: false,
      preemptDelayMs: 0,
      linkUpMs: 0,
      isGroup: true,
      noise: { lost: 0, doubled: 0, delayMs: 0 },
      noiseSeed: 0,
      faults: [
        { afterMs: 2646, on: 'a', kind: 'cut', forMs: 0 },
        { afterMs: 7329, on: 'a', kind: 'cut', forMs: 0 },
        { afterMs: 3929, on: 'a', kind: 'link down', forMs: 0 },
        { afterMs: 39, on: 'b', kind: 'link down', forMs: 0 },
        { afterMs: downMs, on: 'a', kind: 'heal', forMs: 0 },
      ],
    }),
  ),
  // A member's link flaps just after the takeover. The group recovers at the moment at which the peer takes over.
  ...[false, true].map(
    (isReversed): Scenario => ({
      isReversed,
      count: 2,
      ranks: 'equal',
      version: 2,
      intervalMs: 100,
      transport: 'unicast',
      preempt: false,
      preemptDelayMs: 0,
      linkUpMs: 0,
      isGroup: true,
      noise: { lost: 0, doubled: 0, delayMs: 0 },
      noiseSeed: 0,
      faults: [
        ...[628, 1829, 3971, 1582].map((afterMs) => ({ afterMs, on: 'a', kind: 'cut', forMs: 0 }) as const),
        { afterMs: 607, on: 'a', kind: 'link down', forMs: 0 },
        { afterMs: 1993, on: 'b', kind: 'second link down', forMs: 0 },
      ],
    }),
  ),
  {
    // Three MASTERs with equal priorities, of which one has lost a tie in only one member when the network recovers.
    count: 3,
    ranks: 'equal',
    version: 2,
    intervalMs: 100,
    transport: 'unicast',
    preempt: false,
    preemptDelayMs: 0,
    linkUpMs: 0,
    isGroup: true,
    isReversed: true,
    noise: { lost: 80, doubled: 0, delayMs: 300 },
    noiseSeed: 442227414,
    faults: [
      { afterMs: 0, on: 'b', kind: 'outbound blocked', forMs: 0 },
      { afterMs: 4879, on: 'a', kind: 'held', forMs: 1 },
      { afterMs: 6731, on: 'a', kind: 'power off', forMs: 0 },
    ],
  },
];

describe('directors under random faults', () => {
  it(
    `converge to one stable MASTER in time (${RUNS} runs)`,
    async () => {
      await fc.assert(
        fc.property(scenario, (input) => new Run(input).play()),
        { numRuns: RUNS, examples: REGRESSIONS.map((input): [Scenario] => [input]) },
      );
    },
    SOAK_MS,
  );
});

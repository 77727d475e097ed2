import * as fc from 'fast-check';
import { describe, expect, inject, it } from 'vitest';
import { aheadMs, incrementSequence, isAfter, sequenceAt } from '../../../../src/agent/vrrp/protocol/hmac-sequence.ts';
import { nextSequence, type SigningClock } from '../../../../src/agent/vrrp/protocol/hmac-signing-clock.ts';
import {
  checkFreshness,
  getSetBackThresholdMs,
  restoreSenderState,
  type SenderState,
} from '../../../../src/agent/vrrp/protocol/replay-protection.ts';

const SOAK_MS = 300_000;
const WALL = 1_795_000_000_000;
const TOLERANCE = { windowMs: 5_000, intervalMs: 1_000, setBackMs: getSetBackThresholdMs(true, 5_000) };
const at = (ms: number) => ({ nowMs: ms, wallMs: WALL + ms });

function verdict(sender: SenderState | undefined, sequence: bigint, ms = 0): string {
  const result = checkFreshness(sender, sequence, at(ms), TOLERANCE);
  if (result.fresh) return 'fresh';
  return `${result.reason}${result.isAlive ? ', alive' : ''}`;
}
/** Returns the state of a sender from which one advertisement was accepted at time 0. */
function knownSender(aheadByMs = 0): SenderState {
  const sequence = sequenceAt(WALL + aheadByMs);
  const { sender } = checkFreshness(restoreSenderState(WALL + aheadByMs - 1, 0), sequence, at(0), TOLERANCE);
  return sender!;
}

describe('a sequence number', () => {
  it('consists of seconds, fraction and counter, and compares correctly across the wrap', () => {
    expect(sequenceAt(1_500)).toBe(0x0000_0001_8000_0000n);
    const last = 2n ** 64n - 1n;
    expect([
      incrementSequence(last),
      isAfter(incrementSequence(last), last),
      isAfter(last, incrementSequence(last)),
    ]).toEqual([0n, true, false]);
    expect(aheadMs(sequenceAt(2 ** 32 * 1000 + 2_000), 2 ** 32 * 1000 - 1_000)).toBeCloseTo(3_000, 0);
  });

  it('converts to a time offset that is accurate to one tick', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 0, max: 4e12 }), fc.integer({ min: -1e9, max: 1e9 }), (ms, by) => {
        expect(Math.abs(aheadMs(sequenceAt(ms + by), ms) - by)).toBeLessThan(0.05);
      }),
    );
  });
});

describe('an advertisement from a new sender', () => {
  it.each([
    [0, 'fresh'],
    [4_999, 'fresh'],
    [-4_999, 'fresh'],
    [5_001, 'hmac-stale, alive'],
    [-5_001, 'hmac-stale, alive'],
    [3_600_000, 'hmac-stale, alive'],
  ])('%d ms ahead of our wall clock is %s', (ahead, expected) => {
    expect(verdict(undefined, sequenceAt(WALL + ahead))).toBe(expected);
  });

  it('outside the window proves that the sender is alive only once per sequence number', () => {
    const sequence = sequenceAt(WALL - 60_000);
    const { sender } = checkFreshness(undefined, sequence, at(0), TOLERANCE);
    expect(verdict(sender, sequence)).toBe('hmac-stale');
    expect(verdict(sender, incrementSequence(sequence))).toBe('hmac-stale, alive');
    expect(verdict(sender, sequenceAt(WALL))).toBe('fresh');
  });
});

describe('an advertisement from a known sender', () => {
  it.each([
    ['is a replay if it repeats the last sequence number', sequenceAt(WALL), 0, 'hmac-replayed'],
    ['is a replay if it has an earlier sequence number', sequenceAt(WALL) - 1n, 0, 'hmac-replayed'],
    ['is fresh if it has the next sequence number', sequenceAt(WALL) + 1n, 0, 'fresh'],
    ['is fresh if it is sent and received a second later', sequenceAt(WALL + 1_000), 1_000, 'fresh'],
    ['is a replay if it repeats the last sequence number an hour later', sequenceAt(WALL), 3_600_000, 'hmac-replayed'],
    ['is stale if it was delayed by an hour', sequenceAt(WALL + 1), 3_600_000, 'hmac-stale, alive'],
  ])('%s', (_name, sequence, ms, expected) => {
    expect(verdict(knownSender(), sequence, ms)).toBe(expected);
  });

  it('is checked against the monotonic clock, so local wall-clock steps do not matter', () => {
    const later = sequenceAt(WALL + 2_000);
    for (const wallMs of [WALL - 86_400_000, WALL, WALL + 86_400_000])
      expect(checkFreshness(knownSender(), later, { nowMs: 2_000, wallMs }, TOLERANCE).fresh).toBe(true);
  });

  it('is accepted 1.5 intervals after a clock that was far ahead has been corrected', () => {
    const far = { ...knownSender(), lastSequence: sequenceAt(WALL + 86_400_000), offsetMs: WALL + 86_400_000 };
    expect(verdict(far, sequenceAt(WALL + 1_000), 1_000)).toBe('hmac-replayed');
    expect(verdict(far, sequenceAt(WALL + 1_500), 1_500)).toBe('fresh');
    const hour = { ...knownSender(), lastSequence: sequenceAt(WALL + 3_600_000), offsetMs: WALL + 3_600_000 };
    expect(verdict(hour, sequenceAt(WALL + 1_500), 1_500)).toBe('hmac-replayed');
  });

  it('is still rejected as a replay after later packets have moved beyond the window', () => {
    let sender: SenderState | undefined;
    for (const ahead of [0, 1_501, 6_501]) {
      const result = checkFreshness(sender, sequenceAt(WALL + ahead), at(0), TOLERANCE);
      expect(result.fresh).toBe(true);
      sender = result.sender;
    }
    expect(verdict(sender, sequenceAt(WALL), 1_500)).toBe('hmac-replayed');
  });

  it('is accepted after a keepalived sender steps back by more than the window', () => {
    const foreign = { ...TOLERANCE, setBackMs: getSetBackThresholdMs(false, TOLERANCE.windowMs) };
    const isAccepted = (aheadBy: number): boolean =>
      checkFreshness(
        { ...knownSender(), lastSequence: sequenceAt(WALL + aheadBy), offsetMs: WALL + aheadBy },
        sequenceAt(WALL + 1_500),
        at(1_500),
        foreign,
      ).fresh;
    expect([isAccepted(3_000), isAccepted(6_000), isAccepted(7_000)]).toEqual([false, false, true]);
  });

  it(
    'is never accepted twice, in any order and with any timing',
    async () => {
      const arrival = fc.record({
        sent: fc.integer({ min: -20_000, max: 20_000 }),
        afterMs: fc.integer({ min: 0, max: 3_000 }),
      });
      await fc.assert(
        fc.property(fc.array(arrival, { maxLength: 60 }), (arrivals) => {
          let [ms, sender] = [0, undefined as SenderState | undefined];
          const accepted = new Set<bigint>();
          for (const { sent, afterMs } of arrivals) {
            ms += afterMs;
            const sequence = sequenceAt(WALL + sent);
            const result = checkFreshness(sender, sequence, at(ms), TOLERANCE);
            if (result.fresh) expect(accepted.has(sequence)).toBe(false);
            if (result.fresh) accepted.add(sequence);
            sender = result.sender;
          }
        }),
        { numRuns: inject('soak') ? 100_000 : 3_000, seed: inject('seed') },
      );
    },
    SOAK_MS,
  );
});

/** A sender and a receiver, each with an adjustable wall clock. */
class Pair {
  readonly #tolerance: typeof TOLERANCE;
  readonly #sent: bigint[] = [];
  #nowMs = 0;
  #walls: readonly [number, number] = [WALL, WALL];
  #clock: SigningClock | undefined;
  #sender: SenderState | undefined;

  constructor(intervalMs: number) {
    this.#tolerance = { ...TOLERANCE, windowMs: Math.max(3 * intervalMs, 5_000), intervalMs };
  }

  /** Steps the wall clocks, but only after the first advertisement, which requires synchronised clocks. */
  set(sender: number, receiver: number): void {
    if (this.#sender !== undefined) this.#walls = [this.#walls[0] + sender, this.#walls[1] + receiver];
  }

  send(): void {
    this.#nowMs += this.#tolerance.intervalMs;
    const moment = { nowMs: this.#nowMs, wallMs: this.#walls[0] + this.#nowMs };
    const next = nextSequence(this.#clock, moment, this.#tolerance.windowMs, true);
    this.#clock = next.clock;
    this.#sent.push(next.sequence);
  }

  /**
   * Delivers the last advertisement sent.
   * @returns whether it was accepted
   */
  receive(): boolean {
    const moment = { nowMs: this.#nowMs, wallMs: this.#walls[1] + this.#nowMs };
    const result = checkFreshness(this.#sender, this.#sent.at(-1)!, moment, this.#tolerance);
    this.#sender = result.sender;
    return result.fresh;
  }

  /** Restarts the sender (0) or the receiver (1) from its saved clock offset. */
  restart(which: number): void {
    if (which === 0) this.#clock = { ...this.#clock!, last: null };
    if (which === 1) this.#sender = restoreSenderState(this.#sender!.offsetMs, this.#nowMs);
  }

  get grows(): boolean {
    return this.#sent.every((item, index) => index === 0 || isAfter(item, this.#sent[index - 1]!));
  }
}

describe('a sender and a receiver', () => {
  /** A wall-clock step between two advertisements; usually zero. */
  const step = fc.oneof(
    { weight: 9, arbitrary: fc.constant(0) },
    { weight: 1, arbitrary: fc.integer({ min: -7_200_000, max: 7_200_000 }) },
  );
  const turn = fc.record({ sender: step, receiver: step, lost: fc.nat(2), restarts: fc.nat(9) });

  it(
    'keep working through clock steps, restarts and up to two lost advertisements in a row',
    async () => {
      await fc.assert(
        fc.property(fc.array(turn, { maxLength: 80 }), fc.integer({ min: 10, max: 10_000 }), (turns, intervalMs) => {
          const pair = new Pair(intervalMs);
          for (const item of turns) {
            pair.set(item.sender, item.receiver);
            for (let count = 0; count <= item.lost; count++) pair.send();
            expect(pair.receive()).toBe(true);
            pair.restart(item.restarts);
          }
          expect(pair.grows).toBe(true);
        }),
        { numRuns: inject('soak') ? 50_000 : 2_000, seed: inject('seed') },
      );
    },
    SOAK_MS,
  );

  it('with keepalived peers, a signing clock beyond the window is stepped back immediately', () => {
    const first = nextSequence(undefined, { nowMs: 0, wallMs: WALL + 60_000 }, 5_000, false);
    const next = nextSequence(first.clock, { nowMs: 1_000, wallMs: WALL + 1_000 }, 5_000, false);
    expect(aheadMs(next.sequence, WALL + 1_000)).toBeCloseTo(0, 0);
    const followed = nextSequence(first.clock, { nowMs: 1_000, wallMs: WALL + 1_000 }, 5_000, true);
    expect(aheadMs(followed.sequence, WALL + 60_500)).toBeCloseTo(0, 0);
  });

  it('the signing clock resets to the wall clock after a minute without sending', () => {
    const first = nextSequence(undefined, { nowMs: 0, wallMs: WALL }, 5_000, true);
    const next = nextSequence(first.clock, { nowMs: 61_000, wallMs: WALL + 3_600_000 }, 5_000, true);
    expect(aheadMs(next.sequence, WALL + 3_600_000)).toBeCloseTo(0, 0);
  });

  it('two advertisements at the same time differ in the counter', () => {
    const first = nextSequence(undefined, { nowMs: 0, wallMs: WALL }, 5_000, true);
    const next = nextSequence(first.clock, { nowMs: 0, wallMs: WALL }, 5_000, true);
    expect(next.sequence - first.sequence).toBe(1n);
  });
});

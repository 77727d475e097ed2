/** Tests automatic step-down with two directors, for any combination of reachability and any message timing. */

import fc from 'fast-check';
import { describe, expect, inject, it } from 'vitest';
import type { Reachability } from '../../../src/agent/checks/health/realserver-reachability.ts';
import { RoleKeeper } from '../../../src/agent/failover/role-keeper.ts';
import type { Peer, PeerMessage } from '../../../src/agent/peer-sync/peer-state.ts';
import { Journal } from '../../../src/agent/runtime/journal.ts';
import { parseAddress } from '../../../src/model/address.ts';
import { instanceReport } from '../instance-report-fixture.ts';
import { FakeClock } from '../kernel/fakes/fake-clock.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';
import { createLiveView } from '../view-fixture.ts';

const VIP = '10.77.1.100';
/** Number of evaluations, one per second. It exceeds the 3 s for which a peer message counts. */
const FOUND_AFTER = 4;

class Pair {
  readonly clock = new FakeClock(1_000_000);
  readonly lb1: Director = new Director(this.clock, 'lb1', () => this.lb2);
  readonly lb2: Director = new Director(this.clock, 'lb2', () => this.lb1);
  readonly both = [this.lb1, this.lb2] as const;

  constructor() {
    this.lb1.state = 'MASTER';
    this.second();
    this.second();
  }

  /** Advances one second, in which both directors broadcast their reachability and evaluate. */
  second(isLost = false): void {
    this.clock.advance(1_000);
    for (const director of this.both) if (!isLost) director.broadcast();
    for (const director of this.both) director.roles.updateStepDown();
  }

  seconds(count: number): void {
    for (let second = 0; second < count; second++) this.second();
  }

  /** Moves the MASTER role if the MASTER is stepping down and the other director is not held. */
  handOver(): void {
    const [master, backup] = this.lb1.state === 'MASTER' ? [this.lb1, this.lb2] : [this.lb2, this.lb1];
    const isHeld = backup.roles.deferrals.length > 0;
    if (master.isSteppingDown && !isHeld) [master.state, backup.state] = ['BACKUP', 'MASTER'];
    for (const director of this.both) director.isSteppingDown = false;
  }
}

class Director {
  reachability: Reachability = 'well';
  state: 'MASTER' | 'BACKUP' = 'BACKUP';
  isSteppingDown = false;
  stepDowns = 0;
  lastCause: string | undefined;
  errorsSinceMs = null;
  /** Simulates an older release, which does not report reachability. */
  isOld = false;
  readonly lines: string[] = [];
  readonly roles: RoleKeeper;
  #lastMessage: PeerMessage | null = null;
  #failed = 0;
  readonly #clock: FakeClock;
  readonly #other: () => Director;

  constructor(clock: FakeClock, self: 'lb1' | 'lb2', other: () => Director) {
    const stored = storedConfig(webTopology({ ports: [1, 2] }), { self });
    this.#clock = clock;
    this.#other = other;
    this.roles = new RoleKeeper({
      clock,
      journal: new Journal(
        (line) => this.lines.push(line),
        () => clock.wall(),
      ),
      firewall: {},
      view: createLiveView(() => ({
        nowMs: clock.now(),
        stored,
        checks: { getReachability: () => this.reachability },
        table: { errorsSinceMs: this.errorsSinceMs },
        peers: { all: [this.#peer(self === 'lb1' ? 'lb2' : 'lb1')] },
        vrrp: { instances: [instanceReport({ name: 'public', state: this.state })] },
      })),
      onChange: () => {},
      vrrpClient: {
        send: ({ cause }) => {
          this.lastCause = cause;
          this.isSteppingDown = true;
          this.stepDowns++;
        },
      },
    });
  }

  /** As in the real agent, reachability becomes `failing` only after the failure has lasted for a while. */
  observe(reachability: Reachability): void {
    this.#failed = reachability === 'failing' ? this.#failed + 1 : 0;
    this.reachability = reachability === 'failing' && this.#failed <= FOUND_AFTER ? 'poor' : reachability;
  }

  broadcast(change: Partial<PeerMessage> = {}): void {
    const rest = { hash: 'hash-1', digest: '', generation: 1, startedAt: 1, counter: 1, sentAt: 1, masters: [] };
    const degradedVips = this.isOld ? null : this.roles.degradedVips;
    this.#other().#lastMessage = { ...rest, degradedVips, atMs: this.#clock.now(), ...change };
  }

  #peer(director: string): Peer {
    return { director, address: parseAddress('10.77.1.12')!, lastRejection: null, lastMessage: this.#lastMessage };
  }
}

describe('a director whose checks fail', () => {
  it('steps down for a healthier peer and stays BACKUP while its checks fail', () => {
    const pair = new Pair();
    const { lb1, lb2 } = pair;
    lb1.reachability = 'failing';
    pair.seconds(2);
    expect([lb1.isSteppingDown, lb1.roles.deferrals, lb2.isSteppingDown, lb2.roles.deferrals]).toMatchObject([
      true,
      [{ instance: 'public', reason: 'the checks of service http to pass here as they do on lb2' }],
      false,
      [],
    ]);
    expect(lb1.lines.join()).toContain(
      'public: leaving the MASTER role to lb2: most checks of service http fail here but pass on lb2',
    );
    expect(lb1.lastCause).toBe('automatic failover: checks failed on lb1 and passed on lb2');
    pair.handOver();
    pair.seconds(60);
    expect([lb1.stepDowns, lb2.stepDowns, lb1.roles.deferrals.length]).toEqual([1, 0, 1]);
    lb1.reachability = 'well';
    pair.second();
    expect(lb1.roles.deferrals).toEqual([]);
  });

  it('stays MASTER if the peer is also unhealthy, runs an older release, has another configuration or is silent', () => {
    const countStepDowns = (change: (pair: Pair) => void, messageOverrides: Partial<PeerMessage> = {}): number => {
      const pair = new Pair();
      change(pair);
      for (let second = 0; second < 30; second++) {
        pair.clock.advance(1_000);
        pair.lb2.roles.updateStepDown();
        pair.lb2.broadcast(messageOverrides);
        pair.lb1.reachability = 'failing';
        pair.lb1.roles.updateStepDown();
      }
      return pair.lb1.stepDowns;
    };
    expect(countStepDowns(() => {})).toBe(1);
    expect(countStepDowns(({ lb2 }) => void Object.assign(lb2, { reachability: 'failing' }))).toBe(0);
    expect(countStepDowns(({ lb2 }) => void Object.assign(lb2, { reachability: 'poor' }))).toBe(0);
    expect(countStepDowns(({ lb2 }) => void Object.assign(lb2, { isOld: true }))).toBe(0);
    expect(countStepDowns(() => {}, { generation: 2 })).toBe(0);
    expect(countStepDowns(() => {}, { hash: 'another' })).toBe(0);
    expect(countStepDowns(() => {}, { atMs: 0 })).toBe(0);
    expect(countStepDowns(() => {}, { degradedVips: [VIP] })).toBe(0);
    expect(countStepDowns(({ lb1 }) => void Object.assign(lb1, { state: 'BACKUP' }))).toBe(0);
  });

  it('stays MASTER if the checks recover on the peer slightly earlier, but not if they keep failing here', () => {
    const pair = new Pair();
    for (const director of pair.both) director.reachability = 'poor';
    pair.seconds(FOUND_AFTER);
    for (const director of pair.both) director.reachability = 'failing';
    pair.seconds(15);
    pair.lb2.reachability = 'well';
    pair.seconds(3);
    expect([pair.lb1.stepDowns, pair.lb1.roles.deferrals]).toEqual([0, []]);
    pair.seconds(5);
    expect(pair.lb1.stepDowns).toBe(1);
  });

  it('moves the role less and less often if the failure follows the role', () => {
    const pair = new Pair();
    const movedAtMinutes: number[] = [];
    for (let second = 0; second < 3_600; second++) {
      const before = pair.lb1.state;
      for (const director of pair.both) director.observe(director.state === 'MASTER' ? 'failing' : 'well');
      pair.second();
      pair.handOver();
      if (pair.lb1.state !== before) movedAtMinutes.push(Math.floor(second / 60));
    }
    expect(movedAtMinutes).toEqual([0, 5, 10, 20, 30, 50]);
  });

  it('steps down in the same way if its IPVS table has lasting errors, unless the peer has them too', () => {
    const pair = new Pair();
    for (const director of pair.both) director.errorsSinceMs = pair.clock.now();
    pair.seconds(30);
    expect(pair.lb1.stepDowns).toBe(0);
    pair.lb2.errorsSinceMs = null;
    pair.seconds(10);
    expect(pair.lb1.lastCause).toBe('automatic failover: the IPVS table could not be programmed on lb1');
  });

  it('never steps down together with its peer, and at most once per five minutes', () => {
    const step = fc.record({
      lb1: fc.constantFrom<Reachability>('well', 'poor', 'failing', 'failing'),
      lb2: fc.constantFrom<Reachability>('well', 'poor', 'failing', 'failing'),
      seconds: fc.integer({ min: 1, max: 20 }),
      isLost: fc.boolean(),
    });
    fc.assert(
      fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
        const pair = new Pair();
        let passedMs = 0;
        for (const { lb1, lb2, seconds, isLost } of steps) {
          for (let second = 0; second < seconds; second++) {
            passedMs += 1_000;
            pair.lb1.observe(lb1);
            pair.lb2.observe(lb2);
            pair.second(isLost && second % 3 > 0);
            expect(pair.lb1.isSteppingDown && pair.lb2.isSteppingDown).toBe(false);
            expect(pair.both.filter(({ roles }) => roles.deferrals.length > 0).length).toBeLessThan(2);
            pair.handOver();
          }
        }
        for (const { stepDowns } of pair.both) expect(stepDowns).toBeLessThanOrEqual(1 + passedMs / 300_000);
      }),
      { numRuns: inject('soak') ? 5_000 : 200, seed: inject('seed') },
    );
  });
});

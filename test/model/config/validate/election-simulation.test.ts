/** Compares the election simulation with a brute-force search that uses the VRRP process's own priority rule. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  type Candidate,
  findFailoverCombination,
  isTiedByClamping,
  simulateElection,
  sumPositiveWeights,
} from '../../../../src/model/config/validate/election-simulation.ts';
import { computeEffectivePriority } from '../../../../src/model/config/vrrp-priority.ts';

interface Tracker {
  readonly weight: number;
}

/**
 * Whether a healthy challenger outranks the MASTER in every instance when the `failing` trackers are down on the
 * MASTER.
 */
function isBeaten(
  master: Candidate,
  challengers: readonly Candidate[],
  all: readonly Tracker[],
  failing: ReadonlySet<Tracker>,
) {
  return challengers.some((challenger) =>
    master.priorities.every((base, member) => {
      const mine = computeEffectivePriority(
        base,
        all.map((tracker) => ({ weight: tracker.weight, isDown: failing.has(tracker) })),
      );
      const theirs = computeEffectivePriority(
        challenger.priorities[member] ?? 0,
        all.map(({ weight }) => ({ weight, isDown: false })),
      );
      return theirs > mine;
    }),
  );
}

function subsets<T>(items: readonly T[]): T[][] {
  return Array.from({ length: 2 ** items.length }, (_, bits) => items.filter((_item, index) => (bits >> index) & 1));
}

const weight = fc.oneof(
  fc.integer({ min: 1, max: 40 }),
  fc.integer({ min: -40, max: -1 }),
  fc.integer({ min: -253, max: 253 }).filter((candidate) => candidate !== 0),
);
const scenario = fc
  .record({
    weights: fc.array(weight, { minLength: 1, maxLength: 6 }),
    /** The MASTER's priorities, and how far below them each challenger is. */
    priorities: fc.array(fc.integer({ min: 1, max: 255 }), { minLength: 1, maxLength: 2 }),
    less: fc.array(fc.array(fc.integer({ min: 0, max: 60 }), { minLength: 2, maxLength: 2 }), {
      minLength: 1,
      maxLength: 3,
    }),
  })
  .map(({ weights, priorities, less }) => ({
    trackers: weights.map((item): Tracker => ({ weight: item })),
    master: { director: 'master', priorities },
    rivals: less.map((of, index) => ({
      director: `challenger${index}`,
      priorities: priorities.map((base, member) => Math.max(1, base - (of[member] ?? 0))),
    })),
  }));

describe('the election simulation', () => {
  it('finds a failover combination for a tracker exactly when brute force finds one', async () => {
    await fc.assert(
      fc.property(scenario, ({ trackers, master, rivals: challengers }) => {
        const election = simulateElection(master, challengers, sumPositiveWeights(trackers))!;
        fc.pre(!isTiedByClamping(election, trackers));
        for (const tracker of trackers) {
          const others = trackers.filter((other) => other !== tracker);
          const causesFailover = (set: readonly Tracker[]): boolean =>
            !isBeaten(master, challengers, trackers, new Set(set)) &&
            isBeaten(master, challengers, trackers, new Set([...set, tracker]));
          const combination = findFailoverCombination(tracker, others, election.margin);
          expect(combination !== undefined).toBe(subsets(others).some(causesFailover));
          if (combination !== undefined) expect(causesFailover(combination)).toBe(true);
        }
      }),
    );
  });

  it('keeps the configured order while all trackers are up, unless clamping causes a tie', async () => {
    await fc.assert(
      fc.property(scenario, ({ trackers, master, rivals: challengers }) => {
        const election = simulateElection(master, challengers, sumPositiveWeights(trackers))!;
        const none = new Set<Tracker>();
        expect(isBeaten(master, challengers, trackers, none)).toBe(false);
        const all = trackers.map((tracker) => ({ weight: tracker.weight, isDown: false }));
        const [mine, theirs] = [master, election.challenger].map(({ priorities }) =>
          computeEffectivePriority(priorities[election.member] ?? 0, all),
        );
        const isEqual =
          mine === theirs && master.priorities[election.member] !== election.challenger.priorities[election.member];
        if (isEqual) expect(isTiedByClamping(election, trackers)).toBe(true);
      }),
    );
  });

  it('detects a tie when the challenger reaches exactly 254 and the MASTER is clamped to it', () => {
    const trackers = [40, 37, 68, 108].map((item): Tracker => ({ weight: item }));
    const election = simulateElection(
      { director: 'master', priorities: [2] },
      [{ director: 'challenger', priorities: [1] }],
      sumPositiveWeights(trackers),
    )!;
    expect(isTiedByClamping(election, trackers)).toBe(true);
  });

  it('handles hundreds of trackers quickly', () => {
    const trackers = Array.from({ length: 400 }, (_, index): Tracker => ({ weight: -1 - (index % 7) }));
    const priorities = [254];
    const election = simulateElection({ director: 'a', priorities }, [{ director: 'b', priorities: [1 + 1] }], 0)!;
    const combination = findFailoverCombination(trackers[0]!, trackers.slice(1), election.margin);
    expect(combination?.reduce((sum, tracker) => sum - tracker.weight, 0)).toBe(election.margin);
  });
});

/**
 * Simulates the VRRP election of an instance or sync group when trackers fail.
 *
 * A positive weight is added only while the tracker is up, and a negative weight only while the tracker is down. A
 * failed tracker thus always lowers the priority by the absolute value of its weight. The simulation therefore does not
 * need to try every combination of trackers. It only finds the possible sums of their weights, and there are at most
 * 254 such sums.
 */
import { addTrackerWeights, clampPriority, OWNER_PRIORITY } from '../vrrp-priority.ts';

export interface Candidate {
  readonly director: string;
  /** The director's configured priorities, one for each instance of the sync group. */
  readonly priorities: readonly number[];
}

/** The current MASTER and the director that would take over first. */
export interface Election {
  readonly master: Candidate;
  readonly challenger: Candidate;
  /**
   * The index of the sync group member with the largest `margin`. The group fails over only if this member would fail
   * over.
   */
  readonly member: number;
  /**
   * How much priority the MASTER can lose without falling below the challenger, which is the healthy director that
   * would take over first. Infinity if the MASTER can never fall below the challenger.
   */
  readonly margin: number;
}

interface Weight {
  readonly weight: number;
}

/** Returns the amount that is added to the priority while all trackers are up. */
export function sumPositiveWeights(trackers: readonly Weight[]): number {
  return addTrackerWeights(
    0,
    trackers.map(({ weight }) => ({ weight, isDown: false })),
  );
}

/**
 * Finds the director among `challengers` that would be the first to take over from the MASTER. Returns undefined if
 * `challengers` is empty.
 */
export function simulateElection(
  master: Candidate,
  challengers: readonly Candidate[],
  bonus: number,
): Election | undefined {
  const elections = challengers.map((challenger) => {
    const margins = master.priorities.map((base, member) =>
      computeMargin(base, challenger.priorities[member] ?? 0, bonus),
    );
    const margin = Math.max(...margins);
    return { master, challenger, member: margins.indexOf(margin), margin };
  });
  return elections.sort((a, b) => a.margin - b.margin)[0];
}

/**
 * Computes how much priority the MASTER can lose without a failover. Equal priorities cause no failover, because the
 * current MASTER then keeps its role (RFC 9568 section 6.4.2).
 */
function computeMargin(base: number, challengerBase: number, bonus: number): number {
  const challenger = clampPriority(challengerBase + bonus);
  return base === OWNER_PRIORITY || challenger <= 1 ? Number.POSITIVE_INFINITY : base + bonus - challenger;
}

/**
 * Whether positive tracker weights raise both the MASTER and its challenger to the maximum priority of 254 while both
 * are healthy. The difference between their configured priorities then has no effect.
 */
export function isTiedByClamping({ master, challenger, member }: Election, trackers: readonly Weight[]): boolean {
  const bonus = sumPositiveWeights(trackers);
  const [masterSum, challengerSum] = [master, challenger].map(
    ({ priorities }) => (priorities[member] ?? 0) + bonus,
  ) as [number, number];
  if (master.priorities[member] === OWNER_PRIORITY) return false;
  // The second condition covers the case in which the challenger reaches exactly 254 and the MASTER's higher priority
  // is limited to 254.
  return (
    challengerSum > clampPriority(challengerSum) ||
    (masterSum !== challengerSum && clampPriority(masterSum) === clampPriority(challengerSum))
  );
}

/**
 * Finds a set of other trackers whose failure causes a failover only if the tracker `candidate` also fails. The set may
 * be empty.
 * @returns undefined if there is no such set, so that the failure of `candidate` never decides a failover
 */
export function findFailoverCombination<T extends Weight>(
  candidate: T,
  others: readonly T[],
  margin: number,
): T[] | undefined {
  // Maps each possible sum of weights to the tracker that first produced it, and to the sum without that tracker. Each
  // tracker is added only to sums of earlier trackers, so no tracker is counted twice.
  const reachableSums = new Map<number, { readonly before: number; readonly tracker: T } | null>([[0, null]]);
  for (const tracker of others) {
    for (const before of [...reachableSums.keys()]) {
      const sum = before + Math.abs(tracker.weight);
      if (sum <= margin && !reachableSums.has(sum)) reachableSums.set(sum, { before, tracker });
    }
  }
  const loss = Math.abs(candidate.weight);
  const sufficientSums = [...reachableSums.keys()].filter((sum) => sum + loss > margin);
  return sufficientSums.length === 0 ? undefined : traceTrackers(Math.min(...sufficientSums), reachableSums);
}

function traceTrackers<T>(
  sum: number,
  reachableSums: ReadonlyMap<number, { readonly before: number; readonly tracker: T } | null>,
): T[] {
  const step = reachableSums.get(sum);
  return step == null ? [] : [...traceTrackers(step.before, reachableSums), step.tracker];
}

/**
 * Simulates the VRRP election of an instance or sync group when trackers fail. A failed tracker lowers the priority by
 * the absolute value of its weight: a positive weight is no longer added, and a negative one is. So instead of trying
 * every combination, it is enough to find the reachable sums, of which there are at most 254.
 */
import { addTrackerWeights, clampPriority, OWNER_PRIORITY } from '../vrrp-priority.ts';

export interface Candidate {
  readonly director: string;
  /** The configured priorities, one for each instance of the sync group. */
  readonly priorities: readonly number[];
}

/** The current MASTER and the director that would take over first. */
export interface Election {
  readonly master: Candidate;
  readonly challenger: Candidate;
  /** Index of the instance with the largest margin. The group fails over only when this instance would. */
  readonly member: number;
  /** How much priority the MASTER can lose without falling below a healthy challenger. Infinity if it never can. */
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

/** Pairs the MASTER with the challenger that would take over first. Returns undefined if there are no challengers. */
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

/** A tie causes no failover: with equal priorities, the current MASTER stays (RFC 9568 section 6.4.2). */
function computeMargin(base: number, challengerBase: number, bonus: number): number {
  const challenger = clampPriority(challengerBase + bonus);
  return base === OWNER_PRIORITY || challenger <= 1 ? Number.POSITIVE_INFINITY : base + bonus - challenger;
}

/** Whether positive weights push both healthy directors to the limit of 254, so that the configured order is lost. */
export function isTiedByClamping({ master, challenger, member }: Election, trackers: readonly Weight[]): boolean {
  const bonus = sumPositiveWeights(trackers);
  const [masterSum, challengerSum] = [master, challenger].map(
    ({ priorities }) => (priorities[member] ?? 0) + bonus,
  ) as [number, number];
  if (master.priorities[member] === OWNER_PRIORITY) return false;
  // Also covers a challenger that reaches exactly 254 while the MASTER is clamped to 254.
  return (
    challengerSum > clampPriority(challengerSum) ||
    (masterSum !== challengerSum && clampPriority(masterSum) === clampPriority(challengerSum))
  );
}

/**
 * Finds a set of other trackers whose failure alone causes no failover, but does together with `candidate`. The set may
 * be empty.
 * @returns undefined if `candidate` never decides a failover
 */
export function findFailoverCombination<T extends Weight>(
  candidate: T,
  others: readonly T[],
  margin: number,
): T[] | undefined {
  // Maps each sum to the tracker that first reached it and the previous sum. Only earlier trackers are used, so none
  // counts twice.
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

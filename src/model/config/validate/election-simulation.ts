/**
 * Simulates the VRRP election of an instance or sync group when trackers (monitored scripts, interfaces, files or
 * services) fail.
 *
 * A failed tracker always lowers the priority by the absolute value of its weight: either a positive weight is no
 * longer added, or a negative weight starts to apply. Only the total loss matters for the election. The simulation
 * therefore tries each possible total, of which there are at most 254, instead of every combination of trackers.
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
   * The index of the VRRP instance that decides the election for its sync group. This is the instance in which the
   * MASTER has the largest priority lead, because the group fails over only after that lead is lost too.
   */
  readonly member: number;
  /**
   * How many priority points the MASTER can lose before its priority is lower than that of the best BACKUP
   * (`challenger`). Infinity if that can never happen.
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
  // Priorities are capped at 254. The two directors tie if the BACKUP's sum exceeds the cap, or if their sums differ
  // but are equal after capping (for example 260 and 254).
  return (
    challengerSum > clampPriority(challengerSum) ||
    (masterSum !== challengerSum && clampPriority(masterSum) === clampPriority(challengerSum))
  );
}

/**
 * Checks whether the failure of the tracker `candidate` can ever decide a failover. Searches for other trackers whose
 * failures stay within the MASTER's priority lead (`margin`), but exceed it when `candidate` fails too.
 * @returns those other trackers, an empty list if `candidate` alone is enough, or undefined if `candidate` never
 * decides a failover
 */
export function findFailoverCombination<T extends Weight>(
  candidate: T,
  others: readonly T[],
  margin: number,
): T[] | undefined {
  // Solve the subset sum problem for the tracker weights. Each key is a total priority loss that some set of failed
  // trackers can cause. Its value holds the last tracker of that set and the total before it, so that the set can be
  // reconstructed. The inner loop iterates over a copy of the keys, so no tracker is counted twice.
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

/**
 * Who holds the addresses when trackers fail: the directors of an instance, or of a sync group, against each other. What a
 * director loses by failing trackers is the sum of their weights without signs (a positive one is no longer added, a negative one
 * is), so that all combinations come down to which sums can be reached: 254 at most, however many trackers there are.
 */
import { addTrackerWeights, clampPriority, OWNER_PRIORITY } from '../vrrp-priority.ts';

export interface Candidate {
  readonly director: string;
  /** Its priorities as configured, one an instance that moves with the others. */
  readonly bases: readonly number[];
}

/** One director that holds the addresses, and the one that would follow it first. */
export interface Election {
  readonly keeper: Candidate;
  readonly rival: Candidate;
  /** Which instance holds out the longest: the group moves when it would, too. */
  readonly member: number;
  /** The most that the keeper can lose without being below the rival, who loses nothing; infinite: it never is. */
  readonly gap: number;
}

interface Weight {
  readonly weight: number;
}

/** What is added while all is well. */
export function sumPositiveWeights(trackers: readonly Weight[]): number {
  return addTrackerWeights(
    0,
    trackers.map(({ weight }) => ({ weight, isDown: false })),
  );
}

/** The keeper against whoever of the rivals follows first; undefined without rivals. */
export function simulateElection(
  master: Candidate,
  challengers: readonly Candidate[],
  bonus: number,
): Election | undefined {
  const elections = challengers.map((challenger) => {
    const gaps = master.bases.map((base, member) => computeMargin(base, challenger.bases[member] ?? 0, bonus));
    const gap = Math.max(...gaps);
    return { keeper: master, rival: challenger, member: gaps.indexOf(gap), gap };
  });
  return elections.sort((a, b) => a.gap - b.gap)[0];
}

/** Not below: of equal priorities the one that is MASTER stays (RFC 9568 section 6.4.2). */
function computeMargin(base: number, challengerBase: number, bonus: number): number {
  const challenger = clampPriority(challengerBase + bonus);
  return base === OWNER_PRIORITY || challenger <= 1 ? Number.POSITIVE_INFINITY : base + bonus - challenger;
}

/** With all well the rival is at the upper end where the keeper is, in some instance: the order that was configured is lost. */
export function isTiedByClamping(
  { keeper: master, rival: challenger, member }: Election,
  trackers: readonly Weight[],
): boolean {
  const bonus = sumPositiveWeights(trackers);
  const [masterSum, challengerSum] = [master, challenger].map(({ bases }) => (bases[member] ?? 0) + bonus) as [
    number,
    number,
  ];
  if (master.bases[member] === OWNER_PRIORITY) return false;
  // also one that comes to the end exactly, beside a keeper that is cut off there
  return (
    challengerSum > clampPriority(challengerSum) ||
    (masterSum !== challengerSum && clampPriority(masterSum) === clampPriority(challengerSum))
  );
}

/**
 * Others whose failing leaves the order as it is, and with which this one turns it; none may be needed.
 * @returns undefined where it never decides
 */
export function findFailoverCombination<T extends Weight>(
  candidate: T,
  others: readonly T[],
  gap: number,
): T[] | undefined {
  // Sum → the tracker that reached it first, and the sum before: earlier trackers only, so no one counts twice.
  const reachableSums = new Map<number, { readonly before: number; readonly tracker: T } | null>([[0, null]]);
  for (const tracker of others) {
    for (const before of [...reachableSums.keys()]) {
      const sum = before + Math.abs(tracker.weight);
      if (sum <= gap && !reachableSums.has(sum)) reachableSums.set(sum, { before, tracker });
    }
  }
  const loss = Math.abs(candidate.weight);
  const sufficientSums = [...reachableSums.keys()].filter((sum) => sum + loss > gap);
  return sufficientSums.length === 0 ? undefined : traceTrackers(Math.min(...sufficientSums), reachableSums);
}

function traceTrackers<T>(
  sum: number,
  reachableSums: ReadonlyMap<number, { readonly before: number; readonly tracker: T } | null>,
): T[] {
  const step = reachableSums.get(sum);
  return step == null ? [] : [...traceTrackers(step.before, reachableSums), step.tracker];
}

/** Answers which of two directors serves a group of VIPs better. The agents and lvsctl have no other comparison. */

export interface Rank {
  /** Set if the director may not take the VIPs now. */
  readonly isBarred: boolean;
  /** The number of services without quorum, plus one if a tracker is down that leaves the VIPs to a healthy peer. */
  readonly failing: number;
  /** The number of those services that do not even keep realservers in fail-open. */
  readonly empty: number;
  /** Set on a MASTER that has no clients, and that may have a rival. */
  readonly isUnproven: boolean;
  /** The number of services that are in fail-open or need their standbys. */
  readonly fallbacks: number;
  /** Set if the director may be close to a fallback itself, so that the fallbacks of another one prove nothing. */
  readonly isDegraded: boolean;
}

/** The value of `failing` if the director cannot serve any service. */
export const ALL_FAILING = 1_000_000;
export const BEST_RANK: Rank = {
  isBarred: false,
  failing: 0,
  empty: 0,
  isUnproven: false,
  fallbacks: 0,
  isDegraded: false,
};

/** Each step says whether the first rank is lower. The first step that tells two ranks apart decides. */
const STEPS = {
  barred: (one, other) => one.isBarred && !other.isBarred,
  failing: (one, other) => one.failing > other.failing,
  empty: (one, other) => one.empty > other.empty,
  unproven: (one, other) => one.isUnproven && !other.isUnproven,
  fallback: (one, other) => one.fallbacks > other.fallbacks && !other.isDegraded,
} satisfies Record<string, (one: Rank, other: Rank) => boolean>;

export type RankStep = keyof typeof STEPS;
const RANK_STEPS = Object.keys(STEPS) as RankStep[];

/** Returns the step at which `one` ranks below `other`, or undefined if it ranks the same or higher. */
export function findLowerStep(one: Rank, other: Rank): RankStep | undefined {
  const step = RANK_STEPS.find((name) => STEPS[name](one, other) || STEPS[name](other, one));
  return step !== undefined && STEPS[step](one, other) ? step : undefined;
}

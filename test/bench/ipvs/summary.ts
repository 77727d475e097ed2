/** Summarises the IPVS benchmark: medians, ratios and goals. */

import type { Goal } from '../goal.ts';
import { formatNumber, median } from '../statistics.ts';
import type { AgentResults, BigService, IpvsResults, IpvsRound, Timing } from './results.ts';

/** Required speed relative to `ipvsadm -R`. */
const MIN_SPEEDUP = 8;
const MAX_UNCHANGED_CPU_MS = 200;
/** One advertisement interval. A BACKUP takes over only after more than three. */
const MAX_TIMER_LAG_MS = 100;

export interface IpvsSummary {
  readonly lines: number;
  readonly programMs: number;
  readonly reconcileMs: number;
  readonly restoreMs: number;
  /** Speed relative to ipvsadm: the median of the per-round ratios. */
  readonly programRatio: number;
  readonly reconcileRatio: number;
  readonly fresh: IpvsRound['fresh'] & { readonly ratio: number };
  readonly unchangedMs: number;
  readonly unchangedCpuMs: number;
}

export function summarizeRounds(rounds: readonly IpvsRound[]): IpvsSummary {
  const medianFor = (value: (round: IpvsRound) => number) => median(rounds.map(value));
  const unchanged = (value: (timing: Timing) => number) =>
    median(rounds.flatMap((round) => round.unchanged.map(value)));
  return {
    lines: rounds[0]?.lines ?? 0,
    programMs: medianFor(({ program }) => program.wallMs),
    reconcileMs: medianFor(({ reconcile }) => reconcile.wallMs),
    restoreMs: medianFor(({ restoreMs }) => restoreMs),
    programRatio: medianFor(({ restoreMs, program }) => restoreMs / program.wallMs),
    reconcileRatio: medianFor(({ restoreMs, reconcile }) => restoreMs / reconcile.wallMs),
    fresh: {
      reconcileMs: medianFor(({ fresh }) => fresh.reconcileMs),
      restoreMs: medianFor(({ fresh }) => fresh.restoreMs),
      ratio: medianFor(({ fresh }) => fresh.restoreMs / fresh.reconcileMs),
    },
    unchangedMs: unchanged(({ wallMs }) => wallMs),
    unchangedCpuMs: unchanged(({ cpuMs }) => cpuMs),
  };
}

export function evaluateGoals({ rounds, big, served }: IpvsResults): Goal[] {
  const { reconcileRatio, unchangedCpuMs } = summarizeRounds(rounds);
  return [
    {
      text: `programming the table and reading it back is ${formatNumber(reconcileRatio)} × as fast as ipvsadm -R (goal ≥ ${MIN_SPEEDUP})`,
      met: reconcileRatio >= MIN_SPEEDUP,
    },
    {
      text: `reconciling an unchanged table uses ${formatNumber(unchangedCpuMs)} ms of CPU time (goal ≤ ${MAX_UNCHANGED_CPU_MS})`,
      met: unchangedCpuMs <= MAX_UNCHANGED_CPU_MS,
    },
    { text: 'ipvsadm -R produces an identical table', met: rounds.every(({ isEqual }) => isEqual) },
    ...(big === null ? [] : evaluateBigServiceGoals(big)),
    ...(served === null ? [] : evaluateAgentGoals(served)),
  ];
}

function evaluateBigServiceGoals({ realservers, isRight }: BigService): Goal[] {
  return [
    { text: `a service with ${realservers} realservers is programmed, read and updated correctly`, met: isRight },
  ];
}

function evaluateAgentGoals({ cpuMsASecond, lateProgramming, lateSteady, lateRepairing }: AgentResults): Goal[] {
  const worst = Math.max(lateProgramming.worstMs, lateSteady.worstMs, lateRepairing.worstMs);
  return [
    {
      text: `the supervisor uses ${formatNumber(cpuMsASecond)} ms of CPU time per second (goal ≤ ${MAX_UNCHANGED_CPU_MS})`,
      met: cpuMsASecond <= MAX_UNCHANGED_CPU_MS,
    },
    {
      text: `the worst VRRP timer lag is ${formatNumber(worst)} ms (goal < ${MAX_TIMER_LAG_MS})`,
      met: worst < MAX_TIMER_LAG_MS,
    },
  ];
}

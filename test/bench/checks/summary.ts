/** Summarises the health check benchmark: CPU time per check, ratios and goals. */

import type { Goal } from '../goal.ts';
import { formatNumber, median } from '../statistics.ts';
import { type CheckRound, KINDS, type Kind, PEERS, type Peer, type RateRound } from './results.ts';

/**
 * Fraction of the requested check rate that must be reached. The margin allows for start-up jitter and counting errors.
 */
const MIN_RATE_FRACTION = 0.99;
/** How much the checks may add to the VRRP timer lag, with advertisements every 100 ms. */
const MAX_EXTRA_LAG_MS = 10;

/** CPU time per check, relative to keepalived. */
const MAX_CPU_RATIO = 0.6;

export interface CheckRow {
  readonly kind: Kind;
  readonly peer: Peer;
  readonly rounds: number;
  readonly checksASecond: number;
  readonly microsecondsACheck: number;
  readonly memoryMb: number;
  /** VRRP timer lag: the median of the rounds' medians, and the overall maximum. */
  readonly lateMedianMs: number;
  readonly lateWorstMs: number;
}

export function buildRows(rounds: readonly CheckRound[]): CheckRow[] {
  return KINDS.flatMap((kind) => PEERS.flatMap((peer) => buildRow(rounds, kind, peer)));
}

function buildRow(rounds: readonly CheckRound[], kind: Kind, peer: Peer): CheckRow[] {
  const matching = rounds.filter((round) => round.kind === kind && round.peer === peer);
  if (matching.length === 0) return [];
  const pick = (value: (round: CheckRound) => number) => median(matching.map(value));
  return [
    {
      kind,
      peer,
      rounds: matching.length,
      checksASecond: pick(({ checks, elapsedMs }) => (checks / elapsedMs) * 1000),
      microsecondsACheck: pick(({ checks, cpuMs }) => (cpuMs / checks) * 1000),
      memoryMb: pick(({ memoryMb }) => memoryMb),
      lateMedianMs: median(matching.flatMap(({ late }) => late?.medianMs ?? [])),
      lateWorstMs: Math.max(...matching.flatMap(({ late }) => late?.worstMs ?? [])),
    },
  ];
}

/** Returns the value of lvs-agent divided by that of keepalived, or NaN if either was not measured. */
export function computeRatio(rows: readonly CheckRow[], kind: Kind, value: (row: CheckRow) => number): number {
  const pick = (peer: Peer) => rows.filter((row) => row.kind === kind && row.peer === peer).map(value)[0] ?? Number.NaN;
  return pick('lvs-agent') / pick('keepalived');
}

/** @param wanted - checks per second. A program that falls behind has saturated the machine, which distorts its cost. */
export function evaluateCostGoals(rows: readonly CheckRow[], wanted: number): Goal[] {
  if (rows.length === 0) return [];
  return KINDS.map((kind) => {
    const ratio = computeRatio(rows, kind, (row) => row.microsecondsACheck);
    const keepsUp = rows.every((row) => row.kind !== kind || row.checksASecond >= wanted * MIN_RATE_FRACTION);
    return {
      text: `a ${kind} check costs ${formatNumber(ratio)} × the CPU time of keepalived's (goal ≤ ${MAX_CPU_RATIO}, at ${wanted} checks/s)`,
      met: ratio <= MAX_CPU_RATIO && keepsUp,
    };
  });
}

export function evaluateGoals(rate: RateRound | null): Goal[] {
  if (rate === null) return [];
  const { wanted, checks, failed, elapsedMs, cpuMs, lateQuiet, late } = rate;
  const perSecond = (checks / elapsedMs) * 1000;
  const busy = (cpuMs / elapsedMs) * 100;
  return [
    {
      text: `${formatNumber(perSecond)} TCP checks/s using ${formatNumber(busy)} % of one core, ${failed} failed (goal: ${wanted}/s with no failures)`,
      met: perSecond >= wanted * MIN_RATE_FRACTION && failed === 0,
    },
    {
      text: `VRRP timer lag on that core: median ${formatNumber(late.medianMs)} ms (${formatNumber(lateQuiet.medianMs)} ms without checks), worst ${formatNumber(late.worstMs)} ms (${formatNumber(lateQuiet.worstMs)} ms without checks); goal: checks add ≤ ${MAX_EXTRA_LAG_MS} ms`,
      met:
        late.worstMs <= lateQuiet.worstMs + MAX_EXTRA_LAG_MS && late.medianMs <= lateQuiet.medianMs + MAX_EXTRA_LAG_MS,
    },
  ];
}

/** Aggregates failover rounds into table rows and evaluates the goals against them. */

import type { Goal } from '../goal.ts';
import { median } from '../statistics.ts';
import type { CpuStressResult } from './cpu-stress.ts';
import { computeMasterDownMs, type FaultName, type Mode, type PeerName } from './plan.ts';
import type { Round } from './round.ts';

export interface Row {
  readonly peer: PeerName;
  readonly mode: Mode;
  readonly advertMs: number;
  readonly rate: number;
  readonly fault: FaultName;
  readonly runs: number;
  /** Rounds that could not be measured. */
  readonly broken: number;
  readonly medianGapMs: number;
  readonly worstGapMs: number;
  readonly failed: number;
  readonly sent: number;
  readonly connectionsLost: number;
  readonly connections: number;
  readonly downloadsLost: number;
  readonly downloads: number;
  /** The highest number of VIP moves in one round. */
  readonly moves: number;
  readonly ownLatenessMs: number;
  /** Number of retries caused by a stalled load generator. */
  readonly repeated: number;
}

/** Returns one row per measured combination, in order of first occurrence. */
export function buildRows(rounds: readonly Round[]): Row[] {
  const groups = Map.groupBy(rounds, ({ mode, advertMs, rate, fault, peer }) =>
    [mode, advertMs, rate, fault, peer].join(' '),
  );
  return [...groups.values()].flatMap((group) => {
    const [first] = group;
    if (first === undefined) return [];
    const measured = group.flatMap((round) => round.measured ?? []);
    const sum = (pick: (item: (typeof measured)[number]) => number) =>
      measured.reduce((total, item) => total + pick(item), 0);
    return [
      {
        peer: first.peer,
        mode: first.mode,
        advertMs: first.advertMs,
        rate: first.rate,
        fault: first.fault,
        runs: measured.length,
        broken: group.length - measured.length,
        medianGapMs: median(measured.map(({ gapMs }) => gapMs)),
        worstGapMs: Math.max(...measured.map(({ gapMs }) => gapMs)),
        failed: sum(({ failed }) => failed),
        sent: sum(({ sent }) => sent),
        connectionsLost: sum(({ connectionsLost }) => connectionsLost),
        connections: sum(({ connections }) => connections),
        downloadsLost: sum(({ downloadsLost }) => downloadsLost),
        downloads: sum(({ downloads }) => downloads),
        moves: Math.max(...group.map(({ moves }) => moves)),
        ownLatenessMs: Math.max(...measured.map(({ ownLatenessMs }) => ownLatenessMs)),
        repeated: group.reduce((total, { repeated }) => total + repeated, 0),
      },
    ];
  });
}

/** Probes are sent every 10 ms, so medians that differ by no more than that count as equal. */
const RESOLUTION_MS = 10;
const TOLERANCE_MS = 50;
const PLANNED_GAP_MS = 50;

export function evaluateGoals(rows: readonly Row[]): Goal[] {
  return rows.filter(({ peer, runs }) => peer === 'lvsctl' && runs > 0).flatMap((ours) => evaluateRowGoals(ours, rows));
}

function evaluateRowGoals(ours: Row, rows: readonly Row[]): Goal[] {
  const label = `${ours.fault}, ${ours.mode}, ${ours.advertMs} ms, ${ours.rate} new connections/s`;
  if (ours.fault === 'crash')
    return evaluateCrashGoals(
      ours,
      label,
      rows.find((row) => isCounterpart(row, ours)),
    );
  const isPlanned = ours.fault === 'hand-over' || ours.fault === 'hand-over-off';
  return isPlanned && ours.mode !== 'nat' ? evaluateHandOverGoals(ours, label) : [];
}

function isCounterpart(row: Row, ours: Row): boolean {
  const { peer, mode, advertMs, rate, fault, runs } = row;
  const isOther = peer !== ours.peer && runs > 0;
  return isOther && mode === ours.mode && advertMs === ours.advertMs && rate === ours.rate && fault === ours.fault;
}

function evaluateCrashGoals(ours: Row, label: string, theirs: Row | undefined): Goal[] {
  const limit = computeMasterDownMs(ours.advertMs) + TOLERANCE_MS;
  const own = {
    text: `${label}: median gap ${ours.medianGapMs.toFixed(0)} ms ≤ master_down + ${TOLERANCE_MS} ms (${limit.toFixed(0)})`,
    met: ours.medianGapMs <= limit,
  };
  if (theirs === undefined) return [own];
  const ratio = (ours.medianGapMs / theirs.medianGapMs).toFixed(2);
  const comparison = `${ours.medianGapMs.toFixed(0)} ms ≤ keepalived’s ${theirs.medianGapMs.toFixed(0)} ms, ${ratio} ×`;
  const met = ours.medianGapMs <= theirs.medianGapMs + RESOLUTION_MS;
  return [{ text: `${label}: median gap ${comparison} (within ${RESOLUTION_MS} ms)`, met }, own];
}

function evaluateHandOverGoals(ours: Row, label: string): Goal[] {
  const { worstGapMs, connectionsLost, downloadsLost, failed } = ours;
  const lost = connectionsLost + downloadsLost;
  return [
    {
      text: `${label}: worst gap ${worstGapMs.toFixed(0)} ms ≤ ${PLANNED_GAP_MS} ms`,
      met: worstGapMs <= PLANNED_GAP_MS,
    },
    {
      text: `${label}: ${lost} connections lost, ${failed} requests failed (goal: none)`,
      met: lost + failed === 0,
      isPromise: true,
    },
  ];
}

export function evaluateCpuStressGoals(runs: readonly CpuStressResult[]): Goal[] {
  return runs.flatMap(({ peer, seconds, transitions }) => {
    const text = `CPU stress for ${seconds} s: ${transitions} false failovers (goal: none)`;
    return peer === 'lvsctl' ? [{ text, met: transitions === 0 }] : [];
  });
}

/** A connection survives every change of MASTER once it is synced. */
export function evaluateSyncPromise(rounds: readonly Round[]): Goal[] {
  const lost = rounds.flatMap(({ peer, measured }) => (peer === 'lvsctl' && measured ? measured.syncedLost : []));
  const total = lost.reduce((sum, count) => sum + count, 0);
  return lost.length === 0
    ? []
    : [{ text: `${total} synced connections lost (goal: none)`, met: total === 0, isPromise: true }];
}

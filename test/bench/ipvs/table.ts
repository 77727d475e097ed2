/** Formats the results of the IPVS benchmark as tables. */
import type { TimerLag } from '../director/timer-lag.ts';
import { alignColumns } from '../failover/table.ts';
import { formatNumber } from '../statistics.ts';
import type { AgentResults, BigService, IpvsResults, Timing } from './results.ts';
import { summarizeRounds } from './summary.ts';

const ms = (value: number): string => `${formatNumber(value)} ms`;

export function formatTables({ rounds, big, served }: IpvsResults): string {
  const { lines, ...summary } = summarizeRounds(rounds);
  const table = alignColumns([
    [`${lines} services and realservers, median of ${rounds.length} rounds`, 'wall time', 'ipvsadm -R', 'speed-up'],
    ['program with netlink', ms(summary.programMs), ms(summary.restoreMs), formatNumber(summary.programRatio)],
    [
      'program with the reconciler',
      ms(summary.reconcileMs),
      ms(summary.restoreMs),
      formatNumber(summary.reconcileRatio),
    ],
    [
      'the same with a newly loaded module',
      ms(summary.fresh.reconcileMs),
      ms(summary.fresh.restoreMs),
      formatNumber(summary.fresh.ratio),
    ],
    [`reconcile with no changes (${ms(summary.unchangedCpuMs)} of CPU time)`, ms(summary.unchangedMs)],
  ]);
  return [
    table,
    ...(big === null ? [] : [formatBigService(big)]),
    ...(served === null ? [] : [formatAgentResults(served)]),
  ].join('\n\n');
}

function formatBigService({ realservers, program, read, unchanged, oneWeight, restoreMs }: BigService): string {
  const line = (label: string, { wallMs, cpuMs }: Timing) => [label, ms(wallMs), ms(cpuMs)];
  return alignColumns([
    [`one service with ${realservers} realservers, single run`, 'wall time', 'CPU time'],
    line('program with the reconciler', program),
    ['ipvsadm -R', ms(restoreMs)],
    line('read', read),
    line('reconcile with no changes', unchanged),
    line('change one weight', oneWeight),
  ]);
}

function formatAgentResults({ startMs, repairMs, cpuMsASecond, memoryMb, ...late }: AgentResults): string {
  const line = (label: string, { medianMs, worstMs, samples }: TimerLag) => [
    label,
    ms(medianMs),
    ms(worstMs),
    `${samples}`,
  ];
  return [
    `director processes: table programmed ${ms(startMs)} after the supervisor started, and repaired ${ms(repairMs)} after a flush;`,
    `the supervisor uses ${ms(cpuMsASecond)} of CPU time per second and ${formatNumber(memoryMb)} MB`,
    alignColumns([
      ['VRRP timer lag', 'median', 'worst', 'samples'],
      line('without the supervisor', late.lateQuiet),
      line('during supervisor start-up', late.lateProgramming),
      line('in steady state', late.lateSteady),
      line('during repair after a flush', late.lateRepairing),
    ]),
  ].join('\n');
}

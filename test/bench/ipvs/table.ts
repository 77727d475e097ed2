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
    [`${lines} services and realservers, medians of ${rounds.length}`, 'wall', 'ipvsadm -R', 'times as fast'],
    ['programmed by netlink', ms(summary.programMs), ms(summary.restoreMs), formatNumber(summary.programRatio)],
    [
      'the same as the agent does it',
      ms(summary.reconcileMs),
      ms(summary.restoreMs),
      formatNumber(summary.reconcileRatio),
    ],
    [`compared, nothing to change (${ms(summary.unchangedCpuMs)} of processor time)`, ms(summary.unchangedMs)],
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
    [`one service of ${realservers} realservers, once`, 'wall', 'processor'],
    line('programmed as the agent does it', program),
    ['ipvsadm -R', ms(restoreMs)],
    line('read', read),
    line('compared, nothing to change', unchanged),
    line('one weight changed', oneWeight),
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
    `both processes: the table is there ${ms(startMs)} after the supervisor's start, back ${ms(repairMs)} after it was emptied;`,
    `the supervisor takes ${ms(cpuMsASecond)} of processor time a second and ${formatNumber(memoryMb)} MB`,
    alignColumns([
      ['lateness of the VRRP loop', 'median', 'worst', 'looks'],
      line('no supervisor beside it', late.lateQuiet),
      line('while the supervisor starts and programs', late.lateProgramming),
      line('while it compares once a second', late.lateSteady),
      line('while it programs what was emptied', late.lateRepairing),
    ]),
  ].join('\n');
}

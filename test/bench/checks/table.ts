/** Formats the results of the health check benchmark as a table. */
import { alignColumns } from '../failover/table.ts';
import { formatNumber } from '../statistics.ts';
import { KINDS } from './results.ts';
import { type CheckRow, computeRatio } from './summary.ts';

const HEADERS = ['check', 'peer', 'rounds', 'checks/s', 'CPU per check', 'memory', 'VRRP timer lag: median', 'worst'];

export function formatTable(rows: readonly CheckRow[]): string {
  const ratios = KINDS.map((kind) => {
    const [cpu, memory] = [
      computeRatio(rows, kind, (row) => row.microsecondsACheck),
      computeRatio(rows, kind, (row) => row.memoryMb),
    ];
    return `${kind}: relative to keepalived, lvs-agent uses ${formatNumber(cpu)} × the CPU time per check and ${formatNumber(memory)} × the memory`;
  });
  return [alignColumns([HEADERS, ...rows.map(formatCells)]), '', ...ratios].join('\n');
}

function formatCells(row: CheckRow): string[] {
  return [
    row.kind,
    row.peer,
    String(row.rounds),
    formatNumber(row.checksASecond),
    `${formatNumber(row.microsecondsACheck)} µs`,
    `${formatNumber(row.memoryMb)} MB`,
    `${formatNumber(row.lateMedianMs)} ms`,
    `${formatNumber(row.lateWorstMs)} ms`,
  ];
}

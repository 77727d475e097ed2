/** Formats the results of the failover benchmark. */
import type { CpuStressResult } from './cpu-stress.ts';
import type { Round } from './round.ts';
import type { Row } from './summary.ts';

const HEADERS = ['mode', 'advert', 'new/s', 'fault', 'peer', 'runs', 'gap: median', 'worst', 'requests failed'];
const MORE_HEADERS = ['keep-alives lost', 'downloads lost', 'VIP moves', 'generator lag', 'retries'];

export function formatTable(rows: readonly Row[]): string {
  return alignColumns([[...HEADERS, ...MORE_HEADERS], ...rows.map(formatCells)]);
}

function formatCells(row: Row): string[] {
  const ms = (value: number) => (Number.isFinite(value) ? `${value.toFixed(0)} ms` : '–');
  return [
    row.mode,
    ms(row.advertMs),
    String(row.rate),
    row.fault,
    row.peer,
    row.broken === 0 ? String(row.runs) : `${row.runs} (${row.broken} not measured)`,
    ms(row.medianGapMs),
    ms(row.worstGapMs),
    `${row.failed} of ${row.sent}`,
    `${row.connectionsLost} of ${row.connections}`,
    `${row.downloadsLost} of ${row.downloads}`,
    String(row.moves),
    ms(row.ownLatenessMs),
    String(row.repeated),
  ];
}

export function alignColumns(lines: readonly (readonly string[])[]): string {
  const widths = lines.reduce<number[]>(
    (all, line) => line.map((cell, index) => Math.max(cell.length, all[index] ?? 0)),
    [],
  );
  return lines
    .map((line) =>
      line
        .map((cell, index) => cell.padEnd(widths[index] ?? 0))
        .join('  ')
        .trimEnd(),
    )
    .join('\n');
}

export function formatCpuStress({ peer, advertMs, seconds, transitions, failed, sent }: CpuStressResult): string {
  const label = `CPU stress on the MASTER for ${seconds} s with advertisements every ${advertMs} ms, ${peer}`;
  return `${label}: ${transitions} transitions, ${failed} of ${sent} requests failed`;
}

export function formatRound({ measured, error, rate, fault }: Round): string {
  if (measured === undefined) return `${fault} at ${rate}/s: not measured: ${error}`;
  const { gapMs, failed, causes, connectionsLost, connections, downloadsLost, downloads } = measured;
  const lost = `lost ${connectionsLost} of ${connections} keep-alive connections and ${downloadsLost} of ${downloads} downloads`;
  return `${fault} at ${rate}/s: gap ${gapMs.toFixed(0)} ms, ${failed} failed ${JSON.stringify(causes)}, ${lost}`;
}

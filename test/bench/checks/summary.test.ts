import { describe, expect, it } from 'vitest';
import { renderKeepalivedConfig } from './keepalived.ts';
import type { CheckRound, RateRound } from './results.ts';
import { buildRows, computeRatio, evaluateCostGoals, evaluateGoals } from './summary.ts';
import { formatTable } from './table.ts';

const late = (worstMs: number, medianMs = 0.5) => ({ samples: 100, medianMs, worstMs });

function round(change: Partial<CheckRound> = {}): CheckRound {
  const counted = { checks: 5000, elapsedMs: 10_000, cpuMs: 500, memoryMb: 80 };
  return { peer: 'lvs-agent', kind: 'tcp', ...counted, late: late(2), ...change };
}

const RATE: RateRound = {
  wanted: 10_000,
  checks: 100_000,
  failed: 0,
  elapsedMs: 10_000,
  cpuMs: 7_000,
  lateQuiet: late(2),
  late: late(3),
};
const met = (change: Partial<RateRound>) => evaluateGoals({ ...RATE, ...change }).map((goal) => goal.met);

describe('health check benchmark summary', () => {
  const rows = buildRows([
    round({ cpuMs: 400, late: late(7) }),
    round({ cpuMs: 600 }),
    round(),
    round({ peer: 'keepalived', cpuMs: 250, memoryMb: 20 }),
    round({ kind: 'http', cpuMs: 1000 }),
  ]);

  it('has one row per measured check kind and program', () => {
    expect(rows.map(({ kind, peer }) => `${kind} ${peer}`)).toEqual([
      'tcp lvs-agent',
      'tcp keepalived',
      'http lvs-agent',
    ]);
    expect(rows[0]).toEqual({
      kind: 'tcp',
      peer: 'lvs-agent',
      rounds: 3,
      checksASecond: 500,
      microsecondsACheck: 100,
      memoryMb: 80,
      lateMedianMs: 0.5,
      lateWorstMs: 7,
    });
  });

  it('computes a ratio only if both programs were measured', () => {
    expect(computeRatio(rows, 'tcp', (row) => row.microsecondsACheck)).toBe(2);
    expect(computeRatio(rows, 'http', (row) => row.memoryMb)).toBeNaN();
    expect(formatTable(rows)).toContain(
      'tcp: relative to keepalived, lvs-agent uses 2.0 × the CPU time per check and 4.0 × the memory',
    );
  });

  it('compares the check rate with its goal, and the VRRP timer lag with its baseline', () => {
    expect(evaluateGoals(null)).toEqual([]);
    expect(met({})).toEqual([true, true]);
    expect(met({ checks: 98_000 })).toEqual([false, true]);
    expect(met({ failed: 1 })).toEqual([false, true]);
    expect(met({ late: late(12.1) })).toEqual([true, false]);
    expect(met({ late: late(12, 12) })).toEqual([true, false]);
  });
});

describe('keepalived.conf for the health check benchmark', () => {
  it('lists each realserver once, with its check', () => {
    const text = renderKeepalivedConfig('http', 2, 3);
    expect(text.match(/real_server 127\.1\.0\.\d \d+/g)).toEqual([
      'real_server 127.1.0.0 1000',
      'real_server 127.1.0.1 1000',
      'real_server 127.1.0.2 1000',
      'real_server 127.1.0.3 1001',
      'real_server 127.1.0.4 1001',
      'real_server 127.1.0.5 1001',
    ]);
    expect(text.match(/HTTP_GET/g)).toHaveLength(6);
    expect(renderKeepalivedConfig('tcp', 1, 1)).toContain('TCP_CHECK');
  });
});

it('a cheap check meets its goal only if both programs kept up with the rate', () => {
  const rows = buildRows([
    round({ cpuMs: 290 }),
    round({ peer: 'keepalived' }),
    round({ kind: 'http', cpuMs: 310 }),
    round({ kind: 'http', peer: 'keepalived' }),
  ]);
  expect(evaluateCostGoals(rows, 500).map((goal) => goal.met)).toEqual([true, false]);
  expect(evaluateCostGoals(rows, 600).map((goal) => goal.met)).toEqual([false, false]);
});

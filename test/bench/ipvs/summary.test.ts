import { describe, expect, it } from 'vitest';
import type { AgentResults, IpvsResults, IpvsRound } from './results.ts';
import { evaluateGoals, summarizeRounds } from './summary.ts';
import { formatTables } from './table.ts';

const timing = (wallMs: number, cpuMs = wallMs) => ({ wallMs, cpuMs });

function round(change: Partial<IpvsRound> = {}): IpvsRound {
  const unchanged = [timing(100, 90), timing(120, 110), timing(110, 100)];
  const whole = { program: timing(200), reconcile: timing(400), unchanged, restoreMs: 4000 };
  return { ...whole, fresh: { reconcileMs: 250, restoreMs: 3000 }, isEqual: true, lines: 11_000, ...change };
}

const late = (worstMs: number) => ({ samples: 100, medianMs: 0.5, worstMs });
const AGENT_RESULTS: AgentResults = {
  startMs: 900,
  repairMs: 700,
  cpuMsASecond: 120,
  memoryMb: 90,
  lateQuiet: late(2),
  lateProgramming: late(3),
  lateSteady: late(4),
  lateRepairing: late(5),
};

const buildResults = (change: Partial<IpvsResults> = {}): IpvsResults => ({
  rounds: [round()],
  big: null,
  served: null,
  ...change,
});
const met = (change: Partial<IpvsResults>) => evaluateGoals(buildResults(change)).map((goal) => goal.met);

describe('IPVS benchmark summary', () => {
  it('computes median times and the median of the per-round ratios', () => {
    const rounds = [round(), round({ program: timing(100) }), round({ restoreMs: 1000 })];
    expect(summarizeRounds(rounds)).toEqual({
      lines: 11_000,
      programMs: 200,
      reconcileMs: 400,
      restoreMs: 4000,
      programRatio: 20,
      reconcileRatio: 10,
      fresh: { reconcileMs: 250, restoreMs: 3000, ratio: 12 },
      unchangedMs: 110,
      unchangedCpuMs: 100,
    });
  });

  it('evaluates the goals for programming and reconciliation', () => {
    expect(met({})).toEqual([true, true, true]);
    expect(met({ rounds: [round({ restoreMs: 3199 })] })).toEqual([false, true, true]);
    expect(met({ rounds: [round({ unchanged: [timing(150, 201)] })] })).toEqual([true, false, true]);
    expect(met({ rounds: [round(), round({ isEqual: false })] })).toEqual([true, true, false]);
  });

  it('evaluates the goals for the big service and the agent processes', () => {
    const restored = { read: timing(1), unchanged: timing(1), oneWeight: timing(1), restoreMs: 1 };
    const big = { realservers: 5000, program: timing(1), ...restored };
    expect(met({ big: { ...big, isRight: false } }).at(-1)).toBe(false);
    expect(met({ served: AGENT_RESULTS }).slice(3)).toEqual([true, true]);
    expect(met({ served: { ...AGENT_RESULTS, cpuMsASecond: 201 } }).slice(3)).toEqual([false, true]);
    expect(met({ served: { ...AGENT_RESULTS, lateRepairing: late(100) } }).slice(3)).toEqual([true, false]);
  });

  it('formats the results as tables', () => {
    const text = formatTables(buildResults({ served: AGENT_RESULTS }));
    expect(text).toMatch(/^program with netlink +200 ms +4000 ms +20\.0$/m);
    expect(text).toMatch(/^during repair after a flush +0\.50 ms +5\.0 ms +100$/m);
  });
});

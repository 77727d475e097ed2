import { describe, expect, it } from 'vitest';
import type { LoadMeasurement } from './load.ts';
import type { Round } from './round.ts';
import { buildRows, evaluateCpuStressGoals, evaluateGoals, evaluateSyncPromise } from './summary.ts';

const MEASURED: LoadMeasurement = {
  gapMs: 300,
  sent: 1000,
  failed: 30,
  causes: {},
  ownLatenessMs: 3,
  connections: 50,
  connectionsLost: 0,
  downloads: 10,
  downloadsLost: 0,
  syncedLost: 0,
};

function round(change: Partial<Round>, measured: Partial<LoadMeasurement> = {}): Round {
  const parameters = {
    mode: 'dr',
    advertMs: 100,
    peer: 'lvsctl',
    rate: 500,
    fault: 'crash',
    moves: 1,
    repeated: 0,
  } as const;
  return { ...parameters, measured: { ...MEASURED, ...measured }, ...change };
}

function unmeasured(): Round {
  const { measured: _, ...rest } = round({ moves: 0, error: 'lb1 did not boot' });
  return rest;
}

describe('failover summary rows', () => {
  it('contain the median and worst gap, and count failed rounds', () => {
    const rounds = [
      round({}, { gapMs: 290 }),
      round({ moves: 3, repeated: 2 }, { gapMs: 400, connectionsLost: 2 }),
      unmeasured(),
    ];
    expect(buildRows(rounds)).toEqual([
      {
        peer: 'lvsctl',
        mode: 'dr',
        advertMs: 100,
        rate: 500,
        fault: 'crash',
        runs: 2,
        broken: 1,
        medianGapMs: 345,
        worstGapMs: 400,
        failed: 60,
        sent: 2000,
        connections: 100,
        connectionsLost: 2,
        downloads: 20,
        downloadsLost: 0,
        moves: 3,
        ownLatenessMs: 3,
        repeated: 2,
      },
    ]);
  });

  it('are separate for each peer, mode, interval, rate and fault', () => {
    const changes = [
      {},
      { peer: 'keepalived' },
      { mode: 'nat' },
      { advertMs: 1000 },
      { rate: 5 },
      { fault: 'cut' },
    ] as const;
    expect(buildRows(changes.map((change) => round(change)))).toHaveLength(changes.length);
  });
});

describe('failover goals', () => {
  const met = (...rounds: readonly Round[]) => evaluateGoals(buildRows(rounds)).map((goal) => goal.met);

  it('limit the gap after a crash to keepalived’s gap and to master_down + 50 ms', () => {
    const theirs = (gapMs: number) => round({ peer: 'keepalived' }, { gapMs });
    expect(met(round({}), theirs(300))).toEqual([true, true]);
    expect(met(round({}, { gapMs: 311 }), theirs(300))).toEqual([false, true]);
    expect(met(round({}, { gapMs: 412 }), theirs(500))).toEqual([true, false]);
    expect(met(round({}), round({ peer: 'keepalived', rate: 5 }, { gapMs: 1 }))).toEqual([true]);
  });

  it('limit a planned hand-over to 50 ms and no losses, except in NAT mode', () => {
    const fault = 'hand-over';
    const nothing = { gapMs: 0, failed: 0 };
    expect(met(round({ fault }, nothing))).toEqual([true, true]);
    expect(met(round({ fault }, { ...nothing, gapMs: 51 }))).toEqual([false, true]);
    expect(met(round({ fault }, { ...nothing, failed: 1 }))).toEqual([true, false]);
    expect(met(round({ fault: 'hand-over-off' }, { ...nothing, connectionsLost: 1 }))).toEqual([true, false]);
    expect(met(round({ fault, mode: 'tun' }, { ...nothing, downloadsLost: 1 }))).toEqual([true, false]);
    expect(met(round({ fault, mode: 'nat' }, { downloadsLost: 1 }))).toEqual([]);
  });

  it('promise that lvsctl keeps every synced connection', () => {
    const losing = (peer) => round({ peer }, { syncedLost: 1 });
    expect(evaluateSyncPromise([losing('lvsctl')])).toMatchObject([{ met: false, isPromise: true }]);
    expect(evaluateSyncPromise([losing('keepalived'), round({}, { syncedLost: 0 })])).toMatchObject([{ met: true }]);
  });

  it('ignore keepalived rows and failed rounds', () => {
    expect(met(round({ peer: 'keepalived' }), unmeasured())).toEqual([]);
  });

  it('require no failover under CPU stress, for lvsctl only', () => {
    const run = { peer: 'lvsctl', advertMs: 100, seconds: 60, failed: 0, sent: 1200 } as const;
    const runs = [
      { ...run, transitions: 0 },
      { ...run, transitions: 2 },
      { ...run, peer: 'keepalived', transitions: 5 },
    ] as const;
    expect(evaluateCpuStressGoals(runs).map((goal) => goal.met)).toEqual([true, false]);
  });
});

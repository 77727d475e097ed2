/** Tests the controller's side of a hand-over against in-memory agents. */
import { describe, expect, it } from 'vitest';
import type { EstablishedConnections } from '../../../../src/controller/host/facts/established-connections.ts';
import type { DirectorAgent } from '../../../../src/controller/reach/director-agent.ts';
import { HostError } from '../../../../src/controller/reach/host-failure.ts';
import { type HandOverOptions, handOver } from '../../../../src/controller/steps/failover/failover.ts';
import type { FailoverMove } from '../../../../src/controller/steps/failover/failover-move.ts';
import type { HandOverResult } from '../../../../src/controller/steps/failover/hand-over-result.ts';
import type { Address } from '../../../../src/model/address.ts';
import type { InstanceState } from '../../../../src/model/status/agent-state.ts';
import { agentState, instanceState } from '../../host/facts/agent-state-fixture.ts';

class FakeAgent implements DirectorAgent {
  readonly name: string;
  readonly log: string[];
  instance: Partial<InstanceState>;
  /** One response per call. The last one repeats. */
  connections: Record<string, string>[] = [{}];
  closed: Record<string, string> = {};
  /** The active connections of each destination, one list per call. The last one repeats. */
  counters: number[][] = [[]];
  rate = 0;
  inSync = true;
  /** The state of the resync. undefined stands for an older agent. */
  resync = undefined;
  onPost: (path: string) => void = () => {};
  routed = [];
  /** One state of the source NAT takeover per call. The last one repeats. */
  takeovers = [];

  constructor(name: string, log: string[], instance: Partial<InstanceState>) {
    this.name = name;
    this.log = log;
    this.instance = instance;
  }

  async state() {
    const instances = [instanceState(this.instance)];
    const [counts] = this.counters.length > 1 ? this.counters.splice(0, 1) : this.counters;
    const destinations = counts.map((active, port) => ({
      port,
      active,
      inactive: 0,
      rates: { connections: this.rate },
    }));
    const services = ['10.77.1.100', '10.77.1.102'].map((address) => ({
      name: address,
      address,
      port: 80,
      mark: null,
      destinations,
    }));
    const ipvs = { ...agentState().ipvs, inSync: this.inSync, services };
    const resync = this.resync && [{ director: 'lb1', state: this.resync, problem: 'why', copied: 0, size: 0 }];
    const [sourceNatTakeover] = this.takeovers.length > 1 ? this.takeovers.splice(0, 1) : this.takeovers;
    return agentState({
      director: this.name,
      vrrp: { ...agentState().vrrp, instances },
      ipvs,
      resync,
      sourceNatTakeover,
    });
  }

  async tracked(keys) {
    return { total: this.routed.length, keys: this.routed.filter((key) => keys?.includes(key) ?? true) };
  }

  async post(path: string, body: object): Promise<void> {
    this.log.push(`${this.name} ${path}${'owner' in body ? ` of ${body.owner}` : ''}`);
    this.onPost(path);
  }

  async established({ evenIfClosed }): Promise<EstablishedConnections> {
    const [now = {}, ...later] = this.connections;
    if (later.length > 0) this.connections = later;
    const closed = Object.entries(this.closed).filter(([key, destination]) => evenIfClosed?.get(key) === destination);
    return { connections: new Map([...Object.entries(now), ...closed]), isWhole: !('truncated' in now) };
  }
}

const DR: FailoverMove = {
  instances: ['public'],
  from: 'lb1',
  to: 'lb2',
  others: ['lb3'],
  relayed: [{ address: '10.77.1.100' as Address, port: 80 }],
  translated: [],
};
const NAT: FailoverMove = {
  ...DR,
  others: [],
  relayed: [],
  translated: [{ address: '10.77.1.102' as Address, port: 80 }],
};

function cluster() {
  const log: string[] = [];
  let nowMs = 0;
  let later: (() => void)[] = [];
  const time = {
    now: () => nowMs,
    pause: async (ms: number) => {
      nowMs += ms;
      const due = nowMs > 500 ? later.splice(0) : [];
      for (const act of due) act();
    },
  };
  const lb1 = new FakeAgent('lb1', log, { state: 'MASTER' });
  const lb2 = new FakeAgent('lb2', log, { state: 'BACKUP' });
  const lb3 = new FakeAgent('lb3', log, { state: 'BACKUP' });
  lb1.onPost = (path) => {
    if (path !== '/v1/yield') return;
    lb1.instance = { state: 'BACKUP' };
    lb2.instance = { state: 'MASTER' };
  };
  const run = (move: FailoverMove, more: Partial<HandOverOptions> = {}): Promise<HandOverResult> =>
    handOver({
      move,
      directors: new Map([lb1, lb2, lb3].map((agent) => [agent.name, agent])),
      oldAddresses: ['10.77.1.11' as Address],
      waitMs: 60_000,
      mayLose: async () => false,
      doing: () => {},
      stopping: () => false,
      time,
      ...more,
    });
  /** Schedules an action for half a second after the start. */
  const soon = (act: () => void): void => {
    later = [...later, act];
  };
  return { log, lb1, lb2, lb3, run, soon, time };
}

it.each([
  ['DR', DR],
  ['NAT', NAT],
])('a hand-over with %s ends only when the kernel must have sent its last sync message', async (_mode, move) => {
  const { run, time } = cluster();
  expect(await run(move)).toMatchObject({ outcome: 'done' });
  expect(time.now()).toBeGreaterThan(3_000);
});

describe('the resync of the successor', () => {
  it('ends before the MASTER steps down', async () => {
    const { log, lb2, run, soon } = cluster();
    lb2.resync = 'running';
    soon(() => {
      lb2.resync = 'complete';
      log.push('complete');
    });
    await run(NAT);
    expect(log.slice(0, 2)).toEqual(['complete', 'lb1 /v1/yield']);
  });

  it.each(['failed', 'incomplete', 'unavailable'])(
    'gives a warning if it becomes %s during the wait',
    async (state) => {
      const { lb2, run, soon } = cluster();
      lb2.resync = 'running';
      soon(() => {
        lb2.resync = state;
      });
      const result = await run(DR);
      expect(result).toMatchObject({ outcome: 'done', left: 0 });
      expect(result.caveats).toEqual([expect.stringMatching(`^lb2 may not know all idle.*from lb1: ${state}`)]);
      expect(result.resyncing).toBeUndefined();
    },
  );

  it('keeps the lame duck if it outlasts the wait', async () => {
    const { log, lb2, run } = cluster();
    lb2.resync = 'running';
    expect(await run(NAT)).toMatchObject({ outcome: 'done', resyncing: true, caveats: [expect.any(String)] });
    expect(log).toEqual(['lb1 /v1/yield']);
  });

  it('gives a warning, but no failure, if lvsctl is not to wait', async () => {
    const { lb2, run } = cluster();
    lb2.resync = 'running';
    const result = await run(NAT, { waitMs: 0 });
    expect([result.caveats.length, result.resyncing]).toEqual([1, undefined]);
  });

  it('ends before the lame duck does, if the takeover has started it', async () => {
    const { log, lb1, lb2, run, soon } = cluster();
    const stepDown = lb1.onPost;
    lb2.resync = 'complete';
    lb1.onPost = (path) => {
      stepDown(path);
      if (path === '/v1/yield') lb2.resync = 'running';
    };
    soon(() => {
      lb2.resync = 'complete';
      log.push('complete');
    });
    expect(await run(NAT)).toEqual({ outcome: 'done', seconds: 0, left: 0, lost: 0 });
    expect(log).toEqual(['lb1 /v1/yield', 'complete', 'lb2 /v1/relay/end', 'lb1 /v1/lame-duck/end']);
  });

  it('can be interrupted, and the MASTER then stays', async () => {
    const { log, lb2, run } = cluster();
    lb2.resync = 'running';
    expect(await run(NAT, { stopping: () => true })).toMatchObject({ outcome: 'failed' });
    expect(log).toEqual([]);
  });

  it.each(['failed', 'running'])(
    'is requested once for missing connections, and hides no loss if it is %s',
    async (state) => {
      const { log, lb1, lb2, run } = cluster();
      lb2.resync = state;
      lb1.connections = [{ a: '0A4D0115' }];
      expect(await run(NAT)).toMatchObject({ outcome: 'refused', lost: 1 });
      expect(log).toEqual(['lb2 /v1/resync']);
    },
  );

  it('is requested again if it has skipped a connection that the successor still listed as closed', async () => {
    const { log, lb1, lb2, run } = cluster();
    const countRequests = () => log.filter((line) => line === 'lb2 /v1/resync').length;
    lb2.resync = 'complete';
    lb1.connections = [{ a: '0A4D0115' }];
    lb2.onPost = () => {
      if (countRequests() === 2) lb2.connections = lb1.connections;
    };
    expect(await run(DR)).toMatchObject({ outcome: 'done', left: 0 });
    expect(countRequests()).toBe(2);
  });

  it('is not repeated for a large table', async () => {
    const { log, lb1, lb2, run } = cluster();
    lb2.resync = 'complete';
    [lb1.counters, lb2.counters] = [[[40_005]], [[40_000]]];
    expect(await run(DR)).toMatchObject({ outcome: 'done', left: 5, estimated: true });
    expect(log.filter((line) => line === 'lb2 /v1/resync')).toHaveLength(1);
  });
});

describe('DR hand-over', () => {
  it('holds other BACKUPs, steps down, and ends the lame-duck period once all connections are synced', async () => {
    const { log, lb1, lb2, run } = cluster();
    lb1.connections = [{ a: '0A4D0115', b: '0A4D0115' }];
    lb2.connections = [{ a: '0A4D0115' }, { a: '0A4D0115', b: '0A4D010B' }, { a: '0A4D0115', b: '0A4D0115' }];
    expect(await run(DR)).toMatchObject({ outcome: 'done', left: 0, lost: 0 });
    expect(log).toEqual([
      'lb3 /v1/hold of lvsctl failover',
      'lb1 /v1/yield',
      'lb2 /v1/relay/end',
      'lb1 /v1/lame-duck/end',
      'lb3 /v1/release of lvsctl failover',
    ]);
  });

  it('does not wait for connections that have already ended on the successor', async () => {
    const { log, lb1, lb2, run } = cluster();
    lb1.connections = [{ a: '0A4D0115', x: '0A4D0115' }, { a: '0A4D0115', y: '0A4D0115' }, { z: '0A4D0115' }];
    lb2.connections = [{}, {}, {}];
    expect(await run(DR)).toMatchObject({ outcome: 'done', left: 0, lost: 0 });
    expect(log).toContain('lb1 /v1/lame-duck/end');
  });

  it.each([
    [0, '0A4D0115'],
    [1, '0A4D0116'],
  ])(
    'counts %i unsynced if an entry stays on the old MASTER, and the successor has a closed one to %s',
    async (left, to) => {
      const { lb1, lb2, run } = cluster();
      lb1.connections = [{ a: '0A4D0115' }];
      lb2.closed = { a: to };
      expect(await run(DR)).toMatchObject({ outcome: 'done', left });
    },
  );

  it('leaves completion to the agents if waitMs is 0', async () => {
    const { log, lb1, run } = cluster();
    lb1.connections = [{ a: '0A4D0115' }];
    expect(await run(DR, { waitMs: 0 })).toMatchObject({ outcome: 'done', left: null });
    expect(log.filter((line) => line.endsWith('/end'))).toEqual([]);
  });

  it.each<[string, Partial<HandOverOptions>]>([
    ['after a timeout', { waitMs: 1 }],
    ['after an interrupt', { stopping: () => true }],
  ])('returns the number of unsynced connections %s, and keeps relaying', async (_when, options) => {
    const { log, lb1, run } = cluster();
    lb1.connections = [{ a: '0A4D0115', b: '0A4D0115' }];
    expect(await run(DR, options)).toMatchObject({ outcome: 'done', left: 2 });
    expect(log.filter((line) => line.endsWith('/end'))).toEqual([]);
  });

  it('returns no count if the connection list was truncated', async () => {
    const { lb1, run } = cluster();
    lb1.connections = [{ truncated: '0A4D0115' }];
    expect(await run(DR)).toMatchObject({ outcome: 'done', left: null, uncounted: true });
  });

  it('leaves the end of the relay to the agents if the count is an estimate', async () => {
    const { log, lb1, lb2, run } = cluster();
    [lb1.counters, lb2.counters] = [[[1_000_000]], [[1_000_000]]];
    expect(await run(DR)).toMatchObject({ outcome: 'done', left: 0, estimated: true });
    expect(log.filter((line) => line.endsWith('/end'))).toEqual([]);
  });

  it('works with older agents that support neither holds nor ending the relay', async () => {
    const { lb1, lb2, lb3, run } = cluster();
    const give = lb1.onPost;
    lb1.onPost = (path) => {
      if (path.endsWith('/end')) throw new HostError('lb1', 'the agent request failed: unknown path (status 404)');
      give(path);
    };
    lb2.onPost = lb1.onPost;
    lb3.onPost = () => {
      throw new HostError('lb3', 'the agent request failed: unknown path /v1/hold (status 404)');
    };
    expect(await run(DR)).toMatchObject({ outcome: 'done', left: 0 });
  });
});

describe('hand-over that the successor does not complete', () => {
  it('reports the state of both directors and releases the holds', async () => {
    const { log, lb1, lb2, run, soon } = cluster();
    lb1.onPost = () => {
      lb1.instance = { state: 'MASTER', handingOver: { since: 1, deadline: 2, cause: 'x' } };
      soon(() => {
        lb1.instance = { state: 'MASTER', cause: 'no successor took over within 4996 ms' };
      });
    };
    lb2.instance = { state: 'BACKUP', waitingFor: 'the first check results' };
    expect(await run(DR)).toEqual({
      outcome: 'failed',
      message:
        'lb1 is still MASTER of public: no successor took over within 4996 ms; lb2 is BACKUP (waiting for the first check results)',
    });
    expect(log.at(-1)).toBe('lb3 /v1/release of lvsctl failover');
  });

  it('fails if the MASTER never starts it', async () => {
    const { lb1, run } = cluster();
    lb1.onPost = () => {};
    expect(await run(DR)).toMatchObject({ outcome: 'failed', message: expect.stringContaining('lb1 is still MASTER') });
  });
});

describe('NAT hand-over', () => {
  it('waits for connection sync first', async () => {
    const { log, lb1, lb2, run } = cluster();
    lb1.connections = [{ a: '0A4D0115' }];
    lb2.connections = [{}, { a: '0A4D0115' }];
    expect(await run(NAT)).toMatchObject({ outcome: 'done', lost: 0 });
    expect(log).toEqual(['lb1 /v1/yield', 'lb2 /v1/relay/end', 'lb1 /v1/lame-duck/end']);
  });

  it('assumes that all connections are lost if the lists were truncated and the counters miss them', async () => {
    const { lb1, lb2, run } = cluster();
    lb1.connections = [{ truncated: '0A4D0115' }];
    lb2.connections = [{ truncated: '0A4D0115' }];
    expect(await run(NAT, { mayLose: async () => false })).toEqual({ outcome: 'refused', lost: 1, estimated: true });
  });

  it('waits a whole refresh period for a BACKUP that has just started', async () => {
    const { lb1, lb2, run } = cluster();
    lb1.connections = [{ a: '0A4D0115' }];
    // The tables are compared twice a second.
    lb2.connections = [...Array.from({ length: 24 }, () => ({})), { a: '0A4D0115' }];
    expect(await run(NAT, { mayLose: async () => false })).toMatchObject({ outcome: 'done', lost: 0 });
  });

  it('compares the counters if the connection table cannot be read', async () => {
    const { lb1, lb2, run } = cluster();
    lb1.established = async () => ({ connections: new Map(), isWhole: false });
    [lb1.counters, lb2.counters] = [[[7]], [[2]]];
    expect(await run(NAT)).toEqual({ outcome: 'refused', lost: 5, estimated: true });
  });

  it('does not list a large table, and hands over if the counters agree', async () => {
    const { lb1, lb2, run } = cluster();
    lb1.established = lb2.established = () => Promise.reject(new Error('listed'));
    [lb1.counters, lb2.counters] = [[[1_000_000]], [[1_000_000]]];
    expect(await run(NAT)).toMatchObject({ outcome: 'done', lost: 0, estimated: true });
  });

  it.each([
    ['a surplus at another destination', [[50_000, 50_000]], [[49_000, 51_000]], 0, 1000],
    ['falling traffic', [[90_000], [80_000], [70_000], [60_000]], [[85_000], [75_000]], 0, 0],
    ['short connections that come and go', [[50_000, 1, 1]], [[0], [0], [50_000, 0, 1], [50_000, 1, 0]], 0, 0],
    ['the noise of 2,500 new connections per second', [[50_000]], [[49_600]], 2500, 0],
    ['more than that noise', [[50_000]], [[49_400]], 2500, 600],
  ])('estimates the loss with %s', async (_what, old, successor, rate, lost) => {
    const { lb1, lb2, run } = cluster();
    [lb1.counters, lb2.counters, lb1.rate] = [old, successor, rate];
    expect(await run(NAT)).toMatchObject({ outcome: lost > 0 ? 'refused' : 'done', lost });
  });

  it('assumes that all connections are lost if the counters of an agent may be old', async () => {
    const { lb1, lb2, run } = cluster();
    [lb1.counters, lb2.counters, lb2.inSync] = [[[50_000]], [[50_000]], false];
    expect(await run(NAT)).toEqual({ outcome: 'refused', lost: 50_000, estimated: true });
  });

  it('asks before a NAT failover if the table cannot be read and old counters show no connection', async () => {
    const { lb1, lb2, run } = cluster();
    lb1.established = async () => ({ connections: new Map(), isWhole: false });
    [lb1.counters, lb2.counters, lb1.inSync] = [[[0]], [[0]], false];
    expect(await run(NAT)).toEqual({ outcome: 'refused', lost: 1, estimated: true });
  });

  it('changes nothing unless the loss of connections is confirmed', async () => {
    const { log, lb1, run } = cluster();
    lb1.connections = [{ a: '0A4D0115', b: '0A4D0115' }];
    const asked: number[] = [];
    const mayLose = async (count: number) => {
      asked.push(count);
      return asked.length > 1;
    };
    expect(await run(NAT, { mayLose })).toEqual({ outcome: 'refused', lost: 2 });
    expect(log).toEqual([]);
    expect(await run(NAT, { mayLose })).toMatchObject({ outcome: 'done', lost: 2 });
    expect(asked).toEqual([2, 2]);
  });
});

describe('the state that connection sync leaves out', () => {
  const PLAIN = { ...NAT, translated: [] };

  it('counts the source NAT connections that are reset, after the new MASTER has finished', async () => {
    const { lb1, lb2, run } = cluster();
    lb1.counters = [[5, 2]];
    lb2.takeovers = [
      ...Array(9).fill({ isRunning: true, lost: 0, problem: null }),
      { isRunning: false, lost: 1, problem: null },
    ];
    expect(await run({ ...PLAIN, resetServices: ['10.77.1.102'], restoresSourceNat: true })).toMatchObject({
      reset: 8,
      caveats: [
        expect.stringMatching(/reset 7 connections of service .* a VIP/),
        expect.stringMatching(/lb2 has reset 1 connection /),
      ],
    });
  });

  it('warns if the new MASTER cannot restore source NAT', async () => {
    const { caveats } = await cluster().run({ ...PLAIN, restoresSourceNat: true });
    expect(caveats).toEqual(['source NAT connections can hang on lb2: its agent is older than 0.36.0']);
  });

  it('asks for the templates of persistent clients first', async () => {
    const { lb2, log, run } = cluster();
    lb2.resync = 'complete';
    await run({ ...PLAIN, hasPersistence: true });
    expect(log.slice(0, 2)).toEqual(['lb2 /v1/resync', 'lb1 /v1/yield']);
  });

  it('is refused until conntrackd has copied the routed connections', async () => {
    const { lb1, lb2, log, run, soon } = cluster();
    const [move, warnings] = [{ ...PLAIN, hasConntrackd: true }, []];
    [lb1.routed, lb2.routed] = [
      ['a', 'b', 'c'],
      ['a', 'x'],
    ];
    expect(await run(move, { warn: (text) => warnings.push(text) })).toEqual({ outcome: 'refused', lost: 2 });
    expect([log, warnings]).toEqual([['lb1 /v1/resync'], [expect.stringContaining('UDP port 3780')]]);
    soon(() => lb2.routed.push('b', 'c'));
    expect(await run(move)).toMatchObject({ outcome: 'done', lost: 0 });
  });
});

/** Tests the controller's side of a drain against in-memory agents. */
import { describe, expect, it } from 'vitest';
import type { DirectorAgent } from '../../../../src/controller/reach/director-agent.ts';
import { HostError } from '../../../../src/controller/reach/host-failure.ts';
import { type DrainOptions, drain } from '../../../../src/controller/steps/drain/drain.ts';
import type { DrainBody, DrainTarget } from '../../../../src/controller/steps/drain/drain-plan.ts';
import { formatRemaining } from '../../../../src/controller/steps/drain/progress.ts';
import { undrain } from '../../../../src/controller/steps/drain/undrain.ts';
import type { AgentState, DestinationState, OverrideState } from '../../../../src/model/status/agent-state.ts';
import { storedConfig, webTopology } from '../../../agent/stored-config-fixture.ts';
import { agentState, instanceState } from '../../host/facts/agent-state-fixture.ts';
import { buildDrainState } from './drain-state.ts';

/** Stores overrides and derives weights from them, like a real agent. */
class FakeAgent implements DirectorAgent {
  readonly name: string;
  overrides: OverrideState[] = [];
  /** Counters of web1 and web2 in the service http. */
  counts: Record<string, Partial<DestinationState>> = { web1: {}, web2: {} };
  /** Errors to throw from the next calls to `state`. */
  errors: Error[] = [];
  onPost: (path: string) => void = () => {};
  /** Number of microtasks to delay the response by, so that other agents respond first. */
  delayTicks = 0;
  more: Partial<AgentState> = {};
  readonly posts: string[] = [];

  constructor(name: string) {
    this.name = name;
  }

  async state() {
    for (let late = 0; late < this.delayTicks; late++) await undefined;
    const error = this.errors.shift();
    if (error !== undefined) throw error;
    const drained = (name: string) => this.overrides.some(({ realserver }) => realserver === name);
    const table = Object.entries(this.counts).map(([name, one]) => [name, { weight: drained(name) ? 0 : 1, ...one }]);
    return buildDrainState(this.name, { http: Object.fromEntries(table) }, { overrides: this.overrides, ...this.more });
  }

  async post(path: string, body: object): Promise<void> {
    this.posts.push(path);
    this.onPost(path);
    const { realservers, ...rest } = body as DrainBody & { owner: string };
    this.overrides = this.overrides.filter(({ realserver }) => !realservers.includes(realserver));
    if (path === '/v1/undrain') return;
    const { owner, reason, until } = rest;
    const fields = { service: null, weight: 0, owner, reason, since: 1, until };
    this.overrides.push(...realservers.map((realserver) => ({ realserver, ...fields })));
  }

  /** Reports a table that is too large, so that the counters decide. */
  async entries() {
    return { items: [], isWhole: false };
  }
}

const buildConfig = (service = '') => storedConfig(webTopology({ ports: [80], service })).config;
const WEB1: DrainTarget = { realserver: 'web1', services: ['http'], isWhole: true };
const WEB2: DrainTarget = { ...WEB1, realserver: 'web2' };
const drainBody = (...realservers: string[]): DrainBody => ({
  realservers,
  services: null,
  reason: 'disk',
  until: null,
});
const agentDown = (name: string) => new HostError(name, "cannot read the agent's state: it is not running");
const connectionLost = (name: string) => Object.assign(new Error(`${name}: the connection broke`), { code: 4 });

function cluster() {
  const [lb1, lb2] = [new FakeAgent('lb1'), new FakeAgent('lb2')];
  let nowMs = 0;
  const events: (readonly [number, () => void])[] = [];
  const time = {
    now: () => nowMs,
    pause: async (ms: number) => {
      nowMs += ms;
      for (const [atMs, act] of events.filter(([atMs]) => atMs > nowMs - ms && atMs <= nowMs)) if (atMs > 0) act();
    },
  };
  const progress: string[] = [];
  const run = (more: Partial<DrainOptions> = {}) =>
    drain({
      targets: [WEB1],
      requests: [drainBody('web1')],
      owner: 'ann@ops',
      config: buildConfig(),
      waitMs: 60_000,
      onTimeout: null,
      openRealserver: () => Promise.reject(new Error('no route to host')),
      note: () => {},
      directors: new Map([lb1, lb2].map((agent) => [agent.name, agent])),
      doing: (realserver, what) => progress.push(`${realserver}: ${what}`),
      stopping: () => false,
      time,
      ...more,
    });
  const at = (seconds: number, act: () => void) => events.push([seconds * 1000, act]);
  return { lb1, lb2, run, at, progress, time, directors: new Map([lb1, lb2].map((agent) => [agent.name, agent])) };
}

describe('drain without waiting', () => {
  it('reaches all directors and returns the remaining connections', async () => {
    const { lb1, lb2, run } = cluster();
    lb1.counts = { web1: { active: 2, inactive: 1 } };
    lb1.delayTicks = 9;
    const { realservers, failures } = await run({ waitMs: null });
    expect([lb1, lb2].map(({ overrides }) => overrides[0])).toEqual(
      Array(2).fill(expect.objectContaining({ realserver: 'web1', owner: 'ann@ops', reason: 'disk', weight: 0 })),
    );
    expect({ realservers, failures }).toMatchObject({
      realservers: [{ outcome: 'drained', seconds: 0 }],
      failures: [],
    });
    expect(realservers[0]?.left).toEqual([
      { director: 'lb1', active: 2, inactive: 1, persistent: 0 },
      { director: 'lb2', active: 0, inactive: 0, persistent: 0 },
    ]);
  });

  it.each([null, 60_000])(
    'M6: drains on the others, but proves nothing, if a director rejects it (wait: %s)',
    async (waitMs) => {
      const { lb1, lb2, run } = cluster();
      lb2.onPost = () => {
        throw new HostError('lb2', 'the agent request failed: unknown realserver web1 (status 404)');
      };
      const { realservers, failures } = await run({ waitMs });
      expect(lb1.overrides).toHaveLength(1);
      expect(realservers).toMatchObject([{ outcome: 'unknown', left: [{ director: 'lb1' }] }]);
      expect(failures).toMatchObject([{ host: 'lb2', kind: 'failed', knows: false }]);
    },
  );

  it('reports a director whose kernel still has a non-zero weight', async () => {
    const { lb1, run } = cluster();
    lb1.counts = { web1: { weight: 1 } };
    const ipvs = { ...buildDrainState('lb1', { http: { web1: {} } }).ipvs, error: 'ip_vs is not loaded' };
    lb1.more = { ipvs };
    const { failures } = await run({ waitMs: null });
    expect(failures).toMatchObject([
      { kind: 'failed', knows: true, message: 'lb1: web1 still has weight 1: ip_vs is not loaded' },
    ]);
  });
});

describe('drain with waiting', () => {
  it('completes when no director has a connection entry in any state', async () => {
    const { lb1, lb2, run, at, progress } = cluster();
    lb1.counts = { web1: { active: 1 } };
    lb2.counts = { web1: { inactive: 1 } };
    at(3, () => {
      lb1.counts = { web1: { inactive: 1 } };
    });
    at(5, () => {
      lb2.counts = { web1: {} };
    });
    at(9, () => {
      lb1.counts = { web1: {} };
    });
    expect((await run()).realservers).toMatchObject([{ outcome: 'empty', seconds: 9 }]);
    expect(progress[0]).toBe("web1: draining (1m00s left): 1 connection left in the directors' entries");
    expect(progress.at(-1)).toBe("web1: draining (52s left): 1 connection left in the directors' entries");
  });

  it.each([
    ['a BACKUP', { state: 'MASTER' }, { state: 'BACKUP' }, 'empty'],
    ['a director in FAULT', { state: 'MASTER' }, { state: 'FAULT' }, 'empty'],
    ['a lame duck', { state: 'MASTER' }, { state: 'BACKUP', lameDuckUntil: 1 }, 'timeout'],
    ['a second MASTER', { state: 'MASTER' }, { state: 'MASTER' }, 'timeout'],
    ['a BACKUP of an unknown MASTER', { state: 'BACKUP' }, { state: 'BACKUP' }, 'timeout'],
    ['the MASTER', { state: 'BACKUP' }, { state: 'MASTER' }, 'timeout'],
  ])('judges an open connection that only %s lists', async (_title, first, second, outcome) => {
    const { lb1, lb2, run } = cluster();
    const withRole = (role) => ({
      vrrp: { ...agentState().vrrp, instances: [instanceState({ vips: ['10.77.1.100'], ...role })] },
    });
    lb1.more = withRole(first);
    lb2.more = withRole(second);
    lb2.counts = { web1: { active: 1 } };
    expect((await run()).realservers).toMatchObject([{ outcome }]);
  });

  it('completes separately for each realserver', async () => {
    const { lb1, run, at } = cluster();
    lb1.counts = { web1: { active: 1 }, web2: {} };
    at(4, () => {
      lb1.counts = { web1: {}, web2: {} };
    });
    const { realservers } = await run({ targets: [WEB1, WEB2], requests: [drainBody('web1', 'web2')] });
    expect(realservers).toMatchObject([
      { realserver: 'web2', outcome: 'empty', seconds: 0 },
      { realserver: 'web1', outcome: 'empty', seconds: 4 },
    ]);
  });

  it('waits for persistent clients only if the service is configured to', async () => {
    const { lb1, run, at } = cluster();
    lb1.counts = { web1: { persistent: 3 } };
    expect((await run()).realservers).toMatchObject([{ outcome: 'empty', left: [{ persistent: 0 }, {}] }]);
    at(6, () => {
      lb1.counts = { web1: {} };
    });
    expect(
      (await run({ config: buildConfig('    persistence: 1m\n    drain: { persistent: wait }\n') })).realservers,
    ).toMatchObject([{ outcome: 'empty', seconds: 6 }]);
  });

  it('times out and leaves the realserver drained', async () => {
    const { lb1, run } = cluster();
    lb1.counts = { web1: { active: 4 } };
    expect((await run({ waitMs: 10_000 })).realservers).toMatchObject([{ outcome: 'timeout', seconds: 10 }]);
    expect(lb1.overrides).toHaveLength(1);
  });

  it('returns the remaining connections and leaves the realserver drained when interrupted', async () => {
    const { lb1, run, at } = cluster();
    lb1.counts = { web1: { active: 4 } };
    let stopped = false;
    at(3, () => {
      stopped = true;
    });
    const { realservers } = await run({ stopping: () => stopped });
    expect(realservers).toMatchObject([{ outcome: 'interrupted', seconds: 3, left: [{ active: 4 }, {}] }]);
    expect(lb1.overrides).toHaveLength(1);
  });

  it('ends when the realserver is undrained', async () => {
    const { lb1, lb2, run, at } = cluster();
    lb1.counts = { web1: { active: 4 } };
    at(2, () => {
      lb2.overrides = [];
    });
    expect((await run()).realservers).toMatchObject([{ outcome: 'ended', seconds: 2 }]);
  });

  it('keeps waiting while an agent restarts', async () => {
    const { lb1, run, progress } = cluster();
    lb1.errors = Array.from({ length: 4 }, () => agentDown('lb1'));
    const { realservers, failures } = await run();
    expect({ realservers, failures }).toMatchObject({ realservers: [{ outcome: 'empty', seconds: 4 }], failures: [] });
    expect(progress[0]).toMatch(/: 0 connections left .*; lb1: .*not running$/);
  });

  it('blames the director, and not the clients, if it does not answer at the timeout', async () => {
    const { lb1, run } = cluster();
    lb1.errors = Array.from({ length: 100 }, () => agentDown('lb1'));
    expect(await run({ waitMs: 5_000 })).toMatchObject({
      realservers: [{ outcome: 'unknown' }],
      failures: [{ host: 'lb1' }],
    });
  });

  it('drops and reports an agent that stays unresponsive', async () => {
    const { lb1, run } = cluster();
    lb1.errors = Array.from({ length: 100 }, () => agentDown('lb1'));
    const { realservers, failures } = await run();
    expect(realservers).toMatchObject([{ outcome: 'unknown', seconds: 30 }]);
    expect(failures).toMatchObject([{ host: 'lb1', kind: 'failed', knows: true }]);
  });

  it('continues without a director that loses power', async () => {
    const { lb1, lb2, run, at } = cluster();
    lb2.counts = { web1: { active: 1 } };
    at(2, () => {
      lb1.errors = [connectionLost('lb1')];
    });
    at(8, () => {
      lb2.counts = { web1: {} };
    });
    const { realservers, failures } = await run();
    expect(realservers).toMatchObject([{ outcome: 'unknown', seconds: 8, left: [{ director: 'lb2' }] }]);
    expect(failures).toMatchObject([{ host: 'lb1', kind: 'unreachable', knows: true }]);
  });

  it('counts as interrupted if the user aborts the connections', async () => {
    const { lb1, lb2, run, at } = cluster();
    lb1.counts = { web1: { active: 1 } };
    let stopped = false;
    at(2, () => {
      stopped = true;
      for (const agent of [lb1, lb2]) agent.errors = [connectionLost(agent.name)];
    });
    expect((await run({ stopping: () => stopped })).realservers).toMatchObject([{ outcome: 'interrupted' }]);
  });

  it('merges several failures of one director', async () => {
    const { lb1, run, at } = cluster();
    lb1.counts = { web1: { weight: 1 } };
    at(6, () => {
      lb1.errors = [connectionLost('lb1')];
    });
    const { failures } = await run();
    expect(failures).toMatchObject([
      { host: 'lb1', knows: true, message: 'lb1: web1 still has weight 1; lb1: the connection broke' },
    ]);
  });

  it('returns an unknown outcome if all directors are lost', async () => {
    const { lb1, lb2, run, at } = cluster();
    lb1.counts = { web1: { active: 1 } };
    at(2, () => {
      for (const agent of [lb1, lb2]) agent.errors = [connectionLost(agent.name)];
    });
    const { realservers, failures } = await run();
    expect(realservers).toMatchObject([{ outcome: 'unknown' }]);
    expect(failures).toHaveLength(2);
  });

  it('sends no request if the realserver is already drained', async () => {
    const { lb1, lb2, run } = cluster();
    await run({ waitMs: null });
    expect((await run({ requests: [] })).realservers).toMatchObject([{ outcome: 'empty' }]);
    expect([lb1.posts, lb2.posts]).toEqual(Array(2).fill(['/v1/drain']));
  });
});

describe('undrain', () => {
  it('reaches all directors and returns the weights', async () => {
    const { lb1, lb2, run, directors, time } = cluster();
    await run({ waitMs: null });
    lb2.counts = { web1: { weight: 3 } };
    const result = await undrain({ targets: [WEB1], services: null, directors, time });
    expect(result).toEqual({ realservers: [{ realserver: 'web1', weights: { http: 3 } }], failures: [], warnings: [] });
    expect([lb1.overrides, lb2.overrides]).toEqual([[], []]);
  });

  it('includes realservers that only an absent director may have drained', async () => {
    const { lb1, directors, time } = cluster();
    const result = await undrain({ targets: [], also: [WEB1], services: null, directors, time });
    expect([result.realservers, lb1.posts]).toEqual([[], ['/v1/undrain']]);
  });

  it('sends no request if there are no realservers', async () => {
    const { lb1, directors, time } = cluster();
    expect(await undrain({ targets: [], services: null, directors, time })).toEqual({
      realservers: [],
      failures: [],
      warnings: [],
    });
    expect(lb1.posts).toEqual([]);
  });
});

it('formats the remaining connections', () => {
  const left = { director: 'lb1', active: 1, inactive: 2, persistent: 3 };
  expect(formatRemaining([left, { ...left, director: 'lb2', active: 0, inactive: 0, persistent: 0 }])).toBe(
    '1 active, 2 inactive, 3 persistent on lb1; none on lb2',
  );
});

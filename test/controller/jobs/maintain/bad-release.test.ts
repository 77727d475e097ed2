/** A release that passes its tests and fails later: the watch, `--min-healthy`, `--gate`, `--undo` and `--only-if`. */
import { describe, expect, it } from 'vitest';
import { maintainCommand } from '../../../../src/controller/commands/maintain/command.ts';
import { parseMaintainOptions } from '../../../../src/controller/commands/maintain/settings.ts';
import { createHostFailure } from '../../../../src/controller/reach/host-failure.ts';
import { FakeMaintenanceCluster, START } from './fake-cluster.ts';

const DEFAULTS = { minHealthyMs: null };
const DONE = { outcome: 'done', note: null };
const exit = (host, status) => ({
  outcome: 'failed',
  status,
  failure: createHostFailure(host, `the command exited with code ${status}`),
});
const listWorked = ({ log }) => log.flatMap((line) => /^work on (.*) while/.exec(line)?.[1] ?? []);
const listWarnings = ({ log }) => log.filter((line) => line.startsWith('warning: '));
const summarize = ({ hosts }) => hosts.map(({ host, outcome, work }) => `${host} ${outcome} ${work}`);

/** The release dies after this time on each of the hosts, until it is undone. */
function setUp(lifeMs = {}, count = 3) {
  const cluster = new FakeMaintenanceCluster(count);
  const deaths = new Map();
  cluster.onWork = (host) => deaths.set(host, cluster.nowMs + (lifeMs[host] ?? Infinity));
  cluster.onUndo = (host) => {
    deaths.delete(host);
    cluster.unhealthy.delete(host);
  };
  cluster.onPause = () => {
    for (const [host, atMs] of deaths) if (cluster.nowMs >= atMs) cluster.unhealthy.set(host, 'connection refused');
  };
  return cluster;
}
const EVERYWHERE = { web1: 20_000, web2: 20_000, web3: 20_000 };

describe('the watch of finished hosts', () => {
  it('keeps a release that dies after 20 s on one host, and drains it', async () => {
    const cluster = setUp(EVERYWHERE);
    const end = await cluster.maintain(['web*'], DEFAULTS);
    expect(end).toMatchObject({
      hosts: [{ outcome: 'unhealthy', failure: { message: expect.stringMatching(/^web1: .*went down.*refused/) } }],
      stop: { kind: 'policy' },
      notBegun: ['web2', 'web3'],
      drained: [{ realserver: 'web1' }],
    });
    expect(cluster.log).not.toContain('forget web1');
  });

  it('ends the drain of the next batch, and returns that batch', async () => {
    const cluster = setUp({ web2: 20_000 });
    cluster.connections.set('web3', 1);
    const end = await cluster.maintain(['web*'], DEFAULTS);
    expect([summarize(end), end.notBegun]).toEqual([['web1 done done', 'web2 unhealthy done'], ['web3']]);
    expect([cluster.out(), cluster.nowMs < 60_000]).toEqual([['web2'], true]);
  });

  it('drains the failed host only after the batch has returned, if the quorum needs that', async () => {
    const cluster = setUp({ web1: 20_000 }, 2);
    cluster.connections.set('web2', 1);
    const outs = new Set();
    cluster.onRequest = () => outs.add(cluster.out().join());
    await cluster.maintain(['web*']);
    expect([cluster.out(), outs.has('web2,web1')]).toEqual([['web1'], false]);
  });

  it('goes on within --max-fail', async () => {
    const cluster = setUp({ web1: 20_000 });
    cluster.connections.set('web2', 1);
    cluster.onRequest = () =>
      cluster.unhealthy.has('web1') && cluster.out().includes('web1') && cluster.connections.clear();
    const end = await cluster.maintain(['web*'], { maxFail: 1 });
    expect([summarize(end), end.stop]).toEqual([['web1 unhealthy done', 'web2 done done', 'web3 done done'], null]);
  });

  it('drains a host while the work on another one still runs', async () => {
    const cluster = setUp({ web1: 20_000 });
    const { onWork } = cluster;
    let out = [];
    cluster.onWork = async (host) => {
      onWork(host);
      if (host === 'web2') out = await cluster.time.pause(60_000).then(() => cluster.out());
    };
    expect((await cluster.maintain(['web*'])).notBegun).toEqual(['web3']);
    expect(out).toEqual(['web2', 'web1']);
  });

  it('drains no host if all fail together', async () => {
    const cluster = new FakeMaintenanceCluster(3);
    cluster.verifier.verifyCluster = async () => {
      for (const host of ['web1', 'web2', 'web3']) cluster.unhealthy.set(host, 'status 503');
      return { passed: true, findings: [] };
    };
    const { hosts, undrained } = await cluster.maintain(['web*']);
    expect(hosts.map(({ outcome }) => outcome)).toEqual(Array(3).fill('unhealthy'));
    expect([cluster.out(), undrained]).toMatchObject([
      [],
      { length: 3, 0: { why: expect.stringContaining('quorum') } },
    ]);
  });

  /** Each entry gives the fields of web1's check for the seconds since the start. The agent counts failed probes. */
  const failing = { lastError: 'timeout' };
  it.each([
    ['one lost probe', 'done', (s) => (s < 15 ? {} : { failures: 1, ...(s < 17 && failing) })],
    ['one lost probe with an agent that has no counter', 'done', (s) => (s >= 15 && s < 17 ? failing : {})],
    [
      'one lost probe with retries: 0',
      'done',
      (s) => (s < 15 ? {} : { failures: 1, since: START + s, ...(s < 25 && { ...failing, verdict: 'down' }) }),
    ],
    ['two lost probes that are minutes apart', 'done', (s) => ({ failures: Number(s > 15) + Number(s > 100) })],
    ['a restart of the agent', 'done', (s) => (s < 15 ? { failures: 9 } : { since: START + 15_000 })],
    ['a short crash every 10 s', 'unhealthy', (s) => ({ failures: Math.floor(s / 10) })],
    ['a fall and a rise between two readings', 'unhealthy', (s) => (s < 15 ? {} : { failures: 3, since: START })],
    [
      'a crash in the last second',
      'unhealthy',
      (s) => (s < 123 ? {} : { ...failing, failures: 1 + Math.floor(s - 123), ...(s > 130 && { verdict: 'down' }) }),
    ],
  ])('judges %s as %s', async (_title, outcome, amend) => {
    const cluster = new FakeMaintenanceCluster();
    cluster.amendCheck = (_director, host) =>
      host === 'web1' ? { ranAt: START + cluster.nowMs, ...amend(cluster.nowMs / 1000) } : {};
    const { hosts } = await cluster.maintain(['web1'], { minHealthyMs: 123_000 });
    expect(hosts[0].outcome).toBe(outcome);
  });

  it.each([
    ['all realservers', ['web1', 'web2'], 'done'],
    ['only the finished host', ['web1'], 'unhealthy'],
  ])('tells a fault of the director from one of the host, if lb2 loses %s', async (_title, lost, outcome) => {
    const cluster = new FakeMaintenanceCluster();
    cluster.amendCheck = (director, host) =>
      director === 'lb2' && lost.includes(host) && cluster.nowMs > 10_000 ? { verdict: 'down', ...failing } : {};
    expect((await cluster.maintain(['web1'], DEFAULTS)).hosts[0].outcome).toBe(outcome);
  });

  it('ignores the checks of a director under maintenance', async () => {
    const cluster = new FakeMaintenanceCluster();
    cluster.onWork = async (host) => {
      if (host !== 'lb2') return;
      cluster.amendCheck = (director, name) =>
        director === host && name === 'web1' ? { verdict: 'down', ...failing } : {};
      await cluster.time.pause(20_000);
      cluster.amendCheck = () => ({});
    };
    expect(summarize(await cluster.maintain(['web1', 'lb2']))).toEqual(['web1 done done', 'lb2 done done']);
  });

  it.each([
    ['a tracker that stays down', 'unhealthy', (s) => s > 10],
    ['a tracker that is down once', 'done', (s) => s > 10 && s < 14],
    ['a tracker that is down every 10 s', 'unhealthy', (s) => s % 10 > 7],
  ])('judges a director with %s as %s', async (_title, outcome, isDown) => {
    const cluster = new FakeMaintenanceCluster();
    cluster.onPause = () => cluster.withoutProxy[isDown(cluster.nowMs / 1000) ? 'add' : 'delete']('lb2');
    const { hosts, notBegun } = await cluster.maintain(['directors'], DEFAULTS);
    expect([hosts[0].outcome, notBegun]).toEqual([outcome, outcome === 'done' ? [] : ['lb1']]);
  });

  it('takes the MASTER role from a finished director that has failed', async () => {
    const cluster = new FakeMaintenanceCluster();
    cluster.onWork = (host) => host === 'lb1' && cluster.withoutProxy.add('lb2');
    const end = await cluster.maintain(['directors']);
    expect([summarize(end), cluster.master]).toEqual([['lb2 unhealthy done', 'lb1 done done'], 'lb1']);
  });

  it('notices the death of a proxy that runs only on the MASTER', async () => {
    const cluster = new FakeMaintenanceCluster();
    cluster.withoutProxy.add('lb2');
    cluster.onWork = async (host) => {
      if (host !== 'lb1') return;
      cluster.withoutProxy.delete('lb2');
      await cluster.time.pause(20_000);
      cluster.withoutProxy.add('lb2');
    };
    expect(summarize(await cluster.maintain(['directors']))).toEqual(['lb2 unhealthy done', 'lb1 done done']);
  });

  it('does not succeed while a director is silent at the end', async () => {
    const cluster = new FakeMaintenanceCluster();
    cluster.onPause = () => cluster.nowMs > 10_000 && cluster.unresponsive.add('lb2');
    expect((await cluster.maintain(['web1'], DEFAULTS)).stop?.message).toMatch(/^lb2: cannot watch/);
  });

  it('reads the directors as often for 100 finished hosts as for three', async () => {
    const countRequests = async (finished) => {
      const cluster = new FakeMaintenanceCluster(finished + 1);
      let requests = 0;
      cluster.onRequest = () => requests++;
      let count = 0;
      cluster.onWork = async (host) => {
        if (host !== `web${finished + 1}`) return;
        const before = requests + cluster.readings;
        await cluster.time.pause(60_500);
        count = requests + cluster.readings - before;
      };
      const { hosts } = await cluster.maintain(['web*'], { serial: [{ count: finished }] });
      expect(hosts.filter(({ outcome }) => outcome === 'done')).toHaveLength(finished + 1);
      return count;
    };
    expect([await countRequests(3), await countRequests(100)]).toEqual([60, 60]);
  });
});

describe('--min-healthy', () => {
  const measure = async (options, prepare = () => {}) => {
    const cluster = new FakeMaintenanceCluster(3);
    prepare(cluster);
    expect((await cluster.maintain(['web*'], options)).stop).toBeNull();
    return cluster.nowMs;
  };

  it('holds only the first batch by default, and every batch if it is set', async () => {
    const baseMs = await measure({});
    expect([await measure(DEFAULTS), await measure({ minHealthyMs: 60_000 })]).toEqual([
      baseMs + 30_000,
      baseMs + 180_000,
    ]);
  });

  it('begins after the slow start', async () => {
    expect(await measure(DEFAULTS, ({ rising }) => rising.set('web1', 100_000))).toBeGreaterThanOrEqual(130_000);
  });

  it('holds the next batch too if the first one has failed', async () => {
    const cluster = setUp(EVERYWHERE);
    expect((await cluster.maintain(['web*'], { ...DEFAULTS, maxFail: 1 })).notBegun).toEqual(['web3']);
  });

  it.each([
    [0, ['warning: web1 got no connection, so its 30s in service have proved nothing']],
    [1, []],
  ])('says whether the batch has proved something, with %i connections per second', async (rate, warnings) => {
    const cluster = Object.assign(new FakeMaintenanceCluster(), { rate });
    await cluster.maintain(['web*'], DEFAULTS);
    expect(listWarnings(cluster)).toEqual(warnings);
  });

  it('is no success if Ctrl-C cuts it short, and is repeated by the resumed run', async () => {
    const cluster = setUp({ web1: 20_000 });
    const stopping = () => cluster.nowMs > 10_000;
    expect((await cluster.maintain(['web1'], { ...DEFAULTS, stopping })).stop?.kind).toBe('interrupted');
    cluster.finished.set('web1', Date.now());
    expect(summarize(await cluster.maintain(['web*'], DEFAULTS))).toEqual(['web1 unhealthy done']);
    expect([listWorked(cluster), cluster.out()]).toEqual([['web1'], ['web1']]);
  });
});

describe('--gate', () => {
  function createGate(failsAt) {
    const asked = [];
    return { asked, gate: async (hosts) => (asked.push(hosts.join()) === failsAt ? exit(hosts.join(), 1) : DONE) };
  }

  it('runs before the first batch and after each one', async () => {
    const { asked, gate } = createGate();
    expect((await setUp().maintain(['web*'], { gate, serial: [{ count: 1 }, { count: 2 }] })).stop).toBeNull();
    expect(asked).toEqual(['', 'web1', 'web2,web3']);
  });

  it('drains nothing if it fails at the start', async () => {
    const cluster = setUp();
    const { stop, hosts } = await cluster.maintain(['web*'], createGate(1));
    expect([stop?.kind, hosts, cluster.log]).toEqual(['policy', [], []]);
  });

  it('stops whatever --max-fail allows, and drains the last batch', async () => {
    const cluster = setUp();
    const end = await cluster.maintain(['web*'], { ...createGate(3), maxFail: 5 });
    expect(end.stop?.message).toBe('the gate failed after web2: the command exited with code 1');
    expect([summarize(end), cluster.out()]).toEqual([['web1 done done', 'web2 unhealthy done'], ['web2']]);
  });

  it('also runs after a batch whose work has failed', async () => {
    const cluster = setUp();
    cluster.ends.set('web1', exit('web1', 1));
    expect((await cluster.maintain(['web*'], { ...createGate(2), maxFail: 1 })).notBegun).toEqual(['web2', 'web3']);
  });

  it('blames only the hosts that a resumed run has returned', async () => {
    const cluster = setUp();
    cluster.finished.set('web1', Date.now()).set('web2', Date.now());
    cluster.drainedBy('ann@ops', 'web2', 'lvsctl maintain: reboot');
    const end = await cluster.maintain(['web*'], createGate(1));
    expect([summarize(end), cluster.out()]).toEqual([['web1 done done', 'web2 unhealthy done'], ['web2']]);
  });
});

describe('--undo', () => {
  it.each([
    ['dies later', 'unhealthy', () => ({})],
    ['fails its command', 'failed', ({ ends }) => void ends.set('web1', exit('web1', 1))],
    ['fails the gate', 'unhealthy', () => ({ minHealthyMs: 0, gate: async ([host]) => (host ? exit(host, 1) : DONE) })],
  ])('returns a host that %s, and the run still fails', async (_title, outcome, prepare) => {
    const cluster = setUp(EVERYWHERE);
    const end = await cluster.maintain(['web*'], { ...DEFAULTS, undo: cluster.undo, ...prepare(cluster) });
    expect([summarize(end), end.stop?.kind]).toEqual([[`web1 ${outcome} undone`], 'policy']);
    expect([cluster.log.at(-1), cluster.out()]).toEqual(['undo on web1 while web1 is out', []]);
  });

  it.each([
    ['fails', 'unfinished', exit('web1', 7), /; --undo: the command exited with code 7$/],
    ['does not help', 'undone', undefined, /; --undo: not healthy after maintenance/],
  ])('keeps the host drained if it %s', async (_title, work, result, message) => {
    const cluster = setUp(EVERYWHERE);
    cluster.onUndo = () => result;
    const { hosts } = await cluster.maintain(['web*'], { ...DEFAULTS, undo: cluster.undo });
    expect(hosts).toMatchObject([{ work, failure: { kind: 'policy', message: expect.stringMatching(message) } }]);
    expect(cluster.out()).toEqual(['web1']);
  });

  it('does not run on a host that serves and cannot be drained', async () => {
    const cluster = setUp({}, 2);
    const gate = async ([host]) => (host && cluster.unhealthy.set('web2', 'timeout') ? exit(host, 1) : DONE);
    const { hosts, undrained } = await cluster.maintain(['web1'], { gate, undo: cluster.undo });
    expect(hosts[0].failure.message).toMatch(/--undo: not run: service http would lose its quorum/);
    expect([cluster.out(), undrained]).toMatchObject([[], [{ realserver: 'web1' }]]);
  });

  it('is completed by a resumed run, which does not repeat the release', async () => {
    const cluster = setUp();
    cluster.undoing.add('web2');
    cluster.drainedBy('ann@ops', 'web2', 'lvsctl maintain: undo: go back');
    const end = await cluster.maintain(['web*'], { undo: cluster.undo });
    expect([summarize(end), listWorked(cluster), cluster.out()]).toEqual([['web2 unhealthy undone'], [], []]);
    expect(cluster.undoing.size).toBe(0);
  });

  it('is forgotten once an operator has returned the host', async () => {
    const cluster = setUp();
    cluster.undoing.add('web1');
    expect(summarize(await cluster.maintain(['web1'], { undo: cluster.undo }))).toEqual(['web1 done done']);
  });
});

describe('--only-if', () => {
  const answer = (codes) => async (hosts) =>
    new Map(hosts.map((host) => [host, codes[host] ? exit(host, codes[host]) : DONE]));

  it('skips a host without a drain, even the only one with a role', async () => {
    const cluster = setUp();
    cluster.primary = 'web1';
    const end = await cluster.maintain(['web*'], { onlyIf: answer({ web1: 1, web3: 1 }) });
    expect([end.stop, listWorked(cluster)]).toEqual([null, ['web2']]);
    expect(end.hosts[0]).toEqual(expect.objectContaining({ outcome: 'done', work: 'not needed', skipped: true }));
  });

  it('stops before any drain if it gives no answer', async () => {
    const cluster = setUp();
    const end = await cluster.maintain(['web*'], { onlyIf: answer({ web3: 127 }), undo: cluster.undo });
    expect([summarize(end), end.notBegun, cluster.log]).toEqual([['web3 failed not begun'], ['web1', 'web2'], []]);
  });

  it('does not skip a host that an earlier run left drained', async () => {
    const cluster = setUp();
    cluster.drainedBy('ann@ops', 'web1', 'lvsctl maintain: reboot');
    await cluster.maintain(['web1'], { onlyIf: answer({ web1: 1 }) });
    expect([listWorked(cluster), cluster.out()]).toEqual([['web1'], []]);
  });
});

it.each(['web1 web2 web3 web4', 'web4 web3 web2 web1', 'web3 web1 web4 web2'])(
  'undoes a bad release with all options together, and the hosts in the order %s',
  async (order) => {
    const names = order.split(' ');
    const [unneeded, good, bad, spared] = names;
    const cluster = setUp({ [bad]: 40_000, [spared]: 40_000 }, 4);
    for (const { realservers } of [cluster.config, ...cluster.config.services])
      realservers.sort((a, b) => names.indexOf(a.name) - names.indexOf(b.name));
    const end = await cluster.maintain(names, {
      minHealthyMs: 60_000,
      gate: async () => DONE,
      undo: cluster.undo,
      onlyIf: async (hosts) => new Map(hosts.map((host) => [host, host === unneeded ? exit(host, 1) : DONE])),
    });
    expect(summarize(end)).toEqual([`${unneeded} done not needed`, `${good} done done`, `${bad} unhealthy undone`]);
    expect([end.stop?.kind, end.notBegun, cluster.out()]).toEqual(['policy', [spared], []]);
  },
);

it.each(['--gate', '--undo', '--only-if'])('refuses a second %s, which would replace the first', (option) => {
  const command = maintainCommand()
    .exitOverride()
    .configureOutput({ writeErr: () => {} });
  expect(() => command.parseOptions([option, 'false', option, 'true'])).toThrow(/only once/);
});

it('names all wrong options at once', () => {
  const options = { serial: '0', maxFail: 'x', minHealthy: '30', gate: ' ', undo: 'echo "', onlyIf: '--check' };
  expect(() => parseMaintainOptions(options)).toThrow(
    /^--serial 0: .*; --max-fail x: .*; --min-healthy 30: .*; --gate: .*empty.*; --undo: .*not valid.*; --only-if: .*option/,
  );
});

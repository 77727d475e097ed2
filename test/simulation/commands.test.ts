/** Plays stories with the real commands and the default timers, and checks more than the promises. */
import { describe, expect, inject, it } from 'vitest';
import { MACHINES } from './site.ts';
import { playStory } from './story.ts';

/** Returns the runs before the final inspection, each also as `COMMAND EXIT-CODE`, and the seconds in which clients failed. */
async function play(settings, ...faults) {
  const failingS = [];
  const { broken, text, runs, cluster } = await playStory(
    { settings, faults: faults.map((fault) => ({ atS: 0, forS: 1, ...fault })) },
    (own) => own.findFailure() && failingS.push(own.time.nowMs / 1_000 - 10),
  );
  expect(broken, text).toBeUndefined();
  const ends = runs.map(({ argv: [command], exitCode = 'killed' }) => `${command} ${exitCode}`);
  expect(ends.splice(-2)).toEqual(['plan 0', 'doctor 0']);
  return { ends, runs, failingS, cluster };
}

/** `npm test` plays the first variant of a long story, and the soak plays all. */
const eachVariant = (...variants) => it.each(inject('soak') ? variants : variants.slice(0, 1));

const WEBS = ['web1', 'web2', 'web3'];
const cutShort = (changes, requests = 0, how = 'is killed') => ({ interruption: { changes, requests, how } });
const switchOver = (atS) => ({ type: 'switchover', primary: 'web3', isLasting: true, atS });

it('plays a story with two operators in the same way every time', async () => {
  const faults = [
    { type: 'maintain', machines: ['web1'], ...cutShort(1, 9) },
    { type: 'trial', atS: 2 },
  ];
  const readLog = async () => (await play({}, ...faults)).cluster.lines.join('\n');
  expect(await readLog()).toBe(await readLog());
});

describe('apply', () => {
  eachVariant('vrrp', 'sync-group')(
    'leaves no hold after all directors have got new addresses, with %s',
    async (kind) => {
      const failovers = [2, 1].map((director, index) => ({ type: 'failover', director, atS: 30 + 15 * index }));
      expect((await play({ kind }, { type: 'renumber' }, ...failovers)).ends).toEqual([
        'apply 0',
        'failover 0',
        'failover 0',
      ]);
    },
  );

  it('serves the clients as soon as one director has its new address', async () => {
    const { ends, failingS } = await play({}, { type: 'renumber', forS: 60, ...cutShort(3) });
    expect([ends, failingS.at(-1)]).toEqual([['apply killed', 'apply 0'], expect.toSatisfy((second) => second < 12)]);
  });

  it('removes the hold of an interrupted run from a director that has become MASTER since', async () => {
    const newVrid = { type: 'trial', changesVrid: true, forS: 60, ...cutShort(1) };
    const { ends, cluster } = await play({}, newVrid, { type: 'power', director: 1, atS: 5, forS: 20 });
    expect([ends, cluster.directors.flatMap(({ savedHolds }) => savedHolds)]).toEqual([
      ['apply killed', 'apply 0'],
      [],
    ]);
  });

  it('changes the VRID while the director that preempts is BACKUP', async () => {
    const faults = [
      { type: 'failover', director: 2 },
      { type: 'trial', changesVrid: true, atS: 10, forS: 45 },
    ];
    expect((await play({ preempts: true }, ...faults)).ends).toEqual(['failover 0', 'apply 0']);
  });

  it('leaves no hold on a full disk', async () => {
    const newVrid = { type: 'apply', changesVrid: true, count: 1, forS: 18 };
    const { ends } = await play({}, newVrid, { type: 'disk', director: 2, atS: 16, forS: 20 });
    expect(ends).toEqual(['apply killed', 'apply 0']);
  });

  it('does not take a service that is down for a new one if the only agent was stopped', async () => {
    const faults = [
      { type: 'stop', director: 1, forS: 60 },
      { type: 'outage', realservers: ['api1'], forS: 60 },
      { type: 'trial', atS: 20, forS: 90 },
    ];
    expect((await play({ directors: 1 }, ...faults)).ends).toEqual(['apply 2', 'apply 0']);
  });

  it('leaves no hold on a director whose agent starts after the plan', async () => {
    const stopped = { type: 'stop', director: 2, forS: 10.2 };
    const { ends, cluster } = await play({}, stopped, { type: 'trial', changesVrid: true, atS: 10, forS: 30 });
    expect([ends, cluster.directors[1].savedHolds]).toEqual([['apply 0'], []]);
  });

  it('costs only the takeover if the MASTER loses power during the trial of a typo', async () => {
    const faults = [
      { type: 'trial', hasTypo: true, forS: 60 },
      { type: 'power', director: 1, atS: 1, forS: 30 },
    ];
    const { runs, failingS } = await play({ failsOpen: false }, ...faults);
    expect(failingS.at(-1) - failingS[0]).toBeLessThan(4);
    expect(runs[0].output).toMatch(
      /^lb1 could not be read; it ran generation 1 .*\nlb2 runs generation 1, which does not/m,
    );
  });

  it('renews a trial for as long as its checks need', async () => {
    const edits = [(tree) => (tree.check_defaults = { retries: 2, retry_delay: '26s' })];
    const { runs, cluster } = await play({ edits }, { type: 'trial', hasTypo: true, forS: 120 });
    const undone = cluster.lines.filter((line) => line.includes('config.trial_undone'));
    expect([runs[0].exitCode, undone]).toEqual([3, [expect.stringMatching(/^ +[67]\d\.\d+ lb2 .*made things worse/)]]);
  });

  it('makes the only realserver a standby without a gap', async () => {
    const edits = [
      ({ realservers, services: { api } }) => {
        realservers.low = { rip: [MACHINES.low[0]] };
        api.realservers = [{ name: 'low' }, { name: 'api1', standby: true }];
      },
    ];
    expect((await play({}, { type: 'trial', edits })).ends).toEqual(['apply 0']);
  });

  it('replaces the only realserver of a service without a gap, and so does a rollback at once', async () => {
    const edits = [({ realservers }) => Object.assign(realservers.api1, { rip: [MACHINES.low[0]] })];
    const { ends, failingS } = await play({}, { type: 'rollback', edits });
    expect([ends, failingS]).toEqual([['apply 0', 'rollback 0', 'apply 0'], []]);
  });
});

it('says to repeat an interrupted rollback, which then continues', async () => {
  const { ends, runs } = await play({}, { type: 'rollback', forS: 90, ...cutShort(3, 0, 'loses its network') });
  expect(ends).toEqual(['apply 0', 'rollback 2', 'rollback 0', 'apply 0']);
  expect(runs[1].output).toContain('run lvsctl rollback again to continue');
  expect(runs[3].output).toContain('Nothing to change');
});

describe('maintain', () => {
  eachVariant(
    'vrrp',
    'sync-group',
    'bgp',
  )('reboots all hosts without a failed client, with %s', async (kind) => {
    const all = [WEBS, ['directors']].map((machines, index) => ({
      type: 'maintain',
      machines,
      reboots: true,
      atS: 200 * index,
    }));
    const { ends, failingS } = await play({ kind }, ...all);
    expect([ends, failingS]).toEqual([['maintain 0', 'maintain 0'], []]);
  });

  eachVariant(
    'ignores the VIPs',
    'does not start',
    'fails to install',
  )('keeps a release that %s from the clients and from the other hosts', async (flaw) => {
    const { ends, runs, failingS } = await play({}, { type: 'maintain', machines: WEBS, flaw });
    expect([ends, failingS]).toEqual([['maintain 3', 'maintain 0'], []]);
    expect(runs[0].output).toContain('old release: web2, web3');
  });

  it('stops when the first host fails during the work on a later one', async () => {
    const { ends, runs } = await play({}, { type: 'maintain', machines: WEBS, flaw: 'crashes', lifeS: 50 });
    expect(ends).toEqual(['maintain 3', 'maintain 0']);
    expect(runs[0].output).toMatch(/web1: failed after it had returned to service[\s\S]*not started on web3/);
  });

  it('names a failed host that it has drained again before it lost its network', async () => {
    const crashes = { type: 'maintain', machines: ['web1'], flaw: 'crashes', lifeS: 15 };
    const { runs } = await play({ hasFastChecks: true }, { ...crashes, ...cutShort(5, 5, 'loses its network') });
    expect(runs[0].output).toContain('web1 may stay drained');
  });

  it('stops when a finished director loses its realservers and withdraws', async () => {
    const crashes = { type: 'maintain', machines: ['directors'], flaw: 'crashes', lifeS: 40 };
    const { ends, runs } = await play({ kind: 'bgp', directors: 3 }, crashes);
    expect(ends).toEqual(['maintain 3', 'maintain 0']);
    expect(runs[0].output).toMatch(/lb1: failed after .* the checks of service \w+ fail here, but pass on lb/);
  });

  it('returns the repaired directors when none announces any more', async () => {
    const settings = { kind: 'bgp', withdraws: true, hasFastChecks: true, hasProxy: true, hasServices: false };
    const { ends } = await play(settings, { type: 'maintain', machines: ['directors'], flaw: 'crashes', lifeS: 50 });
    expect(ends).toEqual(['maintain 3', 'maintain 0']);
  });

  it('returns a host that has the same check twice', async () => {
    const edits = [({ services }) => Object.assign(services.web, { checks: [{ tcp: 80 }, { tcp: 80 }] })];
    expect((await play({ edits }, { type: 'maintain', machines: ['web1'] })).ends).toEqual(['maintain 0']);
  });

  it('names the drain of a killed run if a director keeps it from resuming', async () => {
    const killed = { type: 'maintain', machines: ['web1'], forS: 10, ...cutShort(2, 1) };
    const { runs } = await play({}, killed, { type: 'stop', director: 2, atS: 5, forS: 90 });
    expect([runs[1].exitCode, runs[1].output]).toEqual([2, expect.stringContaining('lvsctl undrain web1')]);
  });

  it('names the drain of a killed run if a director fails while the next run waits for the lock', async () => {
    const killed = { type: 'maintain', machines: ['web1'], forS: 26, ...cutShort(2, 1) };
    const holder = { type: 'failover', director: 2, atS: 11, forS: 60, ...cutShort(1, 0, 'loses its network') };
    const { runs } = await play({}, killed, holder, { type: 'power', director: 2, atS: 30, forS: 60 });
    expect([runs[2].exitCode, runs[2].output]).toEqual([2, expect.stringMatching(/the lock.*lvsctl undrain web1/s)]);
  });

  it('returns a finished replica that has become the primary while lvsctl was dead', async () => {
    const killed = { type: 'maintain', machines: ['web3'], forS: 40, ...cutShort(1, 20) };
    const { ends, cluster } = await play({ hasPools: true }, killed, switchOver(30));
    expect([ends, cluster.machines.get('web3').work.succeeded.length]).toEqual([['maintain killed', 'maintain 0'], 1]);
  });

  it('undoes its drain at once if the role moves to the host', async () => {
    const promoteStandby = ({ services }) => delete services.web.realservers[2].standby;
    const { ends, failingS } = await play(
      { hasPools: true, edits: [promoteStandby] },
      { type: 'maintain', machines: ['web3'] },
      switchOver(2),
    );
    expect([ends[0], failingS.at(-1)]).toEqual(['maintain 3', expect.toSatisfy((second) => second < 10)]);
  });
});

describe('a topology file that the directors do not run', () => {
  const unapplied = (edit) => ({ type: 'trial', edits: [edit], forS: 90, ...cutShort(0, 1) });
  const swap = ({ realservers: all }) => ([all.web1, all.web2] = [all.web2, all.web1]);

  it('lets no undrain end the drain of another host', async () => {
    const drains = [
      { type: 'drain', realserver: 'web1', forS: 22 },
      { type: 'drainAndWait', machine: 'web2', forS: 10 },
    ];
    const { runs } = await play({}, ...drains, { ...unapplied(swap), atS: 5, forS: 20 });
    expect([runs[2].exitCode, runs[2].output]).toEqual([3, expect.stringContaining('cannot undrain: 10.9.1.22 is')]);
  });

  it('starts no maintenance of a director that expects its peers at their former addresses', async () => {
    const renumber = { type: 'renumber', forS: 30, ...cutShort(0, 1) };
    const { runs } = await play({ kind: 'bgp' }, renumber, { type: 'maintain', machines: ['directors'], atS: 15 });
    expect([runs[1].exitCode, runs[1].output]).toEqual([3, expect.stringContaining('does not answer at 10.9.0.1')]);
  });

  it('lets no maintenance work on a host that serves under another name', async () => {
    const { runs, failingS } = await play({}, unapplied(swap), { type: 'maintain', machines: ['web1'], atS: 5 });
    expect([runs[1].exitCode, failingS]).toEqual([3, []]);
    expect(runs[1].output).toContain('10.9.1.21 is called web1 in the running configuration, but web2 in the topology');
  });

  const rename = (tree) => (tree.services = { site: tree.services.web, shop: tree.services.api });

  it('starts no maintenance that would wait for the checks of a renamed service', async () => {
    const { runs } = await play({}, unapplied(rename), { type: 'maintain', machines: ['web1'], atS: 5 });
    expect([runs[1].exitCode, runs[1].output]).toEqual([
      3,
      expect.stringContaining('does not check web1 in service site'),
    ]);
  });

  it('starts no maintenance of a director that an interrupted apply has left outdated', async () => {
    const partial = { type: 'apply', count: 1, forS: 30 };
    const { runs } = await play({}, partial, { type: 'maintain', machines: ['directors'], atS: 5 });
    expect([runs[1].exitCode, runs[1].output]).toEqual([3, expect.stringContaining('of lb1 is outdated')]);
  });

  it('does not repeat a drain after its name has gone to the only realserver of another service', async () => {
    const edits = [{ name: 'reuse a name', seed: 892437442 }];
    const { runs, failingS } = await play(
      { hasFastChecks: true, hasPools: true },
      {
        type: 'maintain',
        machines: ['web1', 'web2'],
        flags: ['--serial=2'],
        forS: 25,
        ...cutShort(0, 18, 'loses its network'),
      },
      { type: 'apply', edits, atS: 7, forS: 30, count: 1 },
    );
    expect([runs[0].exitCode, failingS]).toEqual([3, []]);
    expect(runs[0].output).toContain('cannot drain web1, web2: service api of the running configuration would lose');
  });

  it('lets no drain take the last realserver of a renamed service', async () => {
    const { runs, failingS } = await play({}, unapplied(rename), { type: 'drainAndWait', machine: 'api1', atS: 5 });
    expect([runs[1].exitCode, failingS]).toEqual([3, []]);
    expect(runs[1].output).toContain('service api of the running configuration would lose its quorum');
  });
});

describe('failover', () => {
  it('reports the hold that it could not release', async () => {
    const { runs } = await play(
      { directors: 3 },
      { type: 'failover', director: 2, forS: 60, ...cutShort(2, 1, 'loses its network') },
    );
    expect(runs[0].output).toContain('lb3: it may stay BACKUP for up to 30 s');
  });

  it('warns that a third director will preempt', async () => {
    const { runs } = await play({ directors: 3, preempts: true }, { type: 'failover', director: 3 });
    expect(runs[0].output).toContain('warning: lb2 can take public from lb3 within seconds');
  });

  it('fails if another operator has moved the role back', async () => {
    const { runs } = await play({}, { type: 'failover', director: 2 }, { type: 'handOver', atS: 2 });
    expect([runs[0].exitCode, runs[0].output]).toEqual([
      2,
      expect.stringContaining('lb1 has taken public over from lb2'),
    ]);
  });

  it('fails if the director that is already MASTER dies during the verification', async () => {
    const faults = [
      { type: 'failover', director: 1, atS: 10, forS: 60 },
      { type: 'power', director: 1, atS: 10.29, forS: 30 },
    ];
    expect((await play({ directors: 1 }, ...faults)).ends).toEqual(['failover 2', 'failover 0']);
  });
});

it('lets doctor report an outage that began just before it read the directors', async () => {
  const outage = { type: 'cut', director: 1, traffic: 'eth2', direction: 'both', forS: 15 };
  const { ends } = await play({ directors: 1, hasFastChecks: true }, outage, {
    type: 'inspect',
    command: 'doctor',
    atS: 1,
    forS: 7,
  });
  expect(ends[0]).toBe('doctor 2');
});

it('says that the director is withdrawn if the cluster then fails its verification', async () => {
  const outage = { type: 'outage', realservers: ['api1'], forS: 60 };
  const { runs } = await play({ kind: 'bgp' }, outage, { type: 'failover', director: 1, atS: 1, forS: 80 });
  expect([runs[0].exitCode, runs[0].stdout]).toEqual([2, expect.stringContaining('to undo: lvsctl announce lb1')]);
});

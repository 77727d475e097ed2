/**
 * Tests migrating a keepalived pair one director at a time and rolling back, including when lvsctl is killed at any
 * point.
 */
import { beforeEach, describe, expect, it } from 'vitest';
import {
  buildClusterSnapshot,
  findKeepalivedDirectors,
} from '../../../../src/controller/judge/plan/cluster-snapshot.ts';
import { planHosts } from '../../../../src/controller/judge/plan/plan.ts';
import { skipPollPauses } from '../../cluster/skip-poll-pauses.ts';
import { loadExampleTopology } from '../../host/desired/example-topologies.ts';
import { MigrationPair, type Name } from './migration-pair.ts';

beforeEach(skipPollPauses);

const RECORD = '/usr/local/lib/lvsctl/keepalived';
const daemons = (pair: MigrationPair): string[] =>
  (['lb1', 'lb2'] as const).map((name) => pair.getDaemons(name).replace('.service', ''));
const generations = (pair: MigrationPair) =>
  (['lb1', 'lb2'] as const).map((name) => pair.cluster.host(name).state?.config);

it('holds an agent that will preempt keepalived until the relay is in place', async () => {
  const config = loadExampleTopology('dr');
  const instances = config.instances.map((instance) => ({ ...instance, preempt: true }));
  const pair = new MigrationPair('lb1', { ...config, instances });
  const lb1 = pair.cluster.host('lb1');
  const { onConfig } = lb1;
  const heldAtStart = [];
  lb1.onConfig = (given) => {
    heldAtStart.push(...lb1.holds.map(({ instance }) => instance));
    onConfig(given);
  };
  expect(await pair.migrate('lb1')).toBe('done');
  expect([heldAtStart, lb1.holds]).toEqual([['public'], []]);
  const { log } = pair.cluster;
  const afterHold = log.slice(log.indexOf('lb1: holds')).filter((line) => /relay|\/v1\/release/.test(line));
  expect(afterHold.slice(0, 3)).toEqual(['lb2: relay', 'lb1: relay', 'lb1: /v1/release lvsctl migrate']);
});

it.each(['lb1', 'lb2'] as const)('keeps the new agent on %s BACKUP until it has heard the MASTER', async (name) => {
  const pair = new MigrationPair();
  const host = pair.cluster.host(name);
  const { onConfig } = host;
  const joining = [];
  host.onConfig = (given) => {
    joining.push(...JSON.parse(host.files.get('/var/lib/lvs-agent/joining.json')));
    onConfig(given);
  };
  expect(await pair.migrate(name)).toBe('done');
  expect(joining).toMatchObject([{ instance: 'public' }]);
});

describe('migrating the BACKUP', () => {
  it('does not touch the MASTER', async () => {
    const pair = new MigrationPair();
    expect(await pair.plan('lb2')).toMatchObject({ way: 'none', refusals: [], warnings: [] });
    expect(await pair.migrate('lb2')).toBe('done');
    expect(daemons(pair)).toEqual(['keepalived', 'lvs-agent']);
    expect(pair.owners).toEqual(['lb1']);
    const { enabled, files } = pair.cluster.host('lb2');
    expect([...enabled]).toEqual(['lvs-agent.service']);
    expect(files.get(RECORD)).toMatch(/^# Managed by lvsctl.*\n.*\n#: keepalived enabled\n$/);
    expect(pair.cluster.log.filter((line) => line.startsWith('lb1'))).toEqual([]);
    expect((await pair.plan('lb2')).done).toBe(true);
  });

  it('restores the original state on rollback', async () => {
    const pair = new MigrationPair();
    pair.cluster.host('lb2').enabled.clear();
    const before = new Map(pair.cluster.host('lb2').sysctls);
    await pair.migrate('lb2');
    expect(await pair.migrate('lb2', true)).toBe('done');
    expect(daemons(pair)).toEqual(['keepalived', 'keepalived']);
    const { enabled, files, sysctls } = pair.cluster.host('lb2');
    expect([...enabled]).toEqual([]);
    expect([...files.keys()].filter((path) => !path.startsWith('/var/lib/lvs-agent/'))).toEqual([]);
    for (const [key, value] of before) expect([key, sysctls.get(key)]).toEqual([key, value]);
    expect(pair.owners).toEqual(['lb1']);
    expect((await pair.plan('lb2', true)).done).toBe(true);
  });
});

describe('migrating the MASTER', () => {
  it('moves the VIPs to the other agent first and restores its priority afterwards', async () => {
    const pair = new MigrationPair();
    await pair.migrate('lb2');
    const plan = await pair.plan('lb1');
    expect(plan).toMatchObject({ way: 'raise', taker: 'lb2', moving: ['public'], warnings: [] });
    expect(await pair.migrate('lb1')).toBe('done');
    expect(daemons(pair)).toEqual(['lvs-agent', 'lvs-agent']);
    expect(pair.owners).toEqual(['lb1', 'lb2']);
    const [one, other] = generations(pair);
    expect(one).toEqual(other);
    expect(await pair.cluster.pendingChanges(pair.config)).not.toContainEqual(expect.stringMatching(/^lb/));
  });

  it('warns about the outage if the successor runs keepalived', async () => {
    const pair = new MigrationPair();
    const plan = await pair.plan('lb1');
    expect(plan).toMatchObject({ way: 'stop', taker: 'lb2' });
    expect(plan.warnings).toEqual([
      '10.77.1.100: lb2 takes over about 0.6 s after keepalived stops; until then, only IPVS services are reachable; long connections that were not synced are lost; migrate lb2 first if it is only a BACKUP.',
    ]);
    expect(await pair.migrate('lb1')).toBe('done');
    expect(pair.owners).toEqual(['lb1', 'lb2']);
  });

  it('restarts keepalived if no director takes over', async () => {
    const pair = new MigrationPair();
    pair.neverTakesOver.add('lb2');
    expect(await pair.migrate('lb1')).toBe('failed');
    expect(daemons(pair)).toEqual(['keepalived', 'keepalived']);
    expect(pair.owner).toBe('lb1');
    expect(pair.cluster.host('lb1').enabled).toContain('keepalived.service');
  });

  it('keeps keepalived running and restores the priority if the other agent does not take over', async () => {
    const pair = new MigrationPair();
    await pair.migrate('lb2');
    pair.neverTakesOver.add('lb2');
    expect(await pair.migrate('lb1')).toBe('failed');
    expect(daemons(pair)).toEqual(['keepalived', 'lvs-agent']);
    expect(pair.owners).toEqual(['lb1']);
    pair.neverTakesOver.clear();
    expect(await pair.migrate('lb1')).toBe('done');
  });

  it('steps down before stopping the agent on rollback', async () => {
    const pair = new MigrationPair();
    await pair.migrate('lb1');
    await pair.migrate('lb2');
    pair.owners.length = 1;
    const holder = pair.owner!;
    const other = holder === 'lb1' ? 'lb2' : 'lb1';
    expect(await pair.plan(holder, true)).toMatchObject({ way: 'yield', taker: other });
    expect(await pair.migrate(holder, true)).toBe('done');
    expect(pair.owner).toBe(other);
    expect(pair.owners).not.toContain(null);
  });

  it('keeps the agent running on rollback while the successor copies its connection table', async () => {
    const pair = new MigrationPair();
    await pair.migrate('lb1');
    await pair.migrate('lb2');
    const holder = pair.owner!;
    const successor = pair.cluster.host(holder === 'lb1' ? 'lb2' : 'lb1');
    const counts = { copied: 5, listed: 5, unknown: 0, size: 10, passes: 1, startedAt: 0, durationMs: 1 };
    successor.state.resync = [{ director: holder, state: 'running', problem: null, ...counts }];
    expect(await pair.migrate(holder, true)).toBe('failed');
    expect(daemons(pair)).toEqual(['lvs-agent', 'lvs-agent']);
    successor.state.resync = [];
    expect(await pair.migrate(holder, true)).toBe('done');
  });
});

describe('a new agent that does not work', () => {
  it.each(['fault', 'second MASTER'])('is replaced by keepalived again: %s', async (defect) => {
    const pair = new MigrationPair();
    pair.agentDefects.set('lb2', defect);
    expect(await pair.migrate('lb2')).toBe('restored');
    expect(daemons(pair)).toEqual(['keepalived', 'keepalived']);
    expect([...pair.cluster.host('lb2').enabled]).toEqual(['keepalived.service']);
    expect(pair.owners).toEqual(['lb1']);
    pair.agentDefects.clear();
    expect(await pair.migrate('lb2')).toBe('done');
  });

  it("gives the other agent its own priority back when the MASTER's keepalived is restored", async () => {
    const pair = new MigrationPair();
    await pair.migrate('lb2');
    pair.agentDefects.set('lb1', 'fault');
    expect(await pair.migrate('lb1')).toBe('restored');
    expect(daemons(pair)).toEqual(['keepalived', 'lvs-agent']);
    expect(pair.isRaised('lb2')).toBe(false);
    expect((await pair.plan('lb1', true)).done).toBe(true);
  });

  it('stays in FAULT with --allow-fault', async () => {
    const pair = new MigrationPair();
    pair.agentDefects.set('lb2', 'fault');
    pair.allowsFault = true;
    expect(await pair.migrate('lb2')).toBe('done');
    expect(daemons(pair)).toEqual(['keepalived', 'lvs-agent']);
  });
});

describe('the agent in a mixed pair', () => {
  it('treats the other director as an unmanaged peer until it is migrated', async () => {
    const pair = new MigrationPair();
    const speakers = () => {
      const { speech } = pair.cluster.host('lb2').state!.vrrp.instances[0]!;
      return Object.keys(speech!.speakers);
    };
    await pair.migrate('lb2');
    expect(speakers()).toEqual(['lb2']);
    await pair.migrate('lb1');
    expect(speakers()).toEqual(['lb1', 'lb2']);
    await pair.migrate('lb1', true);
    expect(speakers()).toEqual(['lb2']);
  });
});

describe('a run that reads only one director', () => {
  it('infers from its agent that the other director runs keepalived', async () => {
    const pair = new MigrationPair();
    await pair.migrate('lb2');
    const { hosts } = await pair.cluster.runs(pair.config, ['lb1']);
    const readings = hosts.map(({ target, connection, facts }) => ({ target, connection, facts }));
    expect(findKeepalivedDirectors(pair.config, readings)).toEqual(['lb1']);
    await pair.migrate('lb1');
    const later = await pair.cluster.runs(pair.config, ['lb1']);
    const seen = later.hosts.map(({ target, connection, facts }) => ({ target, connection, facts }));
    expect(findKeepalivedDirectors(pair.config, seen)).toEqual([]);
  });
});

describe('apply to the migrated director of a mixed pair', () => {
  const changed = (change: object) => {
    const config = loadExampleTopology('dr');
    return { ...config, instances: config.instances.map((instance) => ({ ...instance, ...change })) };
  };
  const hmac = { key: { source: 'literal', value: `hex:${'5e'.repeat(32)}` }, mode: 'enforce' };

  it.each([
    ['VRID', { vrid: 77 }, ['VRID 51 → 77']],
    ['key', { hmac }, ['hmac']],
    ['interval', { advertIntervalMs: 500 }, undefined],
  ])('is refused only if the change is incompatible with keepalived: new %s', async (_what, change, why) => {
    const pair = new MigrationPair();
    await pair.migrate('lb2');
    const config = changed(change);
    const { hosts, shared } = await pair.cluster.runs(config);
    const read = hosts.map(({ target, connection, facts }) => ({ target, connection, facts }));
    for (const seen of [read, read.filter(({ target }) => target.wanted.host !== 'lb1')]) {
      const { digest, releases } = shared;
      const view = buildClusterSnapshot(config, findKeepalivedDirectors(config, read), seen, {
        digest,
        releases,
        nowSeconds: 1,
      });
      expect(view.shared.pins).toEqual(
        why === undefined ? [] : [{ instance: 'public', why, leftOut: [], unmanaged: ['lb1'] }],
      );
      const plan = planHosts(view.hostSnapshots, view.shared).find(({ host }) => host === 'lb2');
      expect(
        plan?.problems.filter((problem) => problem.includes('is incompatible with keepalived on lb1')),
      ).toHaveLength(why === undefined ? 0 : 1);
    }
  });
});

describe('migration is refused for', () => {
  it('a rollback on a director that never ran keepalived', async () => {
    const pair = new MigrationPair();
    pair.cluster.host('lb2').active.delete('keepalived.service');
    pair.cluster.host('lb2').active.add('lvs-agent.service');
    expect((await pair.plan('lb2', true)).refusals).toEqual([
      'lb2: cannot go back to keepalived, because lvsctl did not migrate this director.',
    ]);
  });

  it('a director that runs no VRRP daemon', async () => {
    const pair = new MigrationPair();
    pair.cluster.host('lb2').active.clear();
    expect((await pair.plan('lb2')).refusals).toEqual([
      'lb2: keepalived is not running, so there is nothing to migrate; use lvsctl apply to set up this director.',
    ]);
  });

  it('a MASTER without a successor, unless --partial is given', async () => {
    const pair = new MigrationPair();
    pair.cluster.host('lb2').active.clear();
    expect((await pair.plan('lb1')).refusals[0]).toMatch(
      /^lb1: no other director is running VRRP to take over 10\.77\.1\.100/,
    );
    expect(await pair.plan('lb1', false, true)).toMatchObject({ way: 'alone', refusals: [] });
  });

  it('a pair whose agent runs a different topology', async () => {
    const pair = new MigrationPair();
    await pair.migrate('lb2');
    const other = new MigrationPair('lb1', { ...loadExampleTopology('dr'), cluster: 'other' });
    Object.assign(other, { cluster: pair.cluster });
    expect((await other.plan('lb1')).refusals).toEqual([
      'lb2: the agent runs a different topology; run lvsctl apply --limit lb2 first.',
    ]);
  });
});

/** An upper bound on the number of scripts in a migration. */
const MAX_SCRIPTS = 20;

/** Returns a pair that is ready for the migration or rollback of `director`. */
async function pairBefore(director: Name, back: boolean): Promise<MigrationPair> {
  const pair = new MigrationPair();
  if (back || director === 'lb1') await pair.migrate('lb2');
  if (back) await pair.migrate('lb1');
  pair.owners.length = 0;
  return pair;
}

describe('when lvsctl is killed at any point', () => {
  const CASES: [string, Name, boolean][] = [
    ['of the BACKUP', 'lb2', false],
    ['of the MASTER', 'lb1', false],
    ['of the former MASTER back to keepalived', 'lb1', true],
    ['of the MASTER back to keepalived', 'lb2', true],
  ];

  it.each(CASES)('the migration %s resumes on the next run', async (_what, director, back) => {
    let cuts = 0;
    for (let after = 0; after < MAX_SCRIPTS; after++) {
      const pair = await pairBefore(director, back);
      if ((await pair.migrate(director, back, after)) === 'cut') cuts += 1;
      expect([after, await pair.migrate(director, back)]).toEqual([after, 'done']);
      const speaks = back ? 'keepalived.service' : 'lvs-agent.service';
      expect([after, pair.getDaemons(director), pair.owners.includes(null)]).toEqual([after, speaks, false]);
      expect([after, pair.isRaised('lb1'), pair.isRaised('lb2')]).toEqual([after, false, false]);
    }
    expect(cuts).toBeGreaterThan(2);
  });

  it.each(CASES)('the migration %s can be reversed', async (_what, director, back) => {
    for (let after = 0; after < MAX_SCRIPTS; after++) {
      const pair = await pairBefore(director, back);
      await pair.migrate(director, back, after);
      expect([after, await pair.migrate(director, !back)]).toEqual([after, 'done']);
      const speaks = back ? 'lvs-agent.service' : 'keepalived.service';
      expect([after, pair.getDaemons(director), pair.owners.includes(null)]).toEqual([after, speaks, false]);
      expect([after, pair.isRaised('lb1'), pair.isRaised('lb2')]).toEqual([after, false, false]);
    }
  });
});

describe('what no VIP moves', () => {
  it('is named in the plan, and does not count as a second MASTER', async () => {
    const config = structuredClone(loadExampleTopology('dr'));
    config.instances.push({ ...config.instances[0], name: 'watcher', vrid: 99, vips: [] });
    config.services[0].listen[0].address = '10.77.1.200';
    const pair = new MigrationPair('lb1', config);
    expect(await pair.plan('lb2')).toMatchObject({ way: 'none', warnings: [expect.stringMatching(/^watcher: /)] });
    expect(await pair.migrate('lb2')).toBe('done');
    expect((await pair.plan('lb2', true)).warnings[0]).toMatch(/^http: no VRRP instance moves/);
  });
});

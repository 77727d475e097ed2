/** Plays the faults of databases that have one writer: behind a service, and with the VIP on the database hosts. */
import { describe, expect, it } from 'vitest';
import { toApply } from './commands.ts';
import { MACHINES, ROUTED_VIP, ROUTED_VIP6, VIP } from './site.ts';
import { playStory } from './story.ts';
import { buildTopology, DEFAULT_SETTINGS } from './topology.ts';

const [GALERA, PRIMARY] = [80, 81];

/** Returns each realserver that gets the clients of a port in turn, with its second, and the resets by a director with clients. */
async function play(port, faults, settings = {}) {
  const [turns, resets] = [[], []];
  const story = { settings: { hasPools: true, hasWriters: true, ...settings }, faults };
  let read = 0;
  const { broken, text, cluster, runs } = await playStory(story, (own) => {
    const serving = own.directors.filter((director) => own.claims(director, own.vips[0]));
    const now = [...new Set(serving.flatMap((director) => own.listWeighted(director, port)))].join();
    const second = own.time.nowMs / 1_000 - 10;
    if (now !== '' && now !== turns.at(-1)?.[1]) turns.push([second, now]);
    for (const line of own.lines.slice(read)) {
      const [, name, address] = new RegExp(`(lb\\d) .*reset the connections to (\\S+):${port} `).exec(line) ?? [];
      if (serving.some((director) => director.name === name)) resets.push([second, address]);
    }
    read = own.lines.length;
  });
  expect(broken, text).toBeUndefined();
  return { turns, resets, writers: turns.map(([, name]) => name), log: cluster.lines.join('\n'), runs };
}

const fail = (atS, forS, ...realservers) => ({ type: 'outage', realservers, atS, forS });
const switchOver = (atS) => ({ type: 'switchover', primary: 'web3', isLasting: true, atS, forS: 1 });
const within = (atS, seconds) => expect.toSatisfy((second) => second >= atS && second <= atS + seconds);
const edit = (change, settings = {}) => {
  const topology = buildTopology({ ...DEFAULT_SETTINGS, hasPools: true, hasWriters: true, ...settings });
  change(topology);
  return topology;
};
const run = (atS, job, prepare = (_cluster) => {}) => ({
  atS,
  forS: 1,
  describe: () => 'a command',
  begin({ cluster, operator, promises }) {
    prepare(cluster);
    promises.commands.noteFault();
    const running = operator.run(job);
    return () => running;
  },
});
const apply = (atS, topology) => run(atS, toApply(), (cluster) => cluster.setTopology(topology));

describe.each(['vrrp', 'bgp'])('one writer among equals, with %s', (kind) => {
  it('is the next in the list, and stays after a return, restarts and a failover', async () => {
    const restarts = [1, 2].map((director) => ({ type: 'restart', director, atS: 40, forS: 1 }));
    const losses = [1, 2].map((director) => ({ type: 'power', director, atS: 20 + 40 * director, forS: 10 }));
    const { turns, resets } = await play(GALERA, [fail(0, 20, 'web1'), ...restarts, ...losses], { kind });
    expect(turns.slice(1)).toEqual([[within(0, 7.5), 'web2']]);
    expect(new Set(resets.map(([, address]) => address))).toEqual(new Set(['10.9.1.21']));
  });

  it('stays after all directors have lost their power', async () => {
    const losses = [1, 2].map((director) => ({ type: 'power', director, atS: 40, forS: 10 }));
    expect((await play(GALERA, [fail(0, 20, 'web1'), ...losses], { kind })).writers).toEqual(['web1', 'web2']);
  });

  it.each([1, 2])('stays if only lb%i cannot reach it', async (director) => {
    const refusal = { type: 'refusal', director, realservers: ['web1'], atS: 0, forS: 60 };
    expect((await play(GALERA, [refusal], { kind })).writers).toEqual(['web1']);
  });

  it('is one again after directors that were apart have chosen two', async () => {
    const apart = { type: 'partition', director: 1, atS: 0, forS: 40 };
    const refusal = { type: 'refusal', director: 2, realservers: ['web1'], atS: 5, forS: 20 };
    const status = run(35, { listArguments: () => ['status', '--json'] });
    const { writers, log } = await play(GALERA, [apart, refusal, status], { kind });
    expect(log).toContain('service web has two writers: lb1 sends its clients to web1');
    expect(writers).toEqual(['web1', 'web1,web2', expect.stringMatching(/^web\d$/)]);
  });

  it('stays when it gets another name', async () => {
    const topology = JSON.parse(JSON.stringify(edit(() => {}, { kind })).replaceAll('"web1"', '"db1"'));
    const { writers, resets, runs } = await play(GALERA, [apply(0, topology)], { kind });
    expect([writers, resets, runs[0].exitCode]).toEqual([['web1'], [], 0]);
  });

  it('moves when it leaves the topology, and loses its sessions', async () => {
    const topology = edit(({ services }) => services.web.realservers.shift(), { kind });
    const { writers, resets, runs } = await play(GALERA, [apply(0, topology)], { kind });
    expect([writers, resets[0]?.[1], runs[0].exitCode]).toEqual([['web1', 'web2'], '10.9.1.21', 0]);
  });
});

describe('one writer among equals', () => {
  it('moves in the end if no director that reaches it may take the clients', async () => {
    const held = { type: 'hold', director: 2, atS: 0, forS: 70 };
    const refusal = { type: 'refusal', director: 1, realservers: ['web1'], atS: 1, forS: 60 };
    expect((await play(GALERA, [held, refusal])).turns.slice(1)).toEqual([[within(15, 15), 'web2']]);
  });

  it('keeps its sessions if the checks of all realservers break', async () => {
    const { writers, resets } = await play(GALERA, [
      { type: 'page', realservers: ['web1', 'web2', 'web3'], atS: 0, forS: 30 },
    ]);
    expect([writers, resets]).toEqual([['web1'], []]);
  });

  it('stays when the list gets another order', async () => {
    const topology = edit(({ services }) => services.web.realservers.reverse());
    expect((await play(GALERA, [apply(0, topology)])).writers).toEqual(['web1']);
  });

  it('is the first in the list when the key is added', async () => {
    const before = edit(({ services }) => delete services.web.one_writer);
    const topology = edit(({ services }) => services.web.realservers.reverse());
    const { writers, runs, log } = await play(GALERA, [apply(0, topology)], { topology: before });
    expect(log).toMatch(/one_writer false -> true.*it gets one writer: the open connections of all other/s);
    expect([writers, runs[0].exitCode]).toEqual([['web1,web2,web3', 'web3'], 0]);
  });

  it('moves once in a maintenance of all realservers', async () => {
    const { writers, runs } = await play(GALERA, [
      { type: 'maintain', machines: ['web1', 'web2', 'web3'], atS: 0, forS: 1 },
    ]);
    expect([writers, runs[0].exitCode]).toEqual([['web1', 'web2'], 0]);
  });
});

describe.each(['vrrp', 'bgp'])('an IPv4 and an IPv6 service of one database, with %s', (kind) => {
  const settings = { kind, hasIpv6: true };
  const failIpv6 = (forS, ...hosts) =>
    hosts.map((host) => ({ type: 'address', address: MACHINES[host][1], atS: 0, forS }));

  it('move together if one of them cannot use the writer', async () => {
    expect((await play(GALERA, failIpv6(60, 'web1'), settings)).writers).toEqual(['web1', 'web2']);
  });

  it('keep the writer through a short fault of one of them, and the other keeps its sessions', async () => {
    const { writers, resets } = await play(GALERA, failIpv6(12, 'web1'), settings);
    expect(writers).toEqual(['web1']);
    expect(resets.map(([, address]) => address)).not.toContain(MACHINES.web1[0]);
  });

  it('keep the writer if one of them can use no realserver', async () => {
    const { writers, resets } = await play(GALERA, failIpv6(60, 'web1', 'web2', 'web3'), settings);
    expect([writers, resets]).toEqual([['web1'], []]);
  });

  it('leave a dead writer as soon as one service does', async () => {
    const { turns } = await play(GALERA, [fail(0, 20, 'web1')], settings);
    expect(turns.slice(1)).toEqual([[within(0, 7.5), 'web2']]);
  });

  it('move together when the writer is drained in one of them', async () => {
    const drain = run(5, { listArguments: () => ['drain', 'web1', '--service', 'web4'] });
    const undrain = run(20, { listArguments: () => ['undrain', 'web1', '--service', 'web4'] });
    const { writers, log } = await play(GALERA, [drain, undrain], settings);
    expect(writers).toEqual(['web1', 'web2']);
    expect(log).toContain('web1 is the writer of web4, so its open connections are reset');
  });

  it('have one writer again after directors that were apart have each chosen a new one', async () => {
    const faults = [
      { type: 'partition', director: 1, atS: 0, forS: 70 },
      { type: 'refusal', director: 1, realservers: ['web1', 'web2'], atS: 15, forS: 40 },
      { type: 'refusal', director: 2, realservers: ['web1'], atS: 15, forS: 40 },
    ];
    const { writers } = await play(GALERA, faults, settings);
    expect(writers.slice(-2)).toEqual(['web3,web2', expect.stringMatching(/^web[23]$/)]);
  });

  it('keep the same realserver if all drain themselves', async () => {
    const realservers = ['web1', 'web2', 'web3'];
    const reboot = { type: 'selfDrain', realservers, reason: 'shutdown', atS: 0, forS: 10 };
    const { log } = await play(GALERA, [reboot], { ...settings, hasSelfDrain: true });
    expect(log).toContain('because web, web4 cannot do without it');
  });

  it.each(['web', 'web4'])('keep the current writer when %s is added', async (added) => {
    const before = edit(({ services }) => delete services[added], settings);
    const faults = [
      fail(0, 20, 'web1'),
      apply(
        50,
        edit(() => {}, settings),
      ),
    ];
    const { writers, runs } = await play(GALERA, faults, { ...settings, topology: before });
    expect([writers, runs[0].exitCode]).toEqual([['web1', 'web2'], 0]);
  });
});

describe('an IPv4 and an IPv6 service of one database, with an announcement each', () => {
  it('move together although all directors have withdrawn the one that fails', async () => {
    const settings = { kind: 'bgp', hasIpv6: true };
    const announce = {
      four: { vips: [ROUTED_VIP], on_quorum_loss: 'withdraw' },
      six: { vips: [ROUTED_VIP6], on_quorum_loss: 'withdraw' },
    };
    const topology = edit(({ bgp }) => Object.assign(bgp, { announce }), settings);
    const fault = { type: 'address', address: MACHINES.web1[1], atS: 0, forS: 60 };
    const { writers, log } = await play(GALERA, [fault], { ...settings, topology });
    expect(log).toMatch(/lb1 .*announcement six: withdrawn/);
    expect(writers).toEqual(['web1', 'web2']);
  });
});

describe('one writer with a role', () => {
  const claim = (atS, forS) => ({ type: 'claim', realserver: 'api1', atS, forS });

  it('follows a switchover as soon as the new role is confirmed', async () => {
    const { log } = await play(PRIMARY, [switchOver(0)]);
    const findSecond = (text) => Number(new RegExp(`(\\S+) lb1 agent: <\\d>${text}`).exec(log)[1]);
    expect(findSecond('api: the writer is web3') - findSecond('web3 has the role')).toBeLessThan(0.1);
  });

  it.each([20, 21.7, 23.4])('finds a primary that is promoted %i s after a crash within two retries', async (atS) => {
    const { turns } = await play(PRIMARY, [fail(0, 50, 'api1'), switchOver(atS)]);
    expect(turns.slice(1)).toEqual([[within(atS, 2.3), 'web3']]);
  });

  it('is not the crashed primary that returns with its claim, which is an alarm', async () => {
    const doctor = run(35, { listArguments: () => ['doctor'] });
    const { writers, log, runs } = await play(PRIMARY, [fail(0, 20, 'api1'), switchOver(10), claim(0, 50), doctor]);
    expect([writers, runs[0].exitCode]).toEqual([['api1', 'web3'], 2]);
    expect(log).toContain(
      'service api has a second writer: the role is on web3, which keeps the connections, and also on api1',
    );
  });

  it.each([0, 1, 2, 3, 4])('is the new primary if the old one returns at the same time (%i)', async (phase) => {
    const atS = 20 + phase;
    expect((await play(PRIMARY, [fail(0, atS, 'api1'), switchOver(atS), claim(0, 50)])).writers).toEqual([
      'api1',
      'web3',
    ]);
  });
});

/** The simulated sessions otherwise end soon after their realserver has got weight 0. */
const quietSession = {
  atS: 0,
  forS: 1,
  isHarmless: true,
  describe: () => 'a session stays open',
  begin({ cluster }) {
    for (const { kernel } of cluster.directors) kernel.ipvs.sessionMs = 100_000;
    return () => {};
  },
};

describe.each([true, false])('a primary with one_writer: %s', (isOne) => {
  const withApi = (more = {}) => ({
    topology: edit(({ services }) => Object.assign(services.api, { one_writer: isOne, ...more })),
  });

  it.each([8, 15, 16, 17, 40])('keeps its sessions while it gives no answer for %i s', async (forS) => {
    const { resets, log } = await play(PRIMARY, [fail(0, forS, 'api1'), quietSession], withApi());
    expect(log).toContain('set-destination 10.9.1.24:81 weight 0');
    expect(resets).toEqual([]);
  });

  it('loses them when another realserver has the role', async () => {
    const { resets } = await play(PRIMARY, [fail(0, 60, 'api1'), switchOver(20), quietSession], withApi());
    expect(resets).toEqual([[within(20, 6.5), '10.9.1.24']]);
  });

  it('loses them when it denies the role', async () => {
    const { resets } = await play(
      PRIMARY,
      [{ type: 'switchover', primary: 'no realserver', atS: 0, forS: 30 }],
      withApi(),
    );
    expect(resets).toEqual([[within(0, 7.5), '10.9.1.24']]);
  });

  it('loses them at a switchover without waiting for on_fail.after', async () => {
    const { resets } = await play(PRIMARY, [switchOver(0)], withApi({ on_fail: { action: 'reset', after: '40s' } }));
    expect(resets).toEqual([[within(0, 7.5), '10.9.1.24']]);
  });
});

describe('a tracker with role: true', () => {
  const settings = { hasProxy: true, hasServices: false, hasPools: false, hasWriters: false, directors: 3 };
  const topology = edit(({ vrrp }) => (vrrp.public.track = { scripts: [{ name: 'proxy', role: true }] }), settings);
  const command = (atS, ...argv) => run(atS, { listArguments: () => argv });

  /** @param leaders - who has the role from which second on */
  async function playRoles(leaders, ...faults) {
    const holders = [];
    const lead = {
      atS: 0,
      forS: 1,
      describe: () => 'one director has the role',
      begin({ cluster, promises }) {
        const findLeader = () => leaders.findLast(([atS]) => cluster.time.nowMs >= 1_000 * (10 + atS))[1];
        cluster.proxyFaults.add((name) => name !== findLeader() && 'dead');
        for (const [atS] of leaders) cluster.time.after(1_000 * atS, () => promises.recordChange());
        return () => {};
      },
    };
    const story = { settings: { ...settings, topology }, faults: [lead, ...faults] };
    const { broken, text, runs, cluster } = await playStory(story, (own) => {
      const names = own.directors.flatMap((director) => (director.holds(VIP) ? director.name : [])).join();
      if (names !== holders.at(-1)?.[1]) holders.push([own.time.nowMs / 1_000 - 10, names]);
    });
    expect(broken, text).toBeUndefined();
    const log = cluster.lines.join('\n');
    expect(log).not.toContain('FAULT');
    return { holders, log, ends: runs.map(({ argv: [name], exitCode }) => `${name} ${exitCode}`) };
  }

  it('has the VIP follow the role, and nobody hold it in between', async () => {
    const { holders } = await playRoles([
      [0, 'lb1'],
      [10, 'nobody'],
      [30, 'lb3'],
    ]);
    expect(holders.slice(1)).toEqual([
      [within(10, 2.5), ''],
      [within(30, 2.5), 'lb3'],
    ]);
  });

  it('is no fault on a replica, which failover still refuses', async () => {
    const changed = structuredClone(topology);
    changed.vrrp.public.advert_interval = '500ms';
    const commands = [command(10, 'doctor'), command(15, 'failover', '--to', 'lb1'), apply(20, changed)];
    const { ends, log, holders } = await playRoles([[0, 'lb2']], ...commands);
    expect([ends, holders.at(-1)]).toEqual([
      ['doctor 0', 'failover 2', 'apply 0', 'plan 0', 'doctor 0'],
      [within(0, 4), 'lb2'],
    ]);
    expect(log).toContain('it is waiting for the role (script proxy)');
  });

  it('lets maintain take the replicas, and the primary after a switchover', async () => {
    const { ends, log } = await playRoles(
      [
        [0, 'lb1'],
        [400, 'lb2'],
      ],
      { type: 'maintain', machines: ['directors'], flags: ['--min-healthy=0s'], atS: 10, forS: 410 },
    );
    expect(log).toContain('lb1 is the only director with the role in VRRP instance public');
    expect(ends).toEqual(['maintain 3', 'maintain 0', 'plan 0', 'doctor 0']);
  });
});

/** Plays stories in which the directors must agree on who serves, and on the realservers that get the clients. */
import { describe, expect, it } from 'vitest';
import { listPolicyAlarms } from '../../src/model/status/quorum-and-fallback-alarms.ts';
import { listServingReasons } from '../../src/model/status/serving-reasons.ts';
import { VIP } from './site.ts';
import { playStory, startCluster } from './story.ts';

/** Returns each change of what `describe` returns for the cluster, as `[second, text]`. */
async function watch(story, describe) {
  const changes = [];
  const { broken, text } = await playStory(story, (cluster) => {
    const now = describe(cluster);
    if (now !== changes.at(-1)?.[1]) changes.push([cluster.time.nowMs / 1_000 - 10, now]);
  });
  expect(broken, text).toBeUndefined();
  return changes.slice(1);
}

const listHolders = (cluster) => cluster.directors.filter((own) => cluster.claims(own, cluster.vips[0]));
const describeHolders = (cluster) =>
  listHolders(cluster)
    .map(({ name }) => name)
    .join(' ');
const describeWriters = (cluster) =>
  [...new Set(listHolders(cluster).flatMap((own) => cluster.listWeighted(own, 80)))].sort().join(' ');
const describeService = (cluster) => (cluster.isServed(VIP) ? 'served' : 'failing');
const within = (atS, seconds) => expect.toSatisfy((second) => second >= atS && second <= atS + seconds);
const cut = (director, atS, forS, traffic, direction) => ({ type: 'cut', director, atS, forS, traffic, direction });
const proxy = (director, atS, forS, state) => ({ type: 'proxy', director, atS, forS, state });
const PROXIES = { hasProxy: true, hasServices: false, hasFastChecks: true };

describe('a fail-back', () => {
  const keepOnePrimary = ({ services: { web } }) => {
    web.realservers.splice(1, 1);
    web.fail_back = { after: '60s' };
  };
  const play = (settings, faults, seed = 1) =>
    watch({ settings: { hasPools: true, edits: [keepOnePrimary], ...settings }, faults, seed }, describeWriters);
  const lose = (director, forS) => ({ type: 'refusal', director, atS: 0, forS, realservers: ['web1'] });
  const outage = (forS, ...realservers) => ({ type: 'outage', atS: 0, forS, realservers });

  it.each([12, 30])('leaves one writer when one announcing director has lost the primary for %i s', async (forS) => {
    const changes = await play({ kind: 'bgp' }, [lose(1, forS)]);
    expect(changes.filter(([second]) => second > forS + 12)).toEqual([]);
    expect(changes.at(-1)[1]).toBe('web1');
  });

  describe('with `connections: reset` on announcing directors', () => {
    const reset = ({ services: { web } }) => Object.assign(web.fail_back, { connections: 'reset' });
    const settings = { kind: 'bgp', edits: [keepOnePrimary, reset] };

    it.each([12, 30])('never has two writers when one has lost the primary for %i s', async (forS) => {
      expect(await play(settings, [lose(1, forS)])).toEqual([]);
    });

    it.each([1, 2, 3])('never has two writers when the primary fails (run %i)', async (seed) => {
      const changes = await play(settings, [outage(30, 'web1')], seed);
      expect(changes.find(([, writers]) => writers !== '')).toEqual([within(0, 12), 'web3']);
    });

    it('uses the standby at once after a drain, although another realserver is down', async () => {
      const edits = [reset];
      const faults = [outage(40, 'web2'), { type: 'drain', realserver: 'web1', atS: 20, forS: 5 }];
      const changes = await play({ kind: 'bgp', edits }, faults);
      expect(changes.slice(0, 2).map(([, writers]) => writers)).toEqual(['web1', 'web3']);
    });

    it('says that the standby waits', async () => {
      const cluster = await startCluster({ ...settings, hasPools: true });
      const listAlarms = () =>
        cluster.directors[0].supervisor
          .state()
          .policies.flatMap(listPolicyAlarms)
          .map(({ message }) => message);
      cluster.outages.add((name, realserver) => name === 'lb1' && realserver === 'web1');
      await cluster.run(15);
      expect(listAlarms()).toEqual([expect.stringContaining('its clients can fail here, and its standbys wait')]);
      expect(cluster.lines.join()).not.toContain('check.standbys_started');
    });

    it('uses the standby after all if the peer is no better', async () => {
      const mirror = ({ services: { web, api } }) =>
        Object.assign(api, { checks: web.checks, realservers: [{ name: 'api1' }, { name: 'web3', standby: true }] });
      const faults = [lose(1, 50), { ...lose(2, 50), realservers: ['api1'] }];
      const changes = await play({ ...settings, edits: [...settings.edits, mirror] }, faults);
      expect(changes.at(0)).toEqual([within(20, 10), 'web1 web3']);
    });
  });

  it('is not taken back by a director that withdraws at that moment', async () => {
    const settings = { kind: 'bgp', withdraws: true, hasFastChecks: true, hasPools: true };
    const faults = [
      { ...outage(7, 'web1', 'web2'), atS: 5 },
      { ...outage(1, 'api1'), atS: 24.5 },
    ];
    const { cluster } = await playStory({ settings, faults, seed: 1_210_757_853 });
    expect(cluster.lines.filter((line) => line.includes('check.standbys_started'))).toHaveLength(2);
  });

  it('does not wait on a BACKUP that alone has lost the primary', async () => {
    expect(await play({}, [lose(2, 12), { type: 'handOver', atS: 30, forS: 1 }])).toEqual([]);
  });

  it.each(['vrrp', 'bgp'])('waits on a director that boots during the wait of its peer (%s)', async (kind) => {
    const handOver = kind === 'vrrp' ? [{ type: 'handOver', atS: 55, forS: 1 }] : [];
    const changes = await play({ kind }, [
      outage(20, 'web1'),
      { type: 'power', director: 2, atS: 1, forS: 39 },
      ...handOver,
    ]);
    expect(changes.filter(([second]) => second > 20).at(0)).toEqual([within(80, 35), expect.stringContaining('web1')]);
    expect(changes.at(-1)[1]).toBe('web1');
  });

  it.each([1, 2, 3, 4, 5, 6, 7, 8])('is needless if all return at the same moment (run %i)', async (seed) => {
    const changes = await play({ directors: 1, failsOpen: false }, [outage(30, 'web1', 'web3')], seed);
    expect(changes.at(-1)).toEqual([within(30, 11), 'web1']);
  });
});

describe('a port that cannot send', () => {
  it.each([
    [{ preempts: true }, 789_676_077, 41, [cut(2, 16, 25, 'eth1', 'out'), proxy(1, 15, 80, 'frozen')]],
    [
      { directors: 3 },
      1_420_903_721,
      51,
      [
        proxy(1, 18, 21, 'dead'),
        { type: 'proxies', atS: 14.5, forS: 15, state: 'dead' },
        { type: 'power', atS: 18, forS: 9, director: 2, isSlow: true },
        cut(3, 28, 23, 'eth2', 'out'),
      ],
    ],
    [{}, 1, 12, [cut(2, 0, 12, 'eth2', 'out'), proxy(1, 0, 60, 'dead')]],
  ])('loses the announcements of a takeover only until its repair, with %j', async (more, seed, repairS, faults) => {
    const changes = await watch(
      { settings: { ...PROXIES, kind: 'sync-group', ...more }, faults, seed },
      describeService,
    );
    expect(changes.at(-1)).toEqual([expect.toSatisfy((second) => second <= repairS + 4), 'served']);
  });

  it('does not let a BACKUP take over while all proxies are down', async () => {
    const faults = [cut(2, 4, 57, 'everything', 'out'), { type: 'proxies', atS: 7, forS: 40, state: 'frozen' }];
    const settings = { ...PROXIES, preempts: true, failsOpen: false };
    expect(await watch({ settings, faults, seed: 1_171_623_567 }, describeHolders)).toEqual([]);
  });

  const PORTS = ['eth1', 'eth2'].flatMap((port) => ['out', 'in', 'both'].map((direction) => [port, direction]));
  const settings = { ...PROXIES, kind: 'sync-group' };

  it.each(PORTS)('or receive (%s, %s) takes a sync group without services from its MASTER', async (...port) => {
    const changes = await watch({ settings, faults: [cut(1, 0, 80, ...port)] }, describeService);
    expect(changes.at(-1)).toEqual([within(0, 27), 'served']);
  });

  it.each(PORTS)('or receive (%s, %s) moves nothing if it is on the BACKUP', async (...port) => {
    expect(await watch({ settings, faults: [cut(2, 0, 80, ...port)] }, describeHolders)).toEqual([]);
  });

  it.each(PORTS)('or receive (%s, %s) keeps a preferred director from preempting', async (...port) => {
    const story = { settings: { ...settings, preempts: true }, faults: [cut(1, 0, 80, ...port)] };
    const changes = await watch(story, describeService);
    expect(changes.filter(([second]) => second < 80).at(-1)).toEqual([within(0, 27), 'served']);
  });

  it('stops the moves on a network without clients, where both sides look cut off', async () => {
    const story = { settings: { ...settings, hasClients: false }, faults: [cut(2, 0, 280, 'eth2', 'both')] };
    const changes = await watch(story, describeHolders);
    expect(changes.filter(([second]) => second > 90 && second < 280)).toEqual([]);
  });
});

describe('a new MASTER', () => {
  async function countAnnouncements(settings) {
    const cluster = await startCluster(settings);
    const seconds = new Set();
    const { arp } = cluster.network;
    arp.set = (vip, own) => {
      if (arp.get(vip) === own) seconds.add(Math.floor(cluster.time.nowMs / 1_000));
      return Map.prototype.set.call(arp, vip, own);
    };
    await cluster.run(700);
    return [60, 120, 600, 700].map(
      (endS, index, all) => [...seconds].filter((own) => own <= endS && own > (all[index - 1] ?? 0)).length,
    );
  }

  it.each([{}, PROXIES])('announces less and less often until a client arrives, with %j', async (settings) => {
    expect(await countAnnouncements({ ...settings, hasClients: false })).toEqual([
      within(15, 3),
      within(7, 2),
      within(20, 6),
      2,
    ]);
    expect(await countAnnouncements(settings)).toEqual([0, 1, 8, 2]);
  });
});

describe('a proxy that fails on whichever director has the clients', () => {
  async function overload(state) {
    const cluster = await startCluster(PROXIES);
    const fault = (name) => cluster.directors.some((own) => own.name === name && own.holds(VIP)) && state.now;
    cluster.proxyFaults.add(fault);
    await cluster.run(280);
    const countMoves = () => cluster.lines.filter((line) => line.includes('vrrp.auto_failover_started')).length;
    return { cluster, fault, countMoves };
  }

  it('stops the moves with an alarm, but not when it dies', async () => {
    const { cluster, fault, countMoves } = await overload({ now: 'frozen' });
    const states = cluster.directors.map((own) => own.supervisor.state());
    expect([countMoves(), describeHolders(cluster)]).toEqual([2, 'lb1']);
    expect(states[0].alarms).toContainEqual(expect.stringContaining('the fault follows the VIPs'));
    expect(listServingReasons(states)[0]).toContain('lb1 serves, although script proxy failed here, but not on lb2');
    cluster.proxyFaults.delete(fault);
    cluster.proxyFaults.add((name) => name === 'lb1' && 'dead');
    await cluster.run(3);
    expect(describeHolders(cluster)).toBe('lb2');
  });
});

it('leaves a cloud address alone while the VRRP process is dead', async () => {
  const notify = { master: ['/attach'], confirm: { run: ['/ask'], interval: '5s' } };
  const cluster = await startCluster({ edits: [({ vrrp }) => Object.assign(vrrp.public, { notify })] });
  const owners = ['lb1'];
  cluster.onCommand = ({ name }, { run: [program] }) => {
    if (program === '/attach') owners.push(name);
    return program === '/ask' && owners.at(-1) !== name
      ? { problem: 'exit code 1', exitCode: 1, output: '' }
      : undefined;
  };
  cluster.directors[0].kill('vrrp');
  await cluster.run(120);
  expect(owners).toEqual(['lb1', 'lb2']);
});

it.each([
  [
    {},
    [
      'lb1 serves, because no other director ranks higher',
      'lb2 does not serve, because lb1 is MASTER and preempt is off',
    ],
  ],
  [
    { preempts: true },
    ['lb1 serves, because no other', 'lb2 does not serve, because its priority is not above that of lb1'],
  ],
  [{ kind: 'bgp' }, ['lb1 announces, because no other director ranks higher', 'lb2 announces, because no other']],
])('says why each director serves or does not, with %j', async (settings, healthy) => {
  const cluster = await startCluster(settings);
  const explain = () => listServingReasons(cluster.directors.map((own) => own.supervisor.state()));
  const toMatchers = (texts) => texts.map((text) => expect.stringContaining(`public: ${text}`));
  await cluster.run(10);
  expect(explain()).toEqual(toMatchers(healthy));
  cluster.outages.add((name, realserver) => name === 'lb1' && realserver === 'api1');
  await cluster.run(15);
  expect(explain()[0]).toMatch(
    /lb1 \w+, although the checks of service api fail here, but not on lb2; it .* if that lasts/,
  );
  await cluster.run(20);
  expect(explain()[0]).toMatch(
    /lb1 does not \w+, because the checks of service api fail here, but .* on lb2; .*that ends/,
  );
});

// The kernel keeps the packets for a neighbour that does not answer ARP for 3 s, and sends them when it does.
it('leaves the role with the successor if old messages arrive first after a repair', async () => {
  const cluster = await startCluster(PROXIES);
  const { network } = cluster;
  network.held = [];
  network.cuts.add(({ to }) => to === 'lb1');
  for (let step = 0; step < 300 && describeHolders(cluster) === 'lb1'; step++) await cluster.run(0.1);
  await cluster.run(0.5);
  expect(describeHolders(cluster)).toBe('lb1 lb2');
  network.cuts.clear();
  for (const deliver of network.held.slice(-4)) {
    deliver();
    await cluster.run(0.03);
  }
  await cluster.run(10);
  expect(describeHolders(cluster)).toBe('lb2');
});

it('preempts a MASTER that cannot hear it only once, also while a service fails on both', async () => {
  const faults = [
    { type: 'outage', realservers: ['api1'], atS: 0, forS: 120 },
    { type: 'power', director: 1, atS: 15, forS: 10 },
    cut(2, 20, 90, 'VRRP packets', 'in'),
  ];
  const changes = await watch({ settings: { preempts: true }, faults }, describeHolders);
  expect(changes.filter(([second]) => second > 50 && second < 110)).toEqual([]);
});

describe('a sync group elects one MASTER', () => {
  const setPriorities = (instance, lb2, lb3) =>
    Object.assign(instance, { prefer: undefined, priority: { lb1: 200, lb2, lb3 } });
  const reorder = ({ vrrp }) => Object.assign(vrrp.public, { prefer: ['lb1', 'lb3', 'lb2'] });
  const tieOne = ({ vrrp }) => [setPriorities(vrrp.public, 100, 100), setPriorities(vrrp.gateway, 150, 120)];
  const tieBoth = ({ vrrp, directors: { lb2, lb3 } }) => {
    for (const instance of Object.values(vrrp)) setPriorities(instance, 100, 100);
    [lb2.dip.eth1, lb3.dip.eth1] = [lb3.dip.eth1, lb2.dip.eth1];
  };

  it.each([
    ['its members order the BACKUPs differently', reorder, 'lb3'],
    ['one member has a tie, and its addresses contradict the other member', tieOne, 'lb2'],
    ['both members have a tie, and their addresses are in opposite orders', tieBoth, 'lb2'],
  ])('if %s', async (_, edit, winner) => {
    const settings = { kind: 'sync-group', directors: 3, edits: [edit] };
    const faults = [{ type: 'power', director: 1, atS: 0, forS: 60 }];
    const changes = await watch({ settings, faults }, describeHolders);
    expect(changes.at(-1)).toEqual([within(0, 4), winner]);
  });
});

describe.each(['vrrp', 'bgp'])('a firewall that drops the clients, with %s', (kind) => {
  async function dropOn(...names) {
    const cluster = await startCluster({ kind, hasFastChecks: true });
    const stdout =
      'table iptables-legacy filter\n-P INPUT ACCEPT\n-P FORWARD ACCEPT\n-A INPUT -p tcp -m tcp --dport 80 -j DROP\n';
    const before = describeHolders(cluster);
    for (const { hostAccess } of cluster.directors.filter(({ name }) => names.includes(name)))
      Object.assign(hostAccess, { usesLegacyTables: () => true, runShell: async () => ({ status: 0, stdout }) });
    await cluster.run(25);
    return { cluster, before };
  }

  it('makes its director leave the VIP to another one, and say why', async () => {
    const { cluster } = await dropOn('lb1');
    expect(describeHolders(cluster)).toBe('lb2');
    expect(cluster.directors[0].supervisor.state().alarms).toContainEqual(expect.stringContaining('drops tcp port 80'));
  });

  it('moves nothing if every director has it', async () => {
    const { cluster, before } = await dropOn('lb1', 'lb2');
    expect(describeHolders(cluster)).toBe(before);
  });
});

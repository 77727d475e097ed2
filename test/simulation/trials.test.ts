/** Tests how whole agents end a trial, with the default timers. */
import { describe, expect, it } from 'vitest';
import { AGENT_PATHS } from '../../src/controller/host/desired/agent-units.ts';
import { editTopology, makeTypo, newWeight } from './edits.ts';
import { ROUTED_VIP, VIP } from './site.ts';
import { playStory, startCluster } from './story.ts';
import { loadConfig } from './topology.ts';

/** Each generation has another weight. */
function loadGeneration({ topology, stored }, generation, hasTypo) {
  if (generation === 1) return stored;
  const { tree } = editTopology(topology, [
    ...Array(generation - 1).fill(newWeight),
    ...(hasTypo ? [makeTypo(0)] : []),
  ]);
  return { ...loadConfig(tree, generation), hash: `hash-${generation}${hasTypo ? '-typo' : ''}` };
}

async function start(settings = {}) {
  const cluster = await startCluster({ failsOpen: false, ...settings });
  await cluster.run(10);
  const vip = settings.kind === 'bgp' ? ROUTED_VIP : VIP;
  const unservedMs = [];
  cluster.onTick = () => cluster.isServed(vip) || unservedMs.push(cluster.time.nowMs);
  const ask = async (director, ...request) => {
    const reply = director.request(...request);
    reply.catch(() => {});
    await cluster.run(0.1);
    return reply;
  };
  const put = (
    director,
    { hasTypo = false, generation = 2, path = '/v1/config/trial', edit = (config) => config } = {},
  ) => {
    const stored = loadGeneration(cluster, generation, hasTypo);
    return ask(director, path, { ...stored, config: edit(structuredClone(stored.config)), self: director.name }, 'PUT');
  };
  const [lb1, lb2] = cluster.directors;
  return { cluster, lb1, lb2, ask, put, unservedMs, listWeighted: (own) => cluster.listWeighted(own, 80).sort() };
}

const read = ({ supervisor }) => supervisor.state();
const nameConfig = (own) => (own.stored.generation === 1 ? 'hash-1' : own.stored.hash);
const summarize = (own) => [nameConfig(own), read(own).trial ? 'on trial' : read(own).undoneTrial?.cause];
const WEBS = ['web1', 'web2', 'web3'];

describe('a typo on the BACKUP', () => {
  it('does not make the MASTER outdated, and is undone after 45 s with the earlier results', async () => {
    const { cluster, lb1, lb2, put, listWeighted } = await start();
    await put(lb2, { hasTypo: true });
    await cluster.run(44);
    expect([summarize(lb2), listWeighted(lb2)]).toEqual([['hash-2-typo', 'on trial'], []]);
    expect([read(lb1).holds, read(lb1).alarms]).toEqual([[], []]);
    // No probe gets an answer in time, so only the earlier results can bring the weights back.
    cluster.network.cuts.add(({ segment }) => segment === 'eth2');
    await cluster.run(2);
    expect([summarize(lb2), listWeighted(lb2)]).toEqual([['hash-1', 'expired'], WEBS]);
    expect(cluster.lines.join()).not.toContain('config.outdated');
  });

  it('does not bring back a realserver that has died meanwhile', async () => {
    const { cluster, lb2, ask, put, listWeighted } = await start();
    await put(lb2, { hasTypo: true });
    await cluster.run(20);
    cluster.outages.add((_name, realserver) => realserver === 'web2');
    await ask(lb2, '/v1/trial/undo');
    await cluster.run(0.5);
    expect([summarize(lb2), listWeighted(lb2)]).toEqual([
      ['hash-1', 'requested'],
      ['web1', 'web3'],
    ]);
  });

  it('is undone without a slow start, and although the hysteresis would keep the quorum lost', async () => {
    const { cluster, lb2, ask, put } = await start();
    const edit = (config) => {
      Object.assign(config.services[0], {
        slowStartMs: 60_000,
        quorum: { ...config.services[0].quorum, weight: 10, hysteresis: 5 },
      });
      config.services[0].realservers[0].weight = 10;
      return config;
    };
    await put(lb2, { edit, path: '/v1/config' });
    await cluster.run(61);
    const describeService = () => [
      read(lb2).ipvs.services[0].destinations.map(({ weight }) => weight),
      read(lb2).alarms.join().includes('quorum'),
    ];
    const before = describeService();
    await put(lb2, { edit, hasTypo: true, generation: 3 });
    await cluster.run(20);
    expect(describeService()).toEqual([[0, 0, 0], true]);
    await ask(lb2, '/v1/trial/undo');
    expect([describeService(), before[1]]).toEqual([before, false]);
  });

  it.each([1, 20])('costs only the takeover if the MASTER dies %i s later', async (seconds) => {
    const { cluster, lb1, lb2, put, unservedMs } = await start();
    await put(lb2, { hasTypo: true });
    await cluster.run(seconds);
    lb1.powerOff();
    await cluster.run(30);
    expect([nameConfig(lb2), unservedMs.length]).toEqual(['hash-1', expect.toSatisfy((ticks) => ticks <= 8)]);
  });

  it.each(['restart', 'power loss'])('is undone after a %s, also on a full disk', async (event) => {
    const { cluster, lb2, put, listWeighted } = await start();
    await put(lb2, { hasTypo: true });
    await cluster.run(20);
    lb2.isDiskFull = true;
    if (event === 'restart') lb2.kill('supervisor');
    else lb2.powerOff();
    if (event === 'restart') lb2.start('supervisor');
    else cluster.boot(lb2);
    await cluster.run(2);
    expect([summarize(lb2), lb2.hasConfig(cluster.stored.hash), listWeighted(lb2)]).toEqual([
      ['hash-1', 'restarted'],
      true,
      WEBS,
    ]);
  });

  it('is on trial if lvsctl starts the agent with it', async () => {
    const { cluster, lb2, listWeighted } = await start();
    lb2.kill('supervisor');
    lb2.fs.renameSync(AGENT_PATHS.config, AGENT_PATHS.confirmedConfig);
    lb2.fs.writeFileSync(AGENT_PATHS.config, JSON.stringify({ ...loadGeneration(cluster, 2, true), self: 'lb2' }));
    lb2.fs.writeFileSync(AGENT_PATHS.trialStart, '');
    lb2.start('supervisor');
    await cluster.run(44);
    expect([summarize(lb2), listWeighted(lb2)]).toEqual([['hash-2-typo', 'on trial'], []]);
    cluster.network.cuts.add(({ segment }) => segment === 'eth2');
    await cluster.run(2.5);
    expect([summarize(lb2), listWeighted(lb2)]).toEqual([['hash-1', 'expired'], WEBS]);
  });
});

it.each(['vrrp', 'bgp'])('undoes a typo on a serving director as soon as its checks fail, with %s', async (kind) => {
  const { cluster, lb1, put, unservedMs } = await start({ kind });
  await put(lb1, { hasTypo: true });
  await cluster.run(20);
  expect([summarize(lb1), unservedMs]).toEqual([['hash-1', 'worse'], []]);
  expect(read(lb1).undoneTrial.reason).toMatch(/^service \w+ lost its quorum \(\w+: connection refused\)$/);
});

it('does not blame a trial for the failure of a service that it has not changed', async () => {
  const { cluster, lb1, put } = await start();
  const edit = (config) => ({ ...config, services: [config.services[0], cluster.stored.config.services[1]] });
  await put(lb1, { edit });
  cluster.outages.add((_name, realserver) => realserver === 'api1');
  await cluster.run(30);
  expect(summarize(lb1)).toEqual(['hash-2', 'on trial']);
});

it('keeps a trial at a takeover if it has repaired the director', async () => {
  const { cluster, lb1, lb2, put } = await start();
  for (const own of [lb1, lb2]) await put(own, { hasTypo: true, path: '/v1/config' });
  await cluster.run(30);
  await put(lb2, { generation: 3 });
  await cluster.run(40);
  expect([lb2.holds(VIP), summarize(lb2), cluster.isServed(VIP)]).toEqual([true, ['hash-3', 'on trial'], true]);
});

it('announces the VIP when a takeover undoes a new VRID at once', async () => {
  const { cluster, lb1, lb2, put } = await start();
  const edit = (config) => {
    config.instances[0].vrid++;
    return config;
  };
  await put(lb2, { edit });
  lb1.powerOff();
  await cluster.run(5);
  expect([summarize(lb2), cluster.isServed(VIP)]).toEqual([['hash-1', 'takeover'], true]);
});

it('undoes a trial that puts the only working director into FAULT', async () => {
  const { cluster, lb1, lb2, put } = await start();
  lb2.powerOff();
  const edit = (config) => {
    config.instances[0].track.interfaces = [{ name: 'eth9', weight: 0, reverse: false }];
    return config;
  };
  await put(lb1, { edit });
  await cluster.run(15);
  expect([summarize(lb1), lb1.holds(VIP)]).toEqual([['hash-1', 'fault'], true]);
});

it('preempts only after the confirmation', async () => {
  const { cluster, lb2, ask, put } = await start({ preempts: true });
  const edit = (config) => {
    config.instances[0].speakers.find(({ director }) => director === 'lb2').priority = 250;
    return config;
  };
  await put(lb2, { edit });
  await cluster.run(20);
  expect([lb2.holds(VIP), summarize(lb2)]).toEqual([false, ['hash-2', 'on trial']]);
  await ask(lb2, '/v1/trial/confirm', { hash: 'hash-2' });
  await cluster.run(10);
  expect(lb2.holds(VIP)).toBe(true);
});

it('lasts as long as it is renewed, and a confirmed configuration survives a power loss', async () => {
  const { cluster, lb1, lb2, ask, put } = await start();
  await put(lb2);
  for (let count = 0; count < 5; count++)
    await cluster.run(40).then(() => ask(lb2, '/v1/trial/renew', { hash: 'hash-2' }));
  await ask(lb2, '/v1/trial/confirm', { hash: 'hash-2' });
  expect(read(lb1).exchange.peers[0].generation).toBe(2);
  lb2.powerOff();
  cluster.boot(lb2);
  await cluster.run(70);
  expect(summarize(lb2)).toEqual(['hash-2', undefined]);
});

it('refuses to renew or confirm a trial that it has undone, and says why', async () => {
  const { cluster, lb2, ask, put } = await start();
  await put(lb2);
  await cluster.run(50);
  for (const path of ['/v1/trial/renew', '/v1/trial/confirm'])
    await expect(ask(lb2, path, { hash: 'hash-2' })).rejects.toThrow(/generation 2 was undone.*neither confirmed/);
});

it.each([
  ['a plain PUT of the same configuration', { path: '/v1/config' }, ['hash-2', undefined]],
  ['a plain PUT of another one', { path: '/v1/config', generation: 3 }, ['hash-3', undefined]],
  ['a restore', { path: '/v1/config/restore', generation: 1 }, ['hash-1', 'requested']],
  ['a second trial', { generation: 3 }, ['hash-1', 'expired']],
])('has the right configuration a minute after %s', async (_what, request, expected) => {
  const { cluster, lb2, put } = await start();
  await put(lb2);
  await put(lb2, request);
  await cluster.run(60);
  expect(summarize(lb2)).toEqual(expected);
});

it('starts no trial on a full disk', async () => {
  const { lb2, put } = await start();
  lb2.isDiskFull = true;
  await expect(put(lb2)).rejects.toThrow('cannot save it to disk');
  expect([summarize(lb2), lb2.fs.existsSync(AGENT_PATHS.confirmedConfig)]).toEqual([['hash-1', undefined], false]);
});

it.each(['vrrp', 'bgp'].flatMap((kind) => [1, 2, 3, 4, 5].map((requests) => [requests, kind])))(
  'serves all the time if an apply of a good change dies after %i requests, with %s',
  async (requests, kind) => {
    const faults = [
      { type: 'trial', atS: 10, forS: 70, changesVrid: kind === 'vrrp', interruption: { changes: requests } },
    ];
    let isServed = true;
    const { broken, cluster, text } = await playStory({ settings: { kind, failsOpen: false }, faults }, (own) => {
      isServed &&= own.time.nowMs < 20_000 || own.isServed(kind === 'bgp' ? ROUTED_VIP : VIP);
    });
    expect([broken, isServed], text).toEqual([undefined, true]);
    expect(cluster.directors.map(summarize)).toEqual(Array(2).fill([cluster.stored.hash, undefined]));
  },
);

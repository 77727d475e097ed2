/** Tests the routes of a MASTER, untracked interfaces and the name of the virtual MAC interface on a real kernel. */
// @module-tag root

import { describe, expect, it, onTestFinished } from 'vitest';
import { loadTopology } from '../../src/model/config/load-topology.ts';
import { waitUntil } from '../wait.ts';
import { VrrpAgent } from './vrrp/agent.ts';
import { VrrpLan } from './vrrp/lan.ts';

function buildConfig(keys: string) {
  const loaded = loadTopology(
    `cluster: c
directors: { a: { dip: { eth1: 10.9.0.1 } }, b: { dip: { eth1: 10.9.0.2 } } }
vrrp:
  public: { vrid: 51, prefer: [a, b], advert_interval: 400ms, start_after: { link_up: 0s }, ${keys} }`,
    'topology.yaml',
  );
  if ('problems' in loaded) throw new Error(loaded.problems.map(({ message }) => message).join('\n'));
  return loaded.config;
}

function createLan() {
  const lan = new VrrpLan();
  onTestFinished(() => lan.close());
  lan.addHost('a', { eth1: ['10.9.0.1', 'fd09::1'], eth2: '10.9.1.1' });
  lan.addHost('b', { eth1: ['10.9.0.2', 'fd09::2'], eth2: '10.9.1.2' });
  const listRoutes = (host: string): string[] =>
    ['-4', '-6']
      .flatMap((family) => lan.ip(host, `${family} -o route show table all proto 76`).split('\n'))
      .map((line) =>
        line
          .replace(/ pref medium/, '')
          .replaceAll(/[\s\\]+/g, ' ')
          .trim(),
      )
      .filter((line) => line !== '')
      .sort();
  const start = (host: string, keys: string) => new VrrpAgent(lan, host, buildConfig(keys)).start().connect();
  const startMaster = async (keys: string) => {
    const agent = await start('a', keys);
    await agent.waitForState('MASTER');
    return agent;
  };
  return { lan, listRoutes, start, startMaster };
}

function reconfigure(agent: VrrpAgent, keys: string): void {
  const config = buildConfig(keys);
  agent.writeConfig(config);
  agent.send({ type: 'config', config });
}

const WAIT = { timeout: 10_000 };
const VIP = 'vips: [10.9.0.100]';
/** The gateway of the first route is reachable only through the network of a VIP. */
const ROUTES = `vips: [10.9.0.100, 10.8.0.1/24], extra_vips: ["fd08::1/64"], routes: [
    { destination: 198.51.100.0/24, via: 10.8.0.254, source: 10.8.0.1, metric: 5 },
    { destination: default, via: 10.9.0.254, table: 1000 },
    { destination: 203.0.113.0/24, blackhole: true },
    { destination: 192.0.2.7, interface: eth2, scope: link },
    { destination: 192.0.2.128/25, via: 172.16.0.1, interface: eth2, onlink: true },
    { destination: "2001:db8::/32", via: "fd08::fe", source: "fd08::1" },
    { destination: default, via: "fe80::1", interface: eth1, table: 7 },
    { destination: "2001:db9::/32", blackhole: true } ]`;
const IN_KERNEL = [
  '192.0.2.128/25 via 172.16.0.1 dev eth2 onlink',
  '192.0.2.7 dev eth2 scope link',
  '198.51.100.0/24 via 10.8.0.254 dev eth1 src 10.8.0.1 metric 5',
  '2001:db8::/32 via fd08::fe dev eth1 src fd08::1 metric 1024',
  'blackhole 2001:db9::/32 dev lo metric 1024',
  'blackhole 203.0.113.0/24',
  'default via 10.9.0.254 dev eth1 table 1000',
  'default via fe80::1 dev eth1 table 7 metric 1024',
];

describe('routes', () => {
  it('exist only on the MASTER, come back after a deletion, and leave with the role', async () => {
    const { lan, listRoutes, start, startMaster } = createLan();
    const a = await startMaster(ROUTES);
    expect(listRoutes('a')).toEqual(IN_KERNEL);
    const b = await start('b', ROUTES);
    await waitUntil('b hears a', () => b.instance()?.master ?? undefined);
    expect(listRoutes('b')).toEqual([]);
    expect([a, b].map((agent) => agent.instance()?.routes?.['blackhole 203.0.113.0/24'])).toEqual([
      { isPresent: true, error: null },
      { isPresent: false, error: null },
    ]);
    for (const family of ['-4', '-6']) lan.ip('a', `${family} route flush table all proto 76`);
    await expect.poll(() => listRoutes('a'), WAIT).toEqual(IN_KERNEL);
    lan.unplug('a', 'eth2');
    expect((await a.waitForState('FAULT')).cause).toBe('route interface eth2 is down');
    await b.waitForState('MASTER');
    expect([listRoutes('a'), listRoutes('b')]).toEqual([[], IN_KERNEL]);
    lan.plug('a', 'eth2');
    await a.waitForState('BACKUP');
    await b.stopPermanently();
    expect(listRoutes('b')).toEqual([]);
  });

  it('stay untouched during a restart, and are removed by a process that starts as BACKUP after a crash', async () => {
    const { lan, listRoutes, start, startMaster } = createLan();
    const keys = ROUTES.replace(' ]', ', { destination: "2001:db8::/32", via: "fd09::fe", source: "fd08::1" } ]');
    const a = await startMaster(keys);
    const before = listRoutes('a');
    await a.signal('SIGKILL');
    await a.start('with standby').connect();
    await a.waitForState('MASTER');
    let events = '';
    lan.spawn('a', ['ip', 'monitor', 'route']).stdout?.on('data', (text: Buffer) => {
      events += text;
    });
    const markEvents = (network: string) =>
      waitUntil(
        'the monitor reports',
        () => {
          for (const verb of ['add', 'del']) lan.ip('a', `route ${verb} blackhole ${network}`);
          return events.includes(network);
        },
        10_000,
        100,
      );
    await markEvents('10.1.0.0/16');
    await waitUntil('the spare process runs', () => a.listProcessIds().length === 2, 10_000, 200);
    await a.signal('SIGHUP');
    await waitUntil('the process restarts', () => a.lines.some((line) => line.includes('restarting')));
    await a.connect();
    await waitUntil('the next process adopts the role', () => a.instance()?.cause.includes('adopted'));
    await markEvents('10.2.0.0/16');
    expect([events.split('\n').filter((line) => line.includes('proto 76')), listRoutes('a')]).toEqual([[], before]);

    const b = await start('b', keys);
    await a.signal('SIGKILL');
    await b.waitForState('MASTER');
    expect(listRoutes('a')).toContain('blackhole 203.0.113.0/24');
    await (await start('a', VIP)).waitForState('BACKUP');
    expect(listRoutes('a')).toEqual([]);
  });

  it("follow the configuration, report a refusal, and leave the host's own routes alone", async () => {
    const { lan, listRoutes, startMaster } = createLan();
    lan.ip('a', 'route add 198.51.100.0/24 via 10.9.0.9');
    const withRoute = (keys: string): string => `${VIP}, routes: [{ destination: 198.51.100.0/24, ${keys} }]`;
    const a = await startMaster(withRoute('via: 10.9.0.8'));
    expect(lan.ip('a', 'route get 198.51.100.1')).toContain('via 10.9.0.8');
    reconfigure(a, withRoute('via: 10.9.0.8, source: 10.9.0.100'));
    await expect.poll(() => listRoutes('a'), WAIT).toEqual(['198.51.100.0/24 via 10.9.0.8 dev eth1 src 10.9.0.100']);
    reconfigure(a, withRoute('via: 10.7.0.1'));
    const getStatus = () => a.instance()?.routes?.['198.51.100.0/24 via 10.7.0.1'];
    await expect
      .poll(getStatus, WAIT)
      .toEqual({ isPresent: false, error: expect.stringMatching(/^cannot add route .*ENETUNREACH/) });
    lan.ip('a', 'address add 10.7.0.2/24 dev eth2');
    await expect.poll(getStatus, WAIT).toEqual({ isPresent: true, error: null });
    reconfigure(a, 'vips: [10.9.0.100, 10.6.0.2/24], routes: [{ destination: 198.51.100.0/24, via: 10.6.0.1 }]');
    await waitUntil('the new VIP is in use', () => a.instance()?.vips.length === 2 && !a.instance()?.probingVips);
    expect(Object.values(a.instance()?.routes ?? {})).toEqual([{ isPresent: true, error: null }]);
    reconfigure(a, VIP);
    await expect.poll(() => listRoutes('a'), WAIT).toEqual([]);
    expect(lan.ip('a', 'route get 198.51.100.1')).toContain('via 10.9.0.9');
  });
});

it('keeps running with dont_track_primary and no_track while all links are down', async () => {
  const { lan, startMaster } = createLan();
  for (const link of ['eth1', 'eth2']) lan.unplug('a', link);
  const a = await startMaster(`dont_track_primary: true,
    vips: [10.9.0.100, { address: 10.9.1.100, no_track: true }],
    routes: [{ destination: 192.0.2.0/24, interface: eth2, no_track: true }]`);
  expect([lan.hasAddress('a', '10.9.0.100'), lan.hasAddress('a', '10.9.1.100')]).toEqual([true, true]);
  reconfigure(a, 'dont_track_primary: true, vips: [10.9.0.100, 10.9.1.100]');
  expect((await a.waitForState('FAULT')).cause).toBe('VIP interface eth2 is down');
  reconfigure(a, VIP);
  await waitUntil('the own link counts again', () => a.instance()?.cause === 'interface eth1 is down');
});

it('renames the virtual MAC interface of a MASTER without a failover', async () => {
  const { lan, startMaster } = createLan();
  const a = await startMaster(`${VIP}, virtual_mac: { enabled: true }`);
  a.transitions.length = 0;
  reconfigure(a, `${VIP}, virtual_mac: { enabled: true, name: front0 }`);
  const listLinks = () => lan.ip('a', '-br address show type macvlan').trim().split(/\s+/).slice(0, 3);
  await expect.poll(listLinks, WAIT).toEqual(['front0@eth1', 'UP', '10.9.0.100/32']);
  lan.exec('b', 'ping', '-c1', '-W5', '10.9.0.100');
  expect([a.transitions, a.lines.filter((line) => line.startsWith('<3>'))]).toEqual([[], []]);
});

import { describe, expect, it } from 'vitest';
import { IpvsSettings } from '../../../src/agent/ipvs/ipvs-settings.ts';
import { KernelError } from '../../../src/agent/kernel/kernel-error.ts';
import { buildSyncDaemons } from '../../../src/agent/table/sync-daemons.ts';
import type { SyncDaemon } from '../../../src/model/table/ipvs.ts';
import { FakeHost } from '../fake-host.ts';
import { FakeFirewall } from '../kernel/fakes/fake-firewall.ts';
import { FakeIpvs } from '../kernel/fakes/fake-ipvs.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';

/** The kernel limits maxlen to the payload of a UDP datagram (net/netfilter/ipvs/ip_vs_sync.c). */
class RoundingIpvs extends FakeIpvs {
  readonly log: string[] = [];

  override async daemons(): Promise<readonly SyncDaemon[]> {
    return (await super.daemons()).map((daemon) => ({ ...daemon, maxlen: Math.min(daemon.maxlen, 65_507) }));
  }

  override async startDaemon(daemon: SyncDaemon): Promise<void> {
    this.log.push(`start ${daemon.role} ${daemon.interface} ${daemon.maxlen}`);
    return super.startDaemon(daemon);
  }

  override async stopDaemon(role: SyncDaemon['role']): Promise<void> {
    this.log.push(`stop ${role}`);
    return super.stopDaemon(role);
  }
}

const configWith = (top = '') => storedConfig(webTopology({ ports: [80], top })).config;
const STARTED = ['start master eth1 64', 'start backup eth1 32768'];

describe('the sync daemons', () => {
  it('start once, and are adopted by the next agent', async () => {
    const ipvs = new RoundingIpvs();
    const first = new IpvsSettings(ipvs, new FakeFirewall(), new FakeHost());
    for (let round = 0; round < 3; round++) expect(await first.reconcile(configWith(), 'lb1')).toEqual([]);
    expect(await new IpvsSettings(ipvs, new FakeFirewall(), new FakeHost()).reconcile(configWith(), 'lb1')).toEqual([]);
    expect(ipvs.log).toEqual(STARTED);
  });

  it('start once if the kernel lowers their message size', async () => {
    const ipvs = new RoundingIpvs();
    const settings = new IpvsSettings(ipvs, new FakeFirewall(), new FakeHost());
    for (let round = 0; round < 2; round++) await settings.reconcile(configWith('sync: { maxlen: 65515 }'), 'lb1');
    expect(ipvs.log).toEqual(['start master eth1 65515', 'start backup eth1 65515']);
  });

  it.each([
    ['backup', { maxlen: 1_024 }, true],
    ['backup', { port: 8849 }, true],
    ['backup', { group: '224.0.0.82' }, true],
    ['backup', { maxlen: 65_000, ttl: 9 }, false],
    ['master', { maxlen: 1_472 }, true],
    ['master', { port: 8849 }, true],
    ['master', { ttl: 9 }, true],
  ])('found running as %s with %j are replaced: %s', async (role, difference, isReplaced) => {
    const ipvs = new RoundingIpvs();
    for (const daemon of buildSyncDaemons(configWith(), 'lb1'))
      await ipvs.startDaemon(daemon.role === role ? { ...daemon, ...difference } : daemon);
    await new IpvsSettings(ipvs, new FakeFirewall(), new FakeHost()).reconcile(configWith(), 'lb1');
    expect(ipvs.log.slice(2)).toEqual(isReplaced ? [`stop ${role}`, STARTED.find((line) => line.includes(role))] : []);
  });

  it('restart when their parameters change, and stop when sync is disabled', async () => {
    const ipvs = new RoundingIpvs();
    const settings = new IpvsSettings(ipvs, new FakeFirewall(), new FakeHost());
    await settings.reconcile(configWith(), 'lb1');
    await settings.reconcile(configWith('sync: { maxlen: 256 }'), 'lb1');
    expect(ipvs.log.slice(2)).toEqual(['stop master', 'start master eth1 256']);
    await settings.reconcile(configWith('sync: { enabled: false }'), 'lb1');
    expect(await ipvs.daemons()).toEqual([]);
  });

  it('are reported as both running, one running, none running, or not needed', async () => {
    const ipvs = new RoundingIpvs();
    const settings = new IpvsSettings(ipvs, new FakeFirewall(), new FakeHost());
    await settings.reconcile(configWith(), 'lb1');
    expect(settings.sync).toEqual({ interface: 'eth1', id: 51, sends: true, hears: true });
    await ipvs.stopDaemon('backup');
    ipvs.startDaemon = () => Promise.reject(new Error('no such device'));
    expect(await settings.reconcile(configWith(), 'lb1')).toEqual(['no such device']);
    expect(settings.sync).toMatchObject({ sends: true, hears: false });
    await ipvs.stopDaemon('master');
    await settings.reconcile(configWith(), 'lb1');
    expect(settings.sync).toMatchObject({ sends: false, hears: false });
    await settings.reconcile(configWith('sync: { enabled: false }'), 'lb1');
    expect(settings.sync).toBeNull();
  });

  it('restart after another program has stopped them', async () => {
    const ipvs = new RoundingIpvs();
    const settings = new IpvsSettings(ipvs, new FakeFirewall(), new FakeHost());
    await settings.reconcile(configWith(), 'lb1');
    await ipvs.stopDaemon('backup');
    await settings.reconcile(configWith(), 'lb1');
    expect((await ipvs.daemons()).map(({ role }) => role)).toEqual(['master', 'backup']);
  });
});

it('sets only the configured timeouts', async () => {
  const ipvs = new FakeIpvs();
  await new IpvsSettings(ipvs, new FakeFirewall(), new FakeHost()).reconcile(
    configWith('ipvs: { timeouts: { tcp: 20m } }'),
    'lb1',
  );
  expect(await ipvs.timeouts()).toEqual({ tcpMs: 1_200_000, tcpFinMs: 120_000, udpMs: 300_000 });
});

it("resets timeouts removed from the configuration to the kernel's defaults, and keeps those set by other programs", async () => {
  const ipvs = new FakeIpvs();
  const settings = new IpvsSettings(ipvs, new FakeFirewall(), new FakeHost());
  await settings.reconcile(configWith('ipvs: { timeouts: { tcp: 20m, tcp_fin: 10s } }'), 'lb1');
  await ipvs.setTimeouts({ tcpMs: null, tcpFinMs: null, udpMs: 7_000 });
  await settings.reconcile(configWith('ipvs: { timeouts: { tcp: 20m } }'), 'lb1');
  expect(await ipvs.timeouts()).toEqual({ tcpMs: 1_200_000, tcpFinMs: 120_000, udpMs: 7_000 });
  await settings.reconcile(configWith(), 'lb1');
  expect(await ipvs.timeouts()).toEqual({ tcpMs: 900_000, tcpFinMs: 120_000, udpMs: 7_000 });
  await ipvs.setTimeouts({ tcpMs: 60_000, tcpFinMs: null, udpMs: null });
  await settings.reconcile(configWith(), 'lb1');
  expect(await ipvs.timeouts()).toMatchObject({ tcpMs: 60_000 });
});

it('reports a firewall error and still applies the other settings', async () => {
  const firewall = new FakeFirewall();
  firewall.failure = new KernelError({ operation: 'mark packets', target: '', errno: 0, detail: 'no firewall' });
  const marked = webTopology({ ports: [80], listen: '[10.77.1.100:80]', service: '    fwmark: 6\n' });
  const ipvs = new RoundingIpvs();
  expect(await new IpvsSettings(ipvs, firewall, new FakeHost()).reconcile(storedConfig(marked).config, 'lb1')).toEqual([
    'cannot mark packets: no firewall',
  ]);
  expect(ipvs.log).toEqual(STARTED);
});

it('moves the sync daemons to the tunnel and back, and restarts them if the tunnel was deleted', async () => {
  const [ipvs, firewall, host] = [new RoundingIpvs(), new FakeFirewall(), new FakeHost()];
  host.runShell = async (script) => {
    const isCreated = script.includes('ip link add');
    ipvs.log.push(isCreated ? 'create' : 'delete');
    [host.missing, host.addresses] = isCreated
      ? [[], [{ device: 'lvs-sync', address: '169.254.81.1' }]]
      : [['lvs-sync'], []];
    return { status: 0 };
  };
  const settings = new IpvsSettings(ipvs, firewall, host);
  const apply = async (top) => {
    expect(await settings.reconcile(configWith(top), 'lb1')).toEqual([]);
    return ipvs.log.splice(0);
  };
  const [unicast, stops] = ['sync: { transport: unicast }', ['stop master', 'stop backup']];
  const created = [...stops, 'create', 'start master lvs-sync 64', 'start backup lvs-sync 32768'];
  await apply('');
  expect([await apply(unicast), await apply(unicast)]).toEqual([created, []]);
  expect([firewall.syncChannels, firewall.peerRules.map(({ verdict }) => verdict)]).toEqual([
    [],
    ['return', 'drop', 'return', 'drop'],
  ]);
  host.addresses = [];
  expect(await apply(unicast)).toEqual(created);
  expect([await apply(''), firewall.peerRules]).toEqual([[...stops, 'delete', ...STARTED], []]);
});

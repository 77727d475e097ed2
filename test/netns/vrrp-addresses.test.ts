/**
 * Tests IPv4 and IPv6 VIPs in the real kernel: their placement, source address selection, and restoration after
 * removal.
 */
// @module-tag root

import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { InstanceConfig } from '../../src/model/config/vrrp-instance.ts';
import { address, configuration, instance, instance6, vip } from '../agent/vrrp/protocol/config-fixtures.ts';
import { retryBecause } from '../retry.ts';
import { waitUntil } from '../wait.ts';
import { VrrpAgent } from './vrrp/agent.ts';
import { HIGH_PRIORITY, VrrpLan } from './vrrp/lan.ts';
import type { PacketCapture } from './vrrp/packet-capture.ts';

let lan: VrrpLan;
let capture: PacketCapture;
const QUICK = { advertIntervalMs: 250 };

beforeEach(async () => {
  lan = new VrrpLan();
  lan.addHost('a', { eth1: ['10.9.0.1', 'fd09::1'], eth2: ['10.9.1.1', 'fd19::1'] });
  lan.addHost('b', { eth1: ['10.9.0.2', 'fd09::2'], eth2: ['10.9.1.2', 'fd19::2'] });
  capture = await lan.startCapture();
});
afterEach(() => lan.close());

async function startMaster(config: InstanceConfig): Promise<VrrpAgent> {
  const a = await new VrrpAgent(lan, 'a', configuration([config])).start().connect();
  await a.waitForState('MASTER');
  return a;
}

/** Returns the `ip addr` line for an address of host a. */
function showAddress(text: string): string {
  const lines = lan.ip('a', '-o addr show').split('\n');
  return lines.find((line) => line.includes(` ${text}/`)) ?? 'address not found';
}

describe.each([
  {
    family: 'IPv4',
    make: instance,
    own: '10.9.0.1',
    elsewhere: '10.9.0.9',
    vips: ['10.9.0.100', '10.9.0.101'],
    extra: '10.9.1.100',
  },
  {
    family: 'IPv6',
    make: instance6,
    own: 'fd09::1',
    elsewhere: 'fd09::9',
    vips: ['fe80::100', 'fd09::100'],
    extra: 'fd19::100',
  },
])('$family', ({ make, own, elsewhere, vips, extra }) => {
  const all = [...vips, extra];
  const buildInstance = (overrides: Partial<InstanceConfig> = {}): InstanceConfig =>
    make({ ...QUICK, vips: vips.map((text) => vip(text)), extraVips: [vip(extra)], ...overrides });

  it('adds VIPs with a lifetime, usable immediately, and never selected as the source address', async () => {
    await startMaster(buildInstance());
    for (const text of all) expect(showAddress(text)).toMatch(/ valid_lft [1-3]sec /);
    for (const text of all) expect(showAddress(text)).not.toContain('tentative');
    expect(lan.ip('a', `route get ${elsewhere}`)).toContain(` src ${own} `);
  });

  it('places and announces extra VIPs on the interface of their network, and does not advertise them', async () => {
    const eth2Capture = await lan.startCapture({ on: 'eth2' });
    await startMaster(buildInstance());
    expect(showAddress(extra)).toMatch(/^\d+: eth2 /);
    const seen = await waitUntil('the extra VIP is announced on eth2', () =>
      eth2Capture.announcements.find((announcement) => announcement.address === extra),
    );
    expect(seen.mac).toBe('02:00:00:00:02:01');
    for (const text of vips)
      await waitUntil(`${text} is announced on eth1`, () =>
        capture.announcements.some(({ address, mac }) => address === text && mac === '02:00:00:00:01:01'),
      );
    expect(capture.announcements.map((announcement) => announcement.address)).not.toContain(extra);
    await capture.next(own, 0);
    const adverts = capture.adverts.map(({ addresses }) => addresses.join());
    expect(new Set(adverts)).toEqual(new Set([vips.join()]));
  });

  it(
    'restores and announces externally deleted VIPs within 100 ms',
    retryBecause('asserts a 100 ms deadline'),
    async () => {
      await startMaster(buildInstance());
      for (const [text, on] of [
        [vips[1], 'eth1'],
        [extra, 'eth2'],
      ] as const) {
        const sinceMs = Date.now();
        lan.ip('a', `addr del ${showAddress(`${text}`).split(/\s+/)[3]} dev ${on}`);
        await waitUntil(`${text} is back`, () => lan.hasAddress('a', `${text}`), 100);
        if (on === 'eth1')
          await waitUntil('the VIP is announced', () =>
            capture.announcements.find((seen) => seen.address === text && seen.atMs >= sinceMs),
          );
      }
    },
  );

  it(
    "does not fail over when a network manager briefly removes the director's own address",
    retryBecause('fails if the machine stalls for 200 ms'),
    async () => {
      const a = await startMaster(buildInstance());
      const b = await new VrrpAgent(lan, 'b', configuration([buildInstance()])).start().connect();
      await b.waitForState('BACKUP');
      const [prefix, overrides] = own.includes(':') ? ['64', ' nodad'] : ['24', ''];
      const restoreCommand = `ip addr add ${own}/${prefix} dev eth1${overrides}`;
      for (const text of [own, vips[1], own]) {
        const line = showAddress(`${text}`).split(/\s+/)[3];
        // The priority keeps the gap short on a loaded machine.
        const script = `ip addr del ${line} dev eth1; sleep 0.05; ${text === own ? restoreCommand : ':'}`;
        lan.exec('a', ...HIGH_PRIORITY, 'sh', '-c', script);
        await capture.next(own, Date.now());
      }
      await waitUntil('the VIPs are present', () => all.every((text) => lan.hasAddress('a', text)));
      expect(a.transitions.at(-1)?.to).toBe('MASTER');
      expect(b.transitions.map(({ to }) => to)).not.toContain('MASTER');
      lan.ip('a', `addr del ${own}/${prefix} dev eth1`);
      await a.waitForState('FAULT');
      await b.waitForState('MASTER');
    },
  );

  it('restores VIPs on another interface after that interface was down', async () => {
    const a = await startMaster(buildInstance());
    lan.ip('a', 'link set eth2 down');
    lan.ip('a', 'link set eth2 up');
    await waitUntil('the extra VIP is back', () => lan.hasAddress('a', extra));
    await capture.next(own, Date.now());
    expect([a.instance()?.state, lan.hasAddress('a', extra)]).toEqual(['MASTER', true]);
  });

  it('keeps the VIPs across a process restart, without a failover', async () => {
    const a = await startMaster(buildInstance({ advertIntervalMs: 1000 }));
    const b = await new VrrpAgent(lan, 'b', configuration([buildInstance({ advertIntervalMs: 1000 })]))
      .start()
      .connect();
    await b.waitForState('BACKUP');
    const fromMs = (await capture.next(own, 0)).atMs;
    await a.signal('SIGKILL');
    a.start();
    await a.connect();
    await a.waitForState('MASTER');
    const untilMs = (await capture.next(own, Date.now() + 2500)).atMs;
    expect(capture.longestGapMs(fromMs, untilMs)).toBeLessThan(3600);
    expect(b.transitions.map(({ to }) => to)).not.toContain('MASTER');
    for (const text of all) expect(lan.hasAddress('a', text)).toBe(true);
  });

  it("updates a neighbour's cache entry for the VIP after a failover", async () => {
    lan.addHost('c', { eth1: [elsewhere] });
    const text = vips[1] ?? '';
    const config = configuration([buildInstance()]);
    const a = await new VrrpAgent(lan, 'a', config).start().connect();
    await a.waitForState('MASTER');
    const b = await new VrrpAgent(lan, 'b', config).start().connect();
    await b.waitForState('BACKUP');
    const showNeighbour = (): string => lan.ip('c', `neigh show ${text} dev eth1`);
    lan.ip('c', `neigh replace ${text} lladdr 02:00:00:00:01:01 dev eth1 nud stale`);
    await a.signal('SIGKILL');
    await b.waitForState('MASTER');
    await waitUntil(
      () => `the neighbour has the new MAC; its entry: ${showNeighbour()}`,
      () => showNeighbour().includes('02:00:00:00:01:02'),
    );
  });
});

describe('VIP settings', () => {
  it('applies the configured label, scope, broadcast, prefix and interface', async () => {
    const vips = [
      vip('10.9.0.100', { label: 'eth1:web' }),
      vip('10.9.0.101', { scope: 'link', broadcast: address('10.9.0.255') }),
      vip('192.0.2.77', { interface: 'eth2', prefixLength: 24 }),
      vip('192.0.2.1', { interface: 'lo', scope: 'host' }),
    ];
    await startMaster(instance({ ...QUICK, vips }));
    expect(showAddress('10.9.0.100')).toMatch(/eth1 .*\/32 scope global dynamic eth1:web/);
    expect(showAddress('10.9.0.101')).toMatch(/eth1 .*\/32 brd 10\.9\.0\.255 scope link dynamic eth1/);
    expect(showAddress('192.0.2.77')).toMatch(/eth2 .*\/24 scope global dynamic eth2/);
    expect(showAddress('192.0.2.1')).toMatch(/lo .*\/32 scope host dynamic lo/);
  });

  it('adds IPv6 VIPs as nodad and deprecated, on the configured interface', async () => {
    lan.exec('a', 'sysctl', '-qw', 'net.ipv6.conf.all.accept_dad=1', 'net.ipv6.conf.eth2.accept_dad=1');
    await startMaster(instance6({ ...QUICK, vips: [vip('fd09::100', { interface: 'eth2' }), vip('fd09::101', { prefixLength: 64 })] })); // biome-ignore format: short
    expect(showAddress('fd09::100')).toMatch(/eth2 .*\/128 scope global nodad deprecated dynamic .*preferred_lft 0sec/);
    expect(showAddress('fd09::101')).toMatch(/eth1 .*\/64 scope global nodad deprecated dynamic .*preferred_lft 0sec/);
  });
});

describe('IPv6 multicast on a director with only a link-local address', () => {
  beforeEach(() => {
    for (const host of ['a', 'b']) lan.ip(host, `addr del fd09::${host === 'a' ? 1 : 2}/64 dev eth1`);
  });
  const config = configuration([instance6({ ...QUICK, transport: 'multicast' })]);

  it('elects a MASTER, hands over, and advertises only from link-local addresses', async () => {
    const a = await new VrrpAgent(lan, 'a', config).start().connect();
    await a.waitForState('MASTER');
    const b = await new VrrpAgent(lan, 'b', config).start().connect();
    await b.waitForState('BACKUP');
    await waitUntil('b knows the MASTER', () => b.instance()?.master === lan.linkLocal('a'));
    expect(b.instance()?.dropped).toEqual({});
    await a.stopPermanently();
    await b.waitForState('MASTER');
    await waitUntil('the VIP has moved', () => lan.hasAddress('b', 'fd09::100') && !lan.hasAddress('a', 'fd09::100'));
    await capture.next(lan.linkLocal('b'), 0);
    expect(new Set(capture.adverts.map(({ source }) => source))).toEqual(
      new Set([lan.linkLocal('a'), lan.linkLocal('b')]),
    );
  });

  it('is in FAULT without a link-local address, and uses one when it appears', async () => {
    lan.ip('a', `addr del ${lan.linkLocal('a')}/64 dev eth1`);
    const a = await new VrrpAgent(lan, 'a', config).start().connect();
    const fault = await a.waitForState('FAULT');
    expect(fault.cause).toBe('interface eth1 has no link-local IPv6 address');
    lan.exec('a', 'sysctl', '-qw', 'net.ipv6.conf.eth1.accept_dad=1', 'net.ipv6.conf.all.accept_dad=1');
    lan.ip('a', 'addr add fe80::77/64 dev eth1'); // The address is tentative at first.
    await a.waitForState('MASTER');
    await capture.next('fe80::77', 0);
    expect(lan.hasAddress('a', 'fd09::100')).toBe(true);
    lan.ip('a', 'addr del fe80::77/64 dev eth1');
    await a.waitForState('FAULT');
    await waitUntil('the VIP is gone', () => !lan.hasAddress('a', 'fd09::100'));
  });

  it('recovers after link down, once the kernel has recreated the link-local address', async () => {
    const a = await new VrrpAgent(lan, 'a', config).start().connect();
    await a.waitForState('MASTER');
    lan.ip('a', 'link set eth1 down');
    await a.waitForState('FAULT');
    lan.ip('a', 'link set eth1 up');
    await a.waitForState('MASTER');
    await waitUntil('the VIP is back', () => lan.hasAddress('a', 'fd09::100'));
  });
});

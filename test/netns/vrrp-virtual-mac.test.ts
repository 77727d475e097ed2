/** Tests virtual MAC addresses on real interfaces: what neighbours learn, and what remains after failures and stops. */
// @module-tag root
// @module-tag keepalived

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { buildBaseInterfaceSysctls } from '../../src/controller/host/desired/virtual-mac.ts';
import type { InstanceConfig } from '../../src/model/config/vrrp-instance.ts';
import { configuration, instance, instance6, vip } from '../agent/vrrp/protocol/config-fixtures.ts';
import { retryBecause } from '../retry.ts';
import { waitUntil } from '../wait.ts';
import { VrrpAgent } from './vrrp/agent.ts';
import { VrrpLan } from './vrrp/lan.ts';
import type { PacketCapture } from './vrrp/packet-capture.ts';

const QUICK = { advertIntervalMs: 250 };
const BASE = { enabled: true, transmitFrom: 'base' } as const;
const VIRTUAL = { enabled: true, transmitFrom: 'virtual' } as const;

const FAMILIES = [
  {
    family: 'IPv4',
    make: instance,
    vip: '10.9.0.100',
    device: 'vrrp.51',
    mac: '00:00:5e:00:01:33',
    neighbour: '10.9.0.9',
    ping: ['ping', '-n'],
  },
  {
    family: 'IPv6',
    make: instance6,
    vip: 'fd09::100',
    device: 'vrrp6.51',
    mac: '00:00:5e:00:02:33',
    neighbour: 'fd09::9',
    ping: ['ping', '-6', '-n'],
  },
];

let lan: VrrpLan;
let capture: PacketCapture;

beforeEach(async () => {
  lan = new VrrpLan();
  lan.addHost('a', { eth1: ['10.9.0.1', 'fd09::1'] });
  lan.addHost('b', { eth1: ['10.9.0.2', 'fd09::2'] });
  lan.addHost('c', { eth1: ['10.9.0.9', 'fd09::9'] });
  capture = await lan.startCapture();
});
afterEach(() => lan.close());

/** Sets the sysctls that `apply` would set, and returns the VRRP process, not yet started. */
function prepareDirector(host: string, config: InstanceConfig): VrrpAgent {
  const sysctls = buildBaseInterfaceSysctls([{ instance: config, speaker: { interface: 'eth1' } }]);
  lan.exec(host, 'sysctl', '-qw', ...Object.entries(sysctls).map(([key, value]) => `${key}=${value}`));
  return new VrrpAgent(lan, host, configuration([config]));
}

const showLink = (host: string, name: string): string => {
  try {
    return lan.ip(host, `-d -o link show ${name}`);
  } catch {
    return '';
  }
};

describe.each(FAMILIES)('$family', ({ make, vip: text, device, mac, ping }) => {
  const showNeighbour = (): string => lan.ip('c', `neigh show ${text} dev eth1`);
  const buildInstance = (overrides: Partial<InstanceConfig> = {}): InstanceConfig =>
    make({ ...QUICK, virtualMac: BASE, vips: [vip(text)], ...overrides });

  /** Returns whether the VIP answers a single ping. */
  const answersPing = (): boolean => {
    try {
      return lan.exec('c', ...ping, '-c', '1', '-W', '1', text).includes('1 received');
    } catch {
      return false;
    }
  };

  it('gives neighbours the virtual MAC, which does not change on failover', async () => {
    const [a, b] = [prepareDirector('a', buildInstance()), prepareDirector('b', buildInstance())];
    await (await a.start().connect()).waitForState('MASTER');
    await (await b.start().connect()).waitForState('BACKUP');
    expect(a.instance()?.virtualMac).toEqual({ interface: device, mac });
    expect(showLink('a', device)).toMatch(/<[^>]*\bUP\b.* macvlan mode vepa .*addrgenmode none/);
    expect(showLink('b', device)).not.toMatch(/<[^>]*\bUP\b/);
    expect(answersPing()).toBe(true);
    expect(showNeighbour()).toContain(` lladdr ${mac} `);
    const changes = lan.spawn('c', ['ip', 'monitor', 'neigh', 'dev', 'eth1']);
    const lines: string[] = [];
    changes.stdout?.on('data', (bytes: Buffer) => lines.push(...bytes.toString().split('\n')));
    await a.signal('SIGKILL');
    await b.waitForState('MASTER');
    await waitUntil('b answers', answersPing);
    // The director's own neighbour requests must not use the VIP as their source.
    lan.ip('b', 'neigh flush dev eth1');
    await waitUntil('b still answers', answersPing);
    expect(showNeighbour()).toContain(` lladdr ${mac} `);
    expect(lines.filter((line) => line.startsWith(`${text} `) && !line.includes(mac))).toEqual([]);
    const announcements = capture.announcements.filter(({ address }) => address === text);
    expect(new Set(announcements.map((announcement) => announcement.mac))).toEqual(new Set([mac]));
  });

  it('sets the sysctls of the virtual interface, which answers only for its own addresses', async () => {
    const a = prepareDirector('a', buildInstance());
    for (const key of ['rp_filter', 'arp_filter']) lan.exec('a', 'sysctl', '-qw', `net.ipv4.conf.default.${key}=1`);
    await (await a.start().connect()).waitForState('MASTER');
    const setting = (key: string): string => lan.exec('a', 'sysctl', '-n', `net.ipv4.conf.${device.replace('.', '/')}.${key}`).trim(); // biome-ignore format: short
    expect(['rp_filter', 'arp_filter', 'arp_ignore'].map(setting)).toEqual(['2', '0', '1']);
    expect(answersPing()).toBe(true);
    const own = text.replace(/100$/, '1');
    lan.exec('c', ...ping, '-c', '1', '-W', '2', own);
    expect(lan.ip('c', `neigh show ${own} dev eth1`)).toContain(' lladdr 02:00:00:00:01:01 ');
    expect(lan.ip('a', `-o addr show dev ${device}`).trim().split('\n')).toEqual([
      expect.stringContaining(` ${text}/`),
    ]);
  });

  it.each([
    ['base', '02:00:00:00:01:01'],
    ['virtual', mac],
  ] as const)('sends advertisements from the %s MAC, including priority 0', async (transmitFrom, from) => {
    const config = buildInstance({
      transport: 'multicast',
      virtualMac: { enabled: true, transmitFrom },
      ...withMulticastSources(make),
    });
    const [a, b] = [prepareDirector('a', config), prepareDirector('b', config)];
    await (await a.start().connect()).waitForState('MASTER');
    await (await b.start().connect()).waitForState('BACKUP');
    await waitUntil('b knows the MASTER', () => b.instance()?.master != null);
    await a.stopPermanently();
    await b.waitForState('MASTER');
    await waitUntil(
      'b advertises',
      () => capture.adverts.some(({ mac: buildInstance }) => buildInstance !== capture.adverts[0]?.mac) || from === mac,
    );
    const source = capture.adverts[0]?.source;
    const output = capture.adverts.filter((advert) => advert.source === source);
    expect(output.at(-1)?.priority).toBe(0);
    expect(new Set(output.map((advert) => advert.mac))).toEqual(new Set([from]));
    expect(new Set(output.map(({ checksum }) => checksum))).toEqual(new Set(['pseudo-header']));
    expect(showLink('a', device)).toBe('');
  });

  it('resolves a split brain between two MASTERs that advertise from the same MAC', async () => {
    const config = buildInstance({ transport: 'multicast', virtualMac: VIRTUAL, ...withMulticastSources(make) });
    const [a, b] = [prepareDirector('a', config), prepareDirector('b', config)];
    await (await a.start().connect()).waitForState('MASTER');
    await (await b.start().connect()).waitForState('BACKUP');
    lan.cut('a');
    await b.waitForState('MASTER');
    expect(a.instance()?.state).toBe('MASTER');
    lan.heal('a');
    await b.waitForState('BACKUP');
    expect([a.instance()?.state, b.instance()?.dropped]).toEqual(['MASTER', {}]);
    await waitUntil('the VIP answers', answersPing);
  });

  it(
    'restores the interface immediately when it is externally deleted, set down or changed',
    retryBecause('asserts a 100 ms deadline'),
    async () => {
      const a = prepareDirector('a', buildInstance());
      await (await a.start().connect()).waitForState('MASTER');
      lan.ip('a', `link del ${device}`);
      await waitUntil(
        'the VIP is restored',
        () => showLink('a', device).includes(' UP') && lan.hasAddress('a', text),
        100,
      );
      expect(answersPing()).toBe(true);
      lan.ip('a', `link set ${device} down`);
      await waitUntil(
        'the interface is up',
        () => /<[^>]*\bUP\b/.test(showLink('a', device)) && lan.hasAddress('a', text),
        300,
      );
      expect(answersPing()).toBe(true);
      lan.ip('a', `link set ${device} down`);
      lan.ip('a', `link set ${device} address 02:00:00:00:09:09`);
      await waitUntil(
        'the virtual MAC is restored',
        () => showLink('a', device).includes(mac) && lan.hasAddress('a', text),
        300,
      );
      await waitUntil('the VIP answers', answersPing);
      expect(a.transitions.map(({ to }) => to)).toEqual(['MASTER']);
    },
  );

  it('keeps the interface across a restart, and loses no ping', async () => {
    const slow = buildInstance({ advertIntervalMs: 1000 });
    const [a, b] = [prepareDirector('a', slow), prepareDirector('b', slow)];
    await (await a.start().connect()).waitForState('MASTER');
    await (await b.start().connect()).waitForState('BACKUP');
    const index = showLink('a', device).split(':')[0];
    const pings = lan.spawn('c', [...ping, '-i', '0.05', '-c', '60', text]);
    let output = '';
    pings.stdout?.on('data', (bytes: Buffer) => (output += bytes.toString()));
    await waitUntil('ping gets replies', () => output.includes('icmp_seq=5'));
    await a.signal('SIGKILL');
    await (await a.start().connect()).waitForState('MASTER');
    await waitUntil('ping prints its summary', () => output.includes('received'));
    expect(output).toMatch(/60 received/);
    expect(showLink('a', device).split(':')[0]).toBe(index);
    expect(b.transitions.map(({ to }) => to)).not.toContain('MASTER');
  });

  it('leaves an interface without addresses after a crash, and the next process removes it if it is not configured', async () => {
    const a = prepareDirector('a', buildInstance());
    await (await a.start().connect()).waitForState('MASTER');
    await a.signal('SIGKILL');
    await waitUntil('the VIP has expired', () => !lan.hasAddress('a', text));
    expect(answersPing()).toBe(false);
    expect(showLink('a', device)).toContain(mac);
    a.writeConfig(configuration([buildInstance({ virtualMac: { enabled: false, transmitFrom: 'base' } })]));
    await (await a.start().connect()).waitForState('MASTER');
    expect(showLink('a', device)).toBe('');
    await waitUntil('the VIP answers', answersPing);
    expect(showNeighbour()).toContain(' lladdr 02:00:00:00:01:01 ');
  });

  it('adds and removes the interface on configuration changes while staying MASTER', async () => {
    const plain = buildInstance({ virtualMac: { enabled: false, transmitFrom: 'base' } });
    const a = prepareDirector('a', buildInstance());
    a.writeConfig(configuration([plain]));
    await (await a.start().connect()).waitForState('MASTER');
    const change = async (config: InstanceConfig, what: string, isDone: () => boolean): Promise<void> => {
      a.writeConfig(configuration([config]));
      a.send({ type: 'config', config: configuration([config]) });
      await waitUntil(what, isDone);
    };
    await change(buildInstance(), 'the VIP is on the virtual interface', () =>
      lan.ip('a', '-o addr show').includes(`${device}    inet`),
    );
    await waitUntil('the neighbour has the virtual MAC', () => answersPing() && showNeighbour().includes(mac));
    expect(lan.ip('a', '-o addr show dev eth1')).not.toContain(` ${text}/`);
    await change(buildInstance({ vrid: 52 }), 'the old interface is removed', () => showLink('a', device) === '');
    await a.waitForState('MASTER');
    await waitUntil(
      'the neighbour has the new virtual MAC',
      () => answersPing() && showNeighbour().includes(mac.replace(/33$/, '34')),
    );
    await change(
      { ...plain, vrid: 52 },
      'no interface is left',
      () => showLink('a', device.replace('51', '52')) === '',
    );
    await waitUntil(
      'the neighbour has the base MAC',
      () => answersPing() && showNeighbour().includes('02:00:00:00:01:01'),
    );
  });

  it('stays in FAULT while another interface has the name or the MAC, leaves it alone, and then recovers', async () => {
    const a = prepareDirector('a', buildInstance());
    lan.ip('a', `link add link eth1 name ${device} address 02:00:00:00:09:09 type macvlan mode private`);
    await (await a.start().connect()).waitForState('FAULT');
    expect(a.instance()?.cause).toBe(`interface ${device} already exists and was not created by lvs-agent`);
    expect(showLink('a', device)).toContain('02:00:00:00:09:09');
    lan.ip('a', `link set ${device} address ${mac} name other up`);
    await waitUntil(
      'the MAC conflict is reported',
      () => a.instance()?.cause === `interface other already uses the virtual MAC ${mac}`,
    );
    lan.ip('a', 'link del other');
    await a.waitForState('MASTER');
    await waitUntil('the VIP answers', answersPing);
  });

  it('follows the base interface down and up', async () => {
    const a = prepareDirector('a', buildInstance());
    await (await a.start().connect()).waitForState('MASTER');
    lan.ip('a', 'link set eth1 down');
    await a.waitForState('FAULT');
    lan.ip('a', 'link set eth1 up');
    const own = text.replace(/100$/, '1');
    if (own.includes(':')) lan.ip('a', `addr add ${own}/64 dev eth1`);
    await a.waitForState('MASTER');
    await waitUntil('the VIP answers', answersPing);
  });
});

/** IPv6 multicast is sent from the link-local address, so the configured source is cleared. */
function withMulticastSources(make: typeof instance): Partial<InstanceConfig> {
  const { speakers, family } = make();
  return family === 4 ? {} : { speakers: speakers.map((speaker) => ({ ...speaker, source: null })) };
}

describe('a pair with keepalived', () => {
  it('fails over in both directions without changing the MAC that the neighbour sees', async () => {
    const config = instance({ ...QUICK, advertIntervalMs: 1000, transport: 'multicast', virtualMac: VIRTUAL });
    const agent = prepareDirector('a', config);
    prepareDirector('b', config); // keepalived does not set arp_announce on its base interface, which would send ARP requests from the VIP.
    const path = join(lan.dir, 'keepalived.conf');
    writeFileSync(
      path,
      `global_defs {
  router_id b
}
vrrp_instance V {
  version 3
  state BACKUP
  interface eth1
  use_vmac
  virtual_router_id 51
  priority 100
  advert_int 1
  virtual_ipaddress {
    10.9.0.100/32
  }
}
`,
    );
    const pids = ['-p', join(lan.dir, 'k.pid'), '-r', join(lan.dir, 'kv.pid')];
    const keepalived = lan.spawn('b', ['keepalived', '-n', '-l', '-P', '-f', path, ...pids]);
    await waitUntil('keepalived is MASTER', () => lan.hasAddress('b', '10.9.0.100'));
    const showNeighbour = (): string => lan.ip('c', 'neigh show 10.9.0.100 dev eth1');
    const answersPing = (): boolean => {
      try {
        return lan.exec('c', 'ping', '-n', '-c', '1', '-W', '1', '10.9.0.100').includes('1 received');
      } catch {
        return false;
      }
    };
    await waitUntil('the VIP answers', answersPing);
    expect(showNeighbour()).toContain('00:00:5e:00:01:33');
    await (await agent.start().connect()).waitForState('BACKUP');
    await waitUntil('our director sees keepalived as MASTER', () => agent.instance()?.master === '10.9.0.2');
    const stopped = new Promise<void>((done) => keepalived.on('exit', () => done()));
    keepalived.kill('SIGTERM');
    await agent.waitForState('MASTER');
    await waitUntil('our director answers', answersPing);
    expect(showNeighbour()).toContain('00:00:5e:00:01:33');
    await stopped;
    lan.spawn('b', ['keepalived', '-n', '-l', '-P', '-f', path, ...pids]);
    await agent.stopPermanently();
    await waitUntil('keepalived is MASTER again', () => lan.hasAddress('b', '10.9.0.100'));
    await waitUntil('the VIP answers again', answersPing);
    expect(showNeighbour()).toContain('00:00:5e:00:01:33');
    expect(new Set(capture.adverts.map(({ mac }) => mac))).toEqual(new Set(['00:00:5e:00:01:33']));
  });
});

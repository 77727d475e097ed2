/** Tests when a virtual MAC interface exists, when it is up, and how conflicts with other interfaces are handled. */
import { describe, expect, it } from 'vitest';
import type { Link } from '../../../../src/agent/kernel/addresses.ts';
import type { InstanceConfig } from '../../../../src/model/config/vrrp-instance.ts';
import { FakeMacvlans } from '../../kernel/fakes/fake-macvlans.ts';
import { configuration, instance, vip } from '../protocol/config-fixtures.ts';
import { type Host, Segment } from './simulated-segment.ts';

const VIP = '10.9.0.100';
const MAC = '00:00:5e:00:01:33';
const virtualMac = { enabled: true, transmitFrom: 'virtual' } as const;

/** Delivers link and address events asynchronously, as the kernel does. */
class AsyncEventSegment extends Segment {
  override host(...[name, own, config, kernel, wrapDependencies = identity]: Parameters<Segment['host']>): Host {
    const afterInput = (fn: () => void) => void this.clock.setTimer(this.clock.now(), fn);
    return super.host(name, own, config, kernel, (dependencies) => wrapDependencies({ ...dependencies, afterInput }));
  }

  /** Delivers all pending events. */
  settle(): void {
    this.clock.advance(1);
  }
}

const identity: NonNullable<Parameters<Segment['host']>[4]> = (dependencies) => dependencies;

function electMaster(more: Partial<InstanceConfig> = {}): { segment: AsyncEventSegment; a: Host; b: Host } {
  const segment = new AsyncEventSegment();
  const config = configuration([instance({ virtualMac, ...more })]);
  const a = segment.host('a', '10.9.0.1', config);
  const b = segment.host('b', '10.9.0.2', config);
  for (const { frames } of [a, b])
    for (const number of [51, 52]) frames.macs.set(`vrrp.${number}`, Uint8Array.from([0, 0, 94, 0, 1, number]));
  segment.clock.advance(5000);
  expect([a.getReport().state, b.getReport().state]).toEqual(['MASTER', 'BACKUP']);
  return { segment, a, b };
}

const findLink = ({ kernel }: Host, name = 'vrrp.51'): Link | undefined =>
  kernel.links().find((linkMessage) => linkMessage.name === name);
const findInterface = ({ kernel }: Host, address = VIP): string | undefined => {
  const found = kernel.addresses().find((candidate) => candidate.address === address);
  return kernel.links().find(({ index }) => index === found?.ifindex)?.name;
};

describe('the virtual MAC interface', () => {
  it('exists on both directors and is up only on the MASTER', () => {
    const { segment, a, b } = electMaster();
    expect(findLink(a)).toMatchObject({ mac: MAC, up: true, macvlan: { baseIndex: 2, isVepa: true } });
    expect(findLink(a)?.alias).toBe('lvs-agent: virtual router 51 (IPv4) on eth1');
    expect(findLink(b)).toMatchObject({ mac: MAC, up: false });
    segment.settle();
    expect([findInterface(a), b.has(VIP)]).toEqual(['vrrp.51', false]);
    expect(a.getReport().virtualMac).toEqual({ interface: 'vrrp.51', mac: MAC });
    // Probes use the base interface. Announcements use the virtual MAC interface.
    expect([...new Set(a.frames.frames.map((frame) => frame.interface))]).toEqual(['eth1', 'vrrp.51']);
    expect(a.frames.frames.filter((frame) => frame.interface === 'vrrp.51').length).toBe(5);
    a.loop.handleMessage({ type: 'yield', instance: 'public' });
    segment.clock.advance(1000);
    expect([findLink(a)?.up, findLink(b)?.up, findInterface(b)]).toEqual([false, true, 'vrrp.51']);
  });

  it('is adopted by the next process without going down', () => {
    const { segment, a } = electMaster();
    const [index, seen] = [findLink(a)?.index, [] as boolean[]];
    a.kernel.watch({ onLink: ({ up }, change) => seen.push(up && change === 'new'), onAddress: () => {}, onLost: () => {} }); // biome-ignore format: short
    void a.loop.stop(false);
    const next = segment.host('a', '10.9.0.1', configuration([instance({ virtualMac })]), a.kernel);
    expect(next.getReport()).toMatchObject({ state: 'MASTER', cause: expect.stringContaining('adopted') });
    expect([findLink(next)?.index, findLink(next)?.up, seen]).toEqual([index, true, []]);
  });

  it('is brought down at start-up if its instance holds no VIPs', () => {
    const { segment, a, b } = electMaster();
    void a.loop.stop(false);
    a.kernel.remove({ interface: 'vrrp.51', address: VIP as never, prefixLength: 32 });
    segment.clock.advance(10_000);
    expect(b.getReport().state).toBe('MASTER');
    expect(findLink(a)?.up).toBe(true);
    const next = segment.host('a', '10.9.0.1', configuration([instance({ virtualMac })]), a.kernel);
    expect([next.getReport().state, findLink(next)?.up]).toEqual(['BACKUP', false]);
  });

  it('is removed on stop, when its instance is removed, and when the virtual MAC is disabled', () => {
    const stopped = electMaster();
    void stopped.a.loop.stop(true);
    stopped.segment.clock.advance(2000); // Long enough for the successor to advertise.
    expect([findLink(stopped.a), stopped.a.has(VIP)]).toEqual([undefined, false]);
    const { a, b } = electMaster();
    b.loop.configure(configuration([]), 'b');
    expect(findLink(b)).toBeUndefined();
    a.loop.configure(configuration([instance()]), 'a');
    expect([findLink(a), findInterface(a), a.getReport().state]).toEqual([undefined, 'eth1', 'MASTER']);
    a.loop.configure(configuration([instance({ virtualMac })]), 'a');
    expect([findLink(a)?.up, findInterface(a), a.getReport().state]).toEqual([true, 'vrrp.51', 'MASTER']);
  });

  it('is restored with its VIPs after it is deleted, brought down or changed', () => {
    const { segment, a } = electMaster();
    const announced = a.frames.frames.length;
    a.kernel.deleteLink('vrrp.51');
    segment.settle();
    expect([findLink(a)?.up, findInterface(a)]).toEqual([true, 'vrrp.51']);
    expect(a.frames.frames.length).toBeGreaterThan(announced);
    a.kernel.setLink({ ...findLink(a)!, up: false });
    segment.settle();
    expect(findLink(a)?.up).toBe(true);
    a.kernel.setLink({ ...findLink(a)!, mac: '02:00:00:00:00:99' });
    segment.settle();
    expect([findLink(a)?.mac, findLink(a)?.up, findInterface(a)]).toEqual([MAC, true, 'vrrp.51']);
    expect(a.getReport().transitions).toBe(2);
  });

  it('disappears and returns with its base interface', () => {
    const { segment, a } = electMaster();
    a.kernel.deleteLink('eth1');
    segment.settle();
    expect(findLink(a)).toBeUndefined();
    expect(a.getReport()).toMatchObject({ state: 'FAULT' });
    a.kernel.setLink({ index: 9, name: 'eth1' });
    segment.addAddress(a.kernel, 'eth1', '10.9.0.1', 24);
    segment.clock.advance(1000);
    expect(findLink(a)?.macvlan?.baseIndex).toBe(9);
    expect(a.getReport().state).toBe('BACKUP');
  });

  it('can use a macvlan as its base, although the kernel attaches it to the parent of that macvlan', () => {
    const segment = new AsyncEventSegment();
    const kernel = segment.kernel('10.9.0.1');
    kernel.setLink({ index: 2, name: 'eth1', macvlan: { baseIndex: 77, isVepa: false } });
    const macvlans = new FakeMacvlans(kernel);
    const add: FakeMacvlans['add'] = (macvlan) => {
      const error = FakeMacvlans.prototype.add.call(macvlans, macvlan);
      const made = kernel.links().find(({ name }) => name === macvlan.name);
      if (made) kernel.setLink({ ...made, macvlan: { baseIndex: 77, isVepa: true } });
      return error;
    };
    const config = configuration([instance({ virtualMac })]);
    const nested = { add, setUp: macvlans.setUp.bind(macvlans), remove: macvlans.remove.bind(macvlans), close: () => {} }; // biome-ignore format: short
    const a = segment.host('a', '10.9.0.1', config, kernel, (dependencies) => ({ ...dependencies, macvlans: nested }));
    segment.clock.advance(5000);
    expect([a.getReport().state, findLink(a)?.index]).toEqual(['MASTER', 101]);
  });
});

describe('conflicts and external changes', () => {
  it.each<[string, Partial<Link> & { name: string }, string]>([
    ['the same name', { name: 'vrrp.51' }, 'interface vrrp.51 already exists and was not created by lvs-agent'],
    [
      'the same MAC',
      { name: 'vrrp4-2-1', mac: MAC, macvlan: { baseIndex: 2, isVepa: false } },
      `interface vrrp4-2-1 already uses the virtual MAC ${MAC}`,
    ],
  ])('another interface with %s causes FAULT until it is removed, and is not changed', (_what, link, cause) => {
    const segment = new AsyncEventSegment();
    const kernel = segment.kernel('10.9.0.1');
    kernel.setLink({ index: 50, alias: 'mine', ...link });
    const a = segment.host('a', '10.9.0.1', configuration([instance({ virtualMac })]), kernel);
    segment.clock.advance(10_000);
    expect(a.getReport()).toMatchObject({ state: 'FAULT', cause });
    expect(a.lines.filter((line) => line.startsWith('error')).length).toBe(1);
    void a.loop.stop(true);
    expect(kernel.links().find(({ index }) => index === 50)).toMatchObject({ alias: 'mine', up: true });
    const next = segment.host('a', '10.9.0.1', configuration([instance({ virtualMac })]), kernel);
    kernel.deleteLink(link.name);
    segment.clock.advance(10_000);
    expect([next.getReport().state, findInterface(next)]).toEqual(['MASTER', 'vrrp.51']);
  });

  it('another interface with the MAC causes no fault if ours is already up or the other is down', () => {
    const { segment, a, b } = electMaster();
    const other = { index: 50, name: 'other', mac: MAC, macvlan: { baseIndex: 2, isVepa: false } };
    a.kernel.setLink(other);
    b.kernel.setLink({ ...other, up: false });
    segment.clock.advance(1000);
    expect([a.getReport().state, b.getReport().state]).toEqual(['MASTER', 'BACKUP']);
  });

  it('a kernel without macvlan support causes FAULT with a clear reason', () => {
    const segment = new AsyncEventSegment();
    const kernel = segment.kernel('10.9.0.1');
    const macvlans = new FakeMacvlans(kernel);
    macvlans.isSupported = false;
    const config = configuration([instance({ virtualMac })]);
    const a = segment.host('a', '10.9.0.1', config, kernel, (dependencies) => ({ ...dependencies, macvlans }));
    segment.clock.advance(10_000);
    const cause = 'cannot create interface vrrp.51 on eth1: the kernel does not support macvlan (ENOTSUP)';
    expect(a.getReport()).toMatchObject({ state: 'FAULT', cause });
    expect(a.has(VIP)).toBe(false);
  });

  it('an address added to the virtual MAC interface does not count as a network of the host', () => {
    const { segment, a } = electMaster();
    segment.addAddress(a.kernel, 'vrrp.51', '10.9.7.1', 24);
    const vips = [vip(VIP), vip('10.9.7.100')];
    a.loop.configure(configuration([instance({ virtualMac, vips })]), 'a');
    segment.clock.advance(1000);
    expect([findInterface(a), findInterface(a, '10.9.7.100'), a.getReport().state]).toEqual([
      'vrrp.51',
      'vrrp.51',
      'MASTER',
    ]);
    a.loop.configure(configuration([instance({ vips })]), 'a');
    expect(findInterface(a, '10.9.7.100')).toBe('eth1');
  });
});

describe('advertisements', () => {
  const sentBy = (segment: Segment, host: string): string[] =>
    segment.lan.sent.filter((sentPacket) => sentPacket.host === host).map(({ destination }) => destination);

  it('are sent once, from either the virtual or the base interface', () => {
    for (const transmitFrom of ['virtual', 'base'] as const) {
      const { segment } = electMaster({ transport: 'multicast', virtualMac: { enabled: true, transmitFrom } });
      segment.lan.sent.length = 0;
      segment.clock.advance(3000);
      expect(sentBy(segment, 'a')).toEqual(['224.0.0.18', '224.0.0.18', '224.0.0.18']);
    }
  });
});

describe('a VRID change', () => {
  it('moves the VIPs to the new MAC and announces them', () => {
    const { segment, a, b } = electMaster();
    const after = configuration([instance({ virtualMac, vrid: 52 })]);
    b.loop.handleMessage({
      type: 'holds',
      holds: [{ instance: 'public', reason: 'x', untilMs: null, endsAlone: false }],
    });
    b.loop.configure(after, 'b');
    segment.clock.advance(20_000);
    a.frames.frames.length = 0;
    const gone: string[] = [];
    a.kernel.watch({
      onLink: () => {},
      onAddress: ({ ifindex }, change) => {
        if (change === 'deleted' && !hasVipElsewhere(a, ifindex)) gone.push(VIP);
      },
      onLost: () => {},
    });
    a.loop.configure(after, 'a');
    expect([findInterface(a), findLink(a), findLink(a, 'vrrp.52')?.up]).toEqual(['vrrp.52', undefined, true]);
    expect(gone).toEqual([]);
    expect(a.frames.frames.map((frame) => frame.interface)).toEqual(Array.from({ length: 5 }, () => 'vrrp.52'));
    segment.clock.advance(6000);
    expect(a.frames.frames.length).toBe(10);
    b.loop.handleMessage({ type: 'holds', holds: [] });
    segment.clock.advance(20_000);
    expect([a.getReport().state, b.getReport().state, b.getReport().master]).toEqual(['MASTER', 'BACKUP', '10.9.0.1']);
  });
});

/** Whether an interface other than `ifindex` has the VIP. */
function hasVipElsewhere({ kernel }: Host, ifindex: number): boolean {
  return kernel.addresses().some((address) => address.address === VIP && address.ifindex !== ifindex);
}

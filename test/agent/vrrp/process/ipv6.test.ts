/** Tests IPv6 instances in the event loop. event-loop.test.ts covers IPv4. */
import { describe, expect, it } from 'vitest';
import type { InstanceConfig } from '../../../../src/model/config/vrrp-instance.ts';
import { address, configuration, instance, instance6, vip } from '../protocol/config-fixtures.ts';
import { type Host, Segment } from './simulated-segment.ts';

const VIP = 'fd09::100';

function electMaster(more: Partial<InstanceConfig> = {}): { segment: Segment; a: Host; b: Host } {
  const segment = new Segment();
  const config = configuration([instance6(more)]);
  const a = segment.host('a', '10.9.0.1', config);
  const b = segment.host('b', '10.9.0.2', config);
  segment.clock.advance(5000);
  expect([a.getReport().state, b.getReport().state]).toEqual(['MASTER', 'BACKUP']);
  return { segment, a, b };
}

describe('an IPv6 virtual router', () => {
  it.each([
    ['unicast', 'fd09::1', 'fd09::2'],
    ['multicast', 'fe80::1', 'ff02::12'],
  ] as const)('with %s sends from %s to %s', (transport, source, destination) => {
    const { segment, b } = electMaster({ transport });
    expect(new Set(segment.lan.sent.map((sentPacket) => sentPacket.destination))).toEqual(new Set([destination]));
    expect(b.getReport()).toMatchObject({ master: source, dropped: {} });
  });

  it('marks its VIP as deprecated, so that it is not used as a source address, and renews its lifetime', () => {
    const { segment, a, b } = electMaster();
    segment.clock.advance(60_000);
    const held = a.kernel.addresses().find((candidate) => candidate.address === VIP);
    expect(held).toMatchObject({ prefixLength: 128, preferredSeconds: 0 });
    expect(held?.validSeconds).toBeGreaterThanOrEqual(4);
    expect(b.has(VIP)).toBe(false);
  });

  it('announces its VIP with neighbour advertisements to all nodes', () => {
    const { a } = electMaster();
    const kinds = a.announced().map((frame) => Buffer.from(frame.subarray(0, 14)).toString('hex'));
    expect(kinds).toEqual(Array.from({ length: 5 }, () => '333300000001' + '020000000001' + '86dd'));
  });

  it('is adopted after a restart', () => {
    const { segment, a, b } = electMaster({ transport: 'multicast' });
    void a.loop.stop(false);
    segment.clock.advance(2500);
    const again = segment.host('a', '10.9.0.1', configuration([instance6({ transport: 'multicast' })]), a.kernel);
    expect(again.getReport().state).toBe('MASTER');
    segment.clock.advance(10_000);
    expect([again.getReport().state, b.transitions.length]).toEqual(['MASTER', 1]);
  });

  it('coexists with an IPv4 instance that has the same VRID and interface', () => {
    const segment = new Segment();
    const config = configuration([
      instance({ transport: 'multicast' }),
      instance6({ name: 'six', transport: 'multicast' }),
    ]);
    const a = segment.host('a', '10.9.0.1', config);
    const b = segment.host('b', '10.9.0.2', config);
    segment.clock.advance(5000);
    expect([a.getReport().state, a.getReport('six').state]).toEqual(['MASTER', 'MASTER']);
    expect([b.getReport().dropped, b.getReport('six').dropped]).toEqual([{}, {}]);
    expect([a.has('10.9.0.100'), a.has(VIP)]).toEqual([true, true]);
  });

  it('puts a link-local VIP on the instance interface and extra VIPs on the interfaces of their networks', () => {
    const { a } = electMaster({ vips: [vip('fe80::100'), vip(VIP)], extraVips: [vip('10.9.1.100'), vip('fd19::100')] });
    const where = new Map(a.kernel.addresses().map((item) => [item.address as string, item.ifindex]));
    expect(['fe80::100', VIP, '10.9.1.100', 'fd19::100'].map((item) => where.get(item))).toEqual([2, 2, 3, 3]);
  });
});

describe('the link-local source address for multicast', () => {
  const multicast = configuration([instance6({ transport: 'multicast' })]);
  const remove = (host: Host, text: string): void => {
    host.kernel.remove({ interface: 'eth1', address: address(text), prefixLength: 64 });
  };

  it('causes FAULT while it is missing and is used as soon as it appears', () => {
    const segment = new Segment();
    const kernel = segment.kernel('10.9.0.1');
    kernel.remove({ interface: 'eth1', address: address('fe80::1'), prefixLength: 64 });
    const a = segment.host('a', '10.9.0.1', multicast, kernel);
    segment.clock.advance(10_000);
    expect(a.getReport()).toMatchObject({ state: 'FAULT', cause: 'interface eth1 has no link-local IPv6 address' });
    expect(segment.lan.sent).toEqual([]);
    segment.addAddress(kernel, 'eth1', 'fe80::7', 64);
    expect(a.getReport().state).toBe('BACKUP');
    segment.clock.advance(5000);
    expect(a.getReport().state).toBe('MASTER');
    expect(segment.lan.sent.length).toBeGreaterThan(0);
  });

  it('when replaced on a MASTER, causes FAULT and then BACKUP while the peer takes over', () => {
    const { segment, a, b } = electMaster({ transport: 'multicast' });
    remove(a, 'fe80::1');
    expect([a.getReport().state, a.has(VIP)]).toEqual(['FAULT', false]);
    segment.clock.advance(1500);
    segment.addAddress(a.kernel, 'eth1', 'fe80::9', 64);
    segment.clock.advance(10_000);
    expect([a.getReport().state, b.getReport().state]).toEqual(['BACKUP', 'MASTER']);
    void b.loop.stop(true);
    segment.clock.advance(1000);
    expect([a.getReport().state, a.has(VIP)]).toEqual(['MASTER', true]);
  });

  it('is replaced by a second link-local address when it is removed', () => {
    const { segment, a, b } = electMaster({ transport: 'multicast' });
    segment.addAddress(b.kernel, 'eth1', 'fe80::22', 64);
    remove(b, 'fe80::2');
    expect(b.getReport().state).toBe('BACKUP');
    void a.loop.stop(true);
    segment.clock.advance(1000);
    expect(b.getReport()).toMatchObject({ state: 'MASTER' });
  });
});

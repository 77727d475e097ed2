/**
 * Tests duplicate address detection in the event loop: the probes sent, how long it listens, and which replies it
 * ignores.
 */
import { describe, expect, it } from 'vitest';
import { KernelError } from '../../../../src/agent/kernel/kernel-error.ts';
import { masterDownMs, PROBE_ROUND_MS } from '../../../../src/agent/vrrp/protocol/timer-intervals.ts';
import { address, configuration, instance, instance6, vip } from '../protocol/config-fixtures.ts';
import { type Host, Segment } from './simulated-segment.ts';

const VIP = '10.9.0.100';
const FOREIGN = '02:00:00:00:00:99';
const DOWN = masterDownMs(3, 110, 1000);
const claim = (text: string, mac: string | null, on = 'eth1') => ({ interface: on, address: address(text), mac });

function startSingleDirector(config = configuration([instance()])): { readonly segment: Segment; readonly a: Host } {
  const segment = new Segment();
  return { segment, a: segment.host('a', '10.9.0.1', config) };
}

describe('duplicate address detection at start-up', () => {
  it('sends ARP probes for the VIP, the local address and the address of the other director', () => {
    const { a } = startSingleDirector();
    const probes = a.frames.frames.map(
      (frame) => `${frame.interface} ${Buffer.from(frame.frame.subarray(28)).toString('hex')}`,
    );
    expect(probes).toEqual(['0a090064', '0a090001', '0a090002'].map((target) => `eth1 00000000000000000000${target}`));
  });

  it('listens per address family from the first probe until the round ends', () => {
    const config = configuration([instance(), instance6({ name: 'six', vrid: 52 })]);
    const { segment, a } = startSingleDirector(config);
    expect(a.claims.listening).toEqual(['eth1 4', 'eth1 6']);
    segment.clock.advance(PROBE_ROUND_MS - 1);
    expect(a.claims.listening).toEqual(['eth1 4', 'eth1 6']);
    segment.clock.advance(1);
    expect(a.claims.listening).toEqual([]);
  });

  it('stops listening when the process stops', () => {
    const { a } = startSingleDirector();
    void a.loop.stop(true);
    expect(a.claims.listening).toEqual([]);
  });

  it('enters FAULT, logs and reports a host that uses the VIP', () => {
    const { segment, a } = startSingleDirector();
    a.claims.emit(claim(VIP, FOREIGN));
    segment.clock.advance(DOWN);
    expect(a.getReport()).toMatchObject({
      state: 'FAULT',
      cause: `${VIP} on eth1 is already in use by ${FOREIGN}, which is not a director`,
      owners: [claim(VIP, FOREIGN)],
    });
    expect([a.has(VIP), segment.lan.sent]).toEqual([false, []]);
    expect(a.lines.filter((line) => line.startsWith('warning public is FAULT'))).toHaveLength(1);
    segment.clock.advance(3 * DOWN);
    expect(a.getReport()).toMatchObject({ state: 'MASTER', owners: [] });
  });

  it('ignores replies from any local interface', () => {
    const { segment, a } = startSingleDirector();
    a.kernel.setLink({ index: 9, name: 'eth9', mac: FOREIGN });
    a.claims.emit(claim(VIP, FOREIGN));
    segment.clock.advance(DOWN);
    expect(a.getReport().state).toBe('MASTER');
  });

  it('logs once and continues if it cannot listen for replies', () => {
    const problem = new KernelError({ operation: 'listen to neighbours', target: 'dev eth1', errno: 1 });
    const segment = new Segment();
    const a = segment.host('a', '10.9.0.1', configuration([instance()]), undefined, (machinery) => ({
      ...machinery,
      claims: { listen: () => problem },
    }));
    segment.clock.advance(DOWN);
    expect(a.getReport().state).toBe('MASTER');
    expect(a.lines.filter((line) => line.includes('listen to neighbours'))).toHaveLength(1);
  });

  it('sends no probes on an interface without a MAC', () => {
    const segment = new Segment();
    const config = configuration([instance({ vips: [vip(VIP, { interface: 'lo' })] })]);
    const a = segment.host('a', '10.9.0.1', config);
    segment.clock.advance(DOWN);
    expect([a.frames.frames.length, a.getReport().state]).toEqual([0, 'MASTER']);
  });
});

describe('two directors that start at the same time', () => {
  it('both probe, without delaying the election', () => {
    const segment = new Segment();
    const config = configuration([instance()]);
    const [a, b] = [segment.host('a', '10.9.0.1', config), segment.host('b', '10.9.0.2', config)];
    segment.clock.advance(DOWN);
    expect([a.getReport().state, b.getReport().state]).toEqual(['MASTER', 'BACKUP']);
  });

  it('both stay in FAULT while another host uses the VIP, and recover when it is gone', () => {
    const segment = new Segment();
    const config = configuration([instance()]);
    const hosts = [segment.host('a', '10.9.0.1', config), segment.host('b', '10.9.0.2', config)];
    for (const host of hosts) host.claims.emit(claim(VIP, FOREIGN));
    segment.clock.advance(DOWN + 200);
    expect(hosts.map((host) => host.getReport().state)).toEqual(['FAULT', 'FAULT']);
    segment.clock.advance(3 * DOWN);
    expect(hosts.map((host) => host.getReport().state)).toEqual(['MASTER', 'BACKUP']);
  });

  it('elect the one that sees no conflict, whose advertisement clears the FAULT of the other', () => {
    const segment = new Segment();
    const config = configuration([instance()]);
    const [a, b] = [segment.host('a', '10.9.0.1', config), segment.host('b', '10.9.0.2', config)];
    a.claims.emit(claim(VIP, FOREIGN));
    segment.clock.advance(DOWN + 200);
    expect([a.getReport().state, b.getReport().state]).toEqual(['BACKUP', 'MASTER']);
  });
});

describe('unknown routers', () => {
  it.each(['multicast', 'unicast'] as const)(
    'that use the VRID of a %s instance on multicast are reported and cause no state change',
    (transport) => {
      const segment = new Segment();
      const a = segment.host('a', '10.9.0.1', configuration([instance({ transport })]));
      segment.clock.advance(DOWN);
      const speakers = [{ director: 'c', interface: 'eth1', source: address('10.9.0.9'), priority: 90 }];
      const other = configuration([instance({ transport: 'multicast', speakers, vips: [vip('10.9.0.200')] })]);
      const c = segment.host('c', '10.9.0.9', other);
      c.loop.handleMessage({ type: 'ready' });
      segment.lan.cut.add('a');
      segment.clock.advance(5000);
      segment.lan.cut.delete('a');
      segment.clock.advance(1000);
      expect(a.transitions.map(({ to }) => to)).toEqual(['BACKUP', 'MASTER']);
      expect(a.getReport()).toMatchObject({
        state: 'MASTER',
        strangers: [{ source: '10.9.0.9', addresses: ['10.9.0.200'] }],
      });
      void c.loop.stop(false);
      segment.clock.advance(60_000);
      expect(a.getReport().strangers).toEqual([]);
    },
  );
});

import { describe, expect, it } from 'vitest';
import { buildInPathService, getProbeMark, isPathIntact } from '../../../src/agent/table/via-vip-probe-services.ts';
import type { Address } from '../../../src/model/address.ts';
import type { ProbePath } from '../../../src/model/config/via-vip-probes.ts';
import { type DestinationEntry, type IpvsDestination, serviceKey } from '../../../src/model/table/ipvs.ts';

const PATH: ProbePath = { family: 4, address: '10.77.1.21' as Address, port: 0, mode: 'dr', tunnel: null };
const [DESTINATION] = buildInPathService(PATH, 7).destinations;
const stats = { connections: 0, inPackets: 0, outPackets: 0, inBytes: 0, outBytes: 0 };

function entry(change: Partial<IpvsDestination> = {}): DestinationEntry {
  const destination = { ...DESTINATION!, ...change };
  return { destination, active: 0, inactive: 0, persistent: 0, stats };
}

describe('the service of an in-path probe', () => {
  it('is a fwmark service with one destination of weight 1 and no drain time', () => {
    const service = buildInPathService(PATH, 7);
    expect(serviceKey(service.service.id)).toBe('fwm 7');
    expect(service).toMatchObject({ destinations: [{ port: 0, forward: 'dr', weight: 1 }], drain: { timeoutMs: 0 } });
    expect(service.service.persistence).toBeNull();
  });

  it('uses the forwarding method of the real service', () => {
    const tunnel = { type: 'gue', port: 6080, checksum: false } as const;
    expect(buildInPathService({ ...PATH, mode: 'tun', tunnel }, 7).destinations[0]).toMatchObject({
      forward: 'tun',
      tunnel: { type: 'gue', port: 6080, checksum: 'none' },
    });
    expect(buildInPathService({ ...PATH, mode: 'nat', port: 8080 }, 7).destinations[0]).toMatchObject({ port: 8080 });
    expect(serviceKey(buildInPathService({ ...PATH, family: 6 }, 7).service.id)).toBe('fwm6 7');
  });

  it.each<[string, boolean, readonly DestinationEntry[]]>([
    ['with its destination', true, [entry()]],
    ['next to a destination with weight 0', true, [entry({ address: '10.77.1.22' as Address, weight: 0 }), entry()]],
    ['without a destination', false, []],
    ['at weight 0', false, [entry({ weight: 0 })]],
    ['next to another destination with a weight', false, [entry(), entry({ address: '10.77.1.22' as Address })]],
    ['with another realserver', false, [entry({ address: '10.77.1.22' as Address })]],
    ['with another forwarding method', false, [entry({ forward: 'nat' })]],
    ['with another port', false, [entry({ port: 81 })]],
  ])('path check %s: intact is %s', (_title, whole, found) => {
    expect(isPathIntact(PATH, found)).toBe(whole);
  });

  it('uses a mark below the relay marks', () => {
    const config = { ipvs: { probeMarks: { base: 0x100, prefixLength: 30 } }, instances: [1, 2] } as never;
    expect([0, 1, 2].map((number) => getProbeMark(config, number))).toEqual([0x100, 0x101, undefined]);
  });
});

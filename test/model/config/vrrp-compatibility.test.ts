import { describe, expect, it } from 'vitest';
import { findVrrpIncompatibilities, getVrrpParameters } from '../../../src/model/config/vrrp-compatibility.ts';
import type { InstanceConfig } from '../../../src/model/config/vrrp-instance.ts';
import { address, instance } from '../../agent/vrrp/protocol/config-fixtures.ts';

const pass = (value: string): Partial<InstanceConfig> => ({
  version: 2,
  authentication: { pass: { source: 'literal', value } },
});
const hmac = (value: string, mode: 'enforce' | 'permissive' = 'enforce'): Partial<InstanceConfig> => ({
  hmac: { key: { source: 'literal', value }, mode },
});
const router = (director: string, source: string) => ({
  director,
  interface: 'eth1',
  source: address(source),
  priority: 100,
});
const three = [router('a', '10.9.0.1'), router('b', '10.9.0.2'), router('c', '10.9.0.3')];
const multicast = { transport: 'multicast' } as const;

describe('VRRP parameters', () => {
  it.each<[string, Partial<InstanceConfig>, Partial<InstanceConfig>, string[]]>([
    ['VRRP version', {}, { version: 2 }, ['version 3 → 2']],
    ['VRID', {}, { vrid: 52 }, ['VRID 51 → 52']],
    ['transport', {}, multicast, ['transport unicast → multicast']],
    ['group', multicast, { ...multicast, multicastGroup: address('224.0.0.118') }, ['group 224.0.0.18 → 224.0.0.118']],
    ['interval of version 2', pass('x'), { ...pass('x'), advertIntervalMs: 2000 }, ['interval 1000 ms → 2000 ms']],
    ['password', pass('one'), pass('two'), ['authentication']],
    ['password (newly set)', { version: 2 }, pass('two'), ['authentication']],
    [
      'source',
      {},
      { speakers: [router('a', '10.9.0.1'), router('b', '10.9.0.9')] },
      ['source address of b 10.9.0.2 → 10.9.0.9'],
    ],
    ['directors (one added)', {}, { speakers: three }, ['c is added']],
    [
      'directors (one added) and HMAC key, with multicast',
      { ...multicast, ...hmac('one') },
      { ...multicast, ...hmac('two'), speakers: three },
      ['c is added'],
    ],
    ['directors (one removed)', { speakers: three }, {}, ['c is removed']],
  ])('are incompatible after a change of: %s', (_what, before, after, differences) => {
    expect(findVrrpIncompatibilities(getVrrpParameters(instance(before)), getVrrpParameters(instance(after)))).toEqual(
      differences,
    );
  });

  it.each<[string, Partial<InstanceConfig>, Partial<InstanceConfig>]>([
    ['interval of version 3', {}, { advertIntervalMs: 100 }],
    ['checksum', {}, { checksum: 'plain' }],
    ['priorities and preemption', {}, { preempt: true, speakers: [...(instance().speakers ?? [])].toReversed() }],
    ['directors (one added), with multicast', multicast, { ...multicast, speakers: three }],
    [
      'directors (one added), with multicast and the same HMAC key',
      { ...multicast, ...hmac('one') },
      { ...multicast, ...hmac('one'), speakers: three },
    ],
    ['HMAC key', hmac('one'), hmac('two')],
    ['HMAC mode', hmac('one'), hmac('one', 'permissive')],
    ['HMAC (newly enabled)', {}, hmac('one')],
    ['name', {}, { name: 'other' }],
  ])('stay compatible after a change of: %s', (_what, before, after) => {
    expect(findVrrpIncompatibilities(getVrrpParameters(instance(before)), getVrrpParameters(instance(after)))).toEqual(
      [],
    );
  });

  it('expose only a four-digit hash of the HMAC key', () => {
    expect(getVrrpParameters(instance(hmac('s3cret'))).hmac).toMatch(/^[0-9a-f]{4}$/);
    expect(JSON.stringify(getVrrpParameters(instance(hmac('s3cret'))))).not.toContain('s3cret');
  });

  it('expose only a four-digit hash of the password', () => {
    const { secret } = getVrrpParameters(instance(pass('s3cret')));
    expect(secret).toMatch(/^[0-9a-f]{4}$/);
    expect(JSON.stringify(getVrrpParameters(instance(pass('s3cret'))))).not.toContain('s3cret');
  });
});

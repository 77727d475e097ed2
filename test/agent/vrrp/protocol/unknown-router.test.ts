import { describe, expect, it } from 'vitest';
import type { InstanceSetup } from '../../../../src/agent/vrrp/protocol/instance-setup.ts';
import type { DropReason } from '../../../../src/agent/vrrp/protocol/packet-validation.ts';
import { resolveSetups } from '../../../../src/agent/vrrp/protocol/resolve-setups.ts';
import { detectUnknownRouter } from '../../../../src/agent/vrrp/protocol/unknown-router.ts';
import type { Advertisement } from '../../../../src/agent/wire/vrrp.ts';
import { address, configuration, instance, instance6, instanceSetup } from './config-fixtures.ts';

const setup = (more: Partial<InstanceSetup> = {}): InstanceSetup =>
  instanceSetup({ neighbours: [address('10.9.0.1')], ...more });
const advertisement = (more: Partial<Advertisement> = {}): Advertisement => ({
  version: 3,
  vrid: 51,
  priority: 150,
  addresses: [address('10.9.0.100')],
  advertIntervalMs: 1000,
  authentication: null,
  ...more,
});
const detect = (source: string, more: Partial<Advertisement> = {}, reason: DropReason | null = null, item = setup()) =>
  detectUnknownRouter(address(source), advertisement(more), reason, item);

describe('detectUnknownRouter', () => {
  it('reports a sender that is neither a director nor a peer, even if its advertisement matches', () => {
    expect(detect('10.9.0.99')).toEqual({
      source: '10.9.0.99',
      isKnown: false,
      version: 3,
      priority: 150,
      addresses: ['10.9.0.100'],
    });
  });

  it.each<DropReason>(['transport', 'unknown-source', 'version-mismatch', 'password', 'interval-mismatch'])(
    'reports a sender whose packet was dropped: %s',
    (reason) => {
      expect(detect('10.9.0.99', {}, reason)?.source).toBe('10.9.0.99');
    },
  );

  it.each<DropReason>(['ttl', 'own-source'])(
    'ignores a packet that is not from another router on this link: %s',
    (reason) => {
      expect(detect('10.9.0.99', {}, reason)).toBeUndefined();
    },
  );

  it('reports a known peer with a different version or VIP list', () => {
    expect(detect('10.9.0.1')).toBeUndefined();
    expect(detect('10.9.0.1', { version: 2 }, 'version-mismatch')).toMatchObject({ isKnown: true, version: 2 });
    expect(detect('10.9.0.1', { addresses: [address('10.9.0.101')] })).toMatchObject({ isKnown: true });
  });

  it('ignores a known peer that differs only in VIP order or interval', () => {
    const [one, other] = [address('10.9.0.100'), address('10.9.0.101')];
    const two = setup({ advertised: [one, other] });
    expect(detect('10.9.0.1', { addresses: [other, one] }, null, two)).toBeUndefined();
    expect(detect('10.9.0.1', { advertIntervalMs: 2000 }, 'interval-mismatch')).toBeUndefined();
  });
});

describe('known senders', () => {
  const host = [{ interface: 'eth1', address: address('10.9.0.1'), prefixLength: 24 }];
  const dips = [
    { interface: 'eth1', address: address('10.9.0.2') },
    { interface: 'eth2', address: address('10.9.1.2') },
  ];
  const directors = [
    { name: 'a', dips: [], vips: [], ssh: {}, sysctl: {} },
    { name: 'b', dips, vips: [], ssh: {}, sysctl: {} },
  ];

  it('include every address of the other directors and the foreign peers', () => {
    const config = configuration([instance({ foreignPeers: [address('10.9.0.7')] })], { directors });
    const [one] = resolveSetups(config, 'a', host).instances;
    expect(one).toMatchObject({ neighbours: ['10.9.0.2', '10.9.0.7', '10.9.1.2'], unnamed: 0 });
  });

  it('include any link-local address if a director uses a link-local source', () => {
    const config = configuration([instance6({ transport: 'multicast' })], { directors });
    const [one] = resolveSetups(config, 'a', host).instances;
    expect(one).toMatchObject({ neighbours: ['10.9.0.2', '10.9.1.2'], unnamed: 1 });
    const same = { addresses: [address('fd09::100')] };
    expect(detect('fe80::99', same, null, one)).toBeUndefined();
    expect(detect('fd09::99', same, null, one)?.isKnown).toBe(false);
  });
});

import { describe, expect, it } from 'vitest';
import type { InstanceSetup } from '../../../../src/agent/vrrp/protocol/instance-setup.ts';
import { resolveSetups } from '../../../../src/agent/vrrp/protocol/resolve-setups.ts';
import { classifyFoundAddresses } from '../../../../src/agent/vrrp/protocol/vips-found-at-startup.ts';
import { address, configuration, instance, vip } from './config-fixtures.ts';

const NOW = 50_000;
const setup = resolveSetups(configuration([instance({ vips: [vip('10.9.0.100'), vip('10.9.0.101')] })]), 'a', [])
  .instances[0] as InstanceSetup;
const kernelAddress = (text: string, validSeconds: number | null = 5, agoMs = 500, on = 'eth1') => ({
  interface: on,
  address: address(text),
  validSeconds,
  refreshedAtMs: NOW - agoMs,
});
const both = (...rest: [(number | null)?, number?, string?]) => [
  kernelAddress('10.9.0.100', ...rest),
  kernelAddress('10.9.0.101', ...rest),
];

describe('classifying VIPs at start-up', () => {
  it.each([
    ['nothing', [], 'absent'],
    ['all VIPs, renewed recently', both(), 'fresh'],
    ['all VIPs, renewed just under three intervals ago', both(3, 2999), 'fresh'],
    ['all VIPs, renewed three intervals ago', both(3, 3000), 'stale'],
    ['all VIPs, permanent (added manually)', both(null), 'stale'],
    ['all VIPs, with a longer lifetime than the process sets', both(3600), 'stale'],
    ['one of two VIPs', [kernelAddress('10.9.0.100')], 'stale'],
    ['all VIPs, on another interface', both(5, 500, 'eth2'), 'absent'],
  ] as const)('%s: %s', (_what, kernel, found) => {
    expect(classifyFoundAddresses(setup, kernel, NOW)).toBe(found);
  });
});

/** Random histories of events for a router with a sync group of two instances and one other instance. */
import * as fc from 'fast-check';
import type { InstanceSetup } from '../../../../src/agent/vrrp/protocol/instance-setup.ts';
import type { FoundAddressState } from '../../../../src/agent/vrrp/protocol/instance-state.ts';
import { resolveSetups } from '../../../../src/agent/vrrp/protocol/resolve-setups.ts';
import type { RouterEvent } from '../../../../src/agent/vrrp/protocol/router-state.ts';
import { address, configuration, GARP, instance, vip } from './config-fixtures.ts';

const speakers = [
  { director: 'a', interface: 'eth2', source: address('10.9.1.1'), priority: 110 },
  { director: 'b', interface: 'eth2', source: address('10.9.1.2'), priority: 100 },
];
const inside = instance({ name: 'inside', vrid: 52, vips: [vip('10.9.1.100')], speakers });
const alone = instance({ name: 'alone', vrid: 53, vips: [vip('10.9.0.103')], preempt: true, advertIntervalMs: 100 });
const track = {
  interfaces: [],
  scripts: [{ name: 'x', weight: 0 }],
  services: [{ name: 's', weight: -30 }],
  files: [],
};
const config = configuration([instance({ track }), inside, alone], {
  syncGroups: [{ name: 'g', members: ['public', 'inside'], notify: inside.notify, alert: false }],
});
const HOST = [
  { interface: 'eth1', address: address('10.9.0.2'), prefixLength: 24 },
  { interface: 'eth2', address: address('10.9.1.2'), prefixLength: 24 },
];
export const { instances: SETUPS } = resolveSetups(config, 'b', HOST);

/** Configurations that may be applied while the router runs. */
const CHANGED: readonly (readonly InstanceSetup[])[] = [
  SETUPS,
  SETUPS.map((setup) => ({ ...setup, advertIntervalMs: 100, preempt: true })),
  SETUPS.map((setup) => ({
    ...setup,
    preempt: true,
    preemptDelayMs: 4000,
    startAfter: { linkUpMs: 3000, verdicts: true },
  })),
  SETUPS.map((setup) => ({ ...setup, version: 2 as const, basePriority: 255 })),
  SETUPS.map((setup) => ({
    ...setup,
    syncGroup: null,
    garp: { ...GARP, againAfterMs: 0, intervalMs: 30, refreshMs: 700 },
  })),
  SETUPS.map((setup, index) => (index === 0 ? { ...setup, vrid: 54 } : setup)),
  SETUPS.map((setup, index) => ({
    ...setup,
    addresses: [{ ...setup.addresses[0]!, address: address(`10.9.0.11${index}`) }],
  })),
  SETUPS.slice(1),
];

export const interfaces = (up1: boolean, up2: boolean): RouterEvent => ({
  type: 'interfaces',
  interfaces: {
    eth1: { up: up1, addresses: [address('10.9.0.2')] },
    eth2: { up: up2, addresses: [address('10.9.1.2')] },
  },
});
export const configured = (found: FoundAddressState, setups = SETUPS): RouterEvent => ({
  type: 'config',
  setups,
  found: { public: found, inside: found, alone: found },
});
const name = fc.constantFrom('public', 'inside', 'alone', 'nobody');
const state = fc.constantFrom('up' as const, 'down' as const, 'unknown' as const);
export const event: fc.Arbitrary<RouterEvent> = fc.oneof(
  { weight: 6, arbitrary: fc.constant<RouterEvent>({ type: 'time' }) },
  {
    weight: 4,
    arbitrary: fc.record({
      type: fc.constant('advertisement' as const),
      instance: name,
      advertisement: fc.record({
        version: fc.constant(3 as const),
        vrid: fc.constant(51),
        priority: fc.constantFrom(0, 1, 99, 100, 101, 255),
        addresses: fc.constant([address('10.9.0.100')]),
        advertIntervalMs: fc.constantFrom(10, 1000, 40_950),
        authentication: fc.constant(null),
      }),
      source: fc.constantFrom(address('10.9.0.1'), address('10.9.0.9')),
    }),
  },
  fc.tuple(fc.boolean(), fc.boolean()).map(([one, two]) => interfaces(one, two)),
  fc.record({
    type: fc.constant('tracking' as const),
    scripts: fc.record({ x: state }),
    services: fc.record({ s: state }),
  }),
  fc.constant<RouterEvent>({ type: 'ready' }),
  fc.constantFrom<RouterEvent>({ type: 'stop', release: true }, { type: 'stop', release: false }),
  fc.record({ type: fc.constant('yield' as const), instance: name }),
  fc.record({
    type: fc.constantFrom('relay-ready' as const, 'end-lame-duck' as const, 'reclaim' as const),
    instance: name,
  }),
  fc.record({ type: fc.constant('dropped' as const), instance: name, reason: fc.constant('ttl') }),
  fc.constantFrom(...CHANGED).map((setups) => configured('absent', setups)),
  fc.record({
    type: fc.constant('holds' as const),
    holds: fc.array(
      fc.record({
        instance: fc.option(name),
        reason: fc.constantFrom('release by root', 'generation 8'),
        untilMs: fc.option(fc.integer({ min: 0, max: 60_000 })),
        endsAlone: fc.boolean(),
      }),
      { maxLength: 2 },
    ),
  }),
  fc.constant<RouterEvent>({ type: 'addresses-removed', interface: 'eth1', addresses: [address('10.9.0.100')] }),
);
/** Most pauses are short. Some are long enough to be a stall. */
const pause = fc.oneof(
  { weight: 9, arbitrary: fc.integer({ min: 0, max: 1200 }) },
  fc.integer({ min: 0, max: 20_000 }),
);
export const history = fc.tuple(
  fc.constantFrom<FoundAddressState>('absent', 'stale', 'fresh'),
  fc.array(fc.tuple(pause, event), { maxLength: 60 }),
);

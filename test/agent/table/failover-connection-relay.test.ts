import { describe, expect, it } from 'vitest';
import {
  buildRelayServices,
  countRelayedConnections,
  findDirectorBySource,
  isRelayed,
  isReservedMark,
  listRelayMarkRules,
  type RelayRequest,
} from '../../../src/agent/table/failover-connection-relay.ts';
import type { Address } from '../../../src/model/address.ts';
import type { Config } from '../../../src/model/config/config.ts';
import type { Mode } from '../../../src/model/config/virtual-service.ts';
import { type ServiceEntry, serviceKey } from '../../../src/model/table/ipvs.ts';
import { storedConfig } from '../stored-config-fixture.ts';

const SERVICES = `
  web: { listen: ['10.77.1.100:80', '10.77.1.100:443', '10.77.1.100:53/udp'], mode: dr, scheduler: rr, checks: [{ tcp: 80 }] }
  marked: { listen: ['10.77.1.100:8080', '10.77.1.100:8443'], fwmark: 6, mode: tun, scheduler: rr, checks: [{ tcp: 80 }] }
  other: { listen: '10.77.1.101:80', mode: dr, scheduler: rr }`;

function buildConfig(services = SERVICES) {
  return storedConfig(`
cluster: test
directors:
  lb1: { dip: { eth2: 10.77.2.11, eth1: 10.77.1.11 } }
  lb2: { dip: { eth2: 10.77.2.12, eth1: 10.77.1.12 } }
realservers:
  web1: { rip: 10.77.1.21 }
vrrp:
  public: { vrid: 51, interface: eth2, vips: [10.77.1.100], prefer: [lb1, lb2] }
  second: { vrid: 52, interface: eth2, vips: [10.77.1.101], prefer: [lb2, lb1] }
services:${services}
`).config;
}

const UDP = "\n  dns: { listen: '10.77.1.100:53/udp', mode: dr, scheduler: rr, checks: [{ tcp: 53 }] }";
const withMode = (mode: Mode): Config => ({
  ...buildConfig(),
  services: buildConfig().services.map((service) => ({ ...service, mode })),
});
const relayRequest = (instance: string, to: string): RelayRequest => {
  const [source, config] = [to as Address, buildConfig()];
  return {
    instance,
    director: findDirectorBySource(config, 'nobody', instance, source) ?? 'nobody',
    to: source,
    since: 0,
  };
};
const FROM_LB1 = relayRequest('public', '10.77.2.11');
const LAST = 0x4c56_ffff;

describe('the relay', () => {
  it('marks only mid-stream packets to TCP listeners on the VIPs of the instance', () => {
    const markings = listRelayMarkRules(buildConfig(), new Set(['public']));
    expect(markings.map(({ address, port }) => `${address}:${port}`)).toEqual([
      '10.77.1.100:80',
      '10.77.1.100:443',
      '10.77.1.100:8080',
      '10.77.1.100:8443',
    ]);
    for (const marking of markings) expect(marking).toMatchObject({ protocol: 'tcp', midstream: true, mark: LAST });
  });

  it('is a persistent service to the other director on the network of the VIP, with no drain time', () => {
    const services = buildRelayServices(buildConfig(), [FROM_LB1]);
    expect(services).toMatchObject([
      {
        service: {
          id: { kind: 'mark', mark: LAST, family: 4 },
          scheduler: 'rr',
          persistence: { timeoutMs: 60_000, prefixLength: 32 },
        },
        destinations: [{ address: '10.77.1.11', port: 0, forward: 'dr', weight: 1 }],
        drain: { timeoutMs: 0, waitForPersistent: false },
      },
    ]);
  });

  it('has a fixed mark per instance, regardless of the previous MASTER and of other relays', () => {
    const both = buildRelayServices(buildConfig(), [FROM_LB1, relayRequest('second', '10.77.2.11')]);
    expect(both.map(({ service }) => serviceKey(service.id))).toEqual([`fwm ${LAST}`, `fwm ${LAST - 1}`]);
    expect(buildRelayServices(buildConfig(), [relayRequest('second', '10.77.2.11')])).toEqual(both.slice(1));
    expect(listRelayMarkRules(buildConfig(), new Set(['second'])).map(({ mark }) => mark)).toEqual([LAST - 1]);
  });

  it('has no mark rules if the instance has only one director', () => {
    const config = buildConfig();
    const alone = config.instances.map((instance) => ({ ...instance, speakers: instance.speakers.slice(0, 1) }));
    expect(listRelayMarkRules({ ...config, instances: alone }, new Set(['public']))).toEqual([]);
  });

  it.each([
    ['an unknown instance', relayRequest('gone', '10.77.2.11'), buildConfig()],
    ['a VRRP router that is not a director', relayRequest('public', '10.77.2.99'), buildConfig()],
    ['services in NAT', FROM_LB1, withMode('nat')],
    ['UDP', FROM_LB1, buildConfig(UDP)],
  ])('is not created for %s', (_what, relayOrder, config) => {
    expect(buildRelayServices(config, [relayOrder])).toEqual([]);
    expect(isRelayed(config, relayOrder)).toBe(false);
  });

  it('counts the relayed connections', () => {
    const [service] = buildRelayServices(buildConfig(), [FROM_LB1]);
    if (service === undefined) throw new Error('no service');
    const stats = { connections: 0, inPackets: 0, outPackets: 0, inBytes: 0, outBytes: 0 };
    const destinations = service.destinations.map((destination) => ({
      destination,
      stats,
      active: 7,
      inactive: 3,
      persistent: 1,
    }));
    const entries: ServiceEntry[] = [{ service: service.service, stats, destinations }];
    expect(countRelayedConnections(buildConfig(), FROM_LB1, entries)).toBe(7);
    expect(countRelayedConnections(buildConfig(), relayRequest('second', '10.77.2.12'), entries)).toBe(0);
  });
});

it('the reserved mark range includes both ends', () => {
  const config = buildConfig();
  const marks = [0x4c55_ffff, 0x4c56_0000, LAST, 0x4c57_0000];
  expect(marks.map((mark) => isReservedMark(config, mark))).toEqual([false, true, true, false]);
});

describe('finding a director by source address', () => {
  const config = buildConfig();
  const multicast: Config = {
    ...config,
    instances: config.instances.map((instance) => ({
      ...instance,
      foreignPeers: ['fe80::9' as Address],
      speakers: instance.speakers.map((speaker) => ({ ...speaker, source: null })),
    })),
  };

  it.each([
    [config, '10.77.2.11', 'lb1'],
    [config, '10.77.2.12', undefined],
    [config, '10.77.2.9', undefined],
    [multicast, 'fe80::1', 'lb1'],
    [multicast, 'fe80::9', undefined],
  ] as const)('matches the configured source, or the only director with a link-local source: %#', (item, at, name) => {
    expect(findDirectorBySource(item, 'lb2', 'public', at as Address)).toBe(name);
  });

  it('finds nothing if two directors could match', () => {
    expect(findDirectorBySource(multicast, 'lb3', 'public', 'fe80::1' as Address)).toBeUndefined();
  });
});

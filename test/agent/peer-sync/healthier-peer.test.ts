import { describe, expect, it } from 'vitest';
import { listDegradedVips, mapInstanceServices } from '../../../src/agent/peer-sync/healthier-peer.ts';
import { storedConfig } from '../stored-config-fixture.ts';

const { config } = storedConfig(`
cluster: test
directors:
  lb1: { dip: { eth1: 10.77.1.11 } }
realservers:
  web1: { rip: 10.77.1.21 }
vrrp:
  public: { vrid: 51, vips: [10.77.1.100], extra_vips: [10.77.1.101], prefer: [lb1] }
  other: { vrid: 52, vips: [10.77.1.102, 10.77.1.103], prefer: [lb1] }
  idle: { vrid: 53, vips: [10.77.1.104], prefer: [lb1] }
services:
  web: { listen: ['10.77.1.100:80', '10.77.1.101:80'], mode: dr, scheduler: wrr, realservers: [web1] }
  both: { listen: ['10.77.1.101:81', '10.77.1.103:81'], mode: dr, scheduler: wrr, realservers: [web1] }
`);

describe('reachability per instance', () => {
  const served = mapInstanceServices(config);

  it('maps each instance to the services on its VIPs', () => {
    expect(Object.fromEntries(served)).toEqual({ public: ['web', 'both'], other: ['both'], idle: [] });
  });

  it.each<[string, string[], string[]]>([
    ['lists no VIP if all services are healthy', ['web', 'both'], []],
    ['lists the instance of an unhealthy service', ['both'], ['10.77.1.100']],
    ['lists both instances if a shared service is unhealthy', ['web'], ['10.77.1.100', '10.77.1.102']],
  ])('%s', (_what, well, expected) => {
    expect(listDegradedVips(config.instances, served, (service) => well.includes(service))).toEqual(expected);
  });
});

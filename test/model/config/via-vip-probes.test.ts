import { describe, expect, it } from 'vitest';
import {
  countProbeMarks,
  formatPathKey,
  getReservedMarks,
  listInPathProbes,
  selectProbeSource,
} from '../../../src/model/config/via-vip-probes.ts';
import { storedConfig } from '../../agent/stored-config-fixture.ts';

function buildConfig(services: string) {
  return storedConfig(`
cluster: test
directors:
  lb1: { dip: { eth1: 10.77.1.11, eth2: 10.77.2.11 } }
  lb2: { dip: { eth1: 10.77.1.12, eth2: 10.77.2.12 } }
realservers:
  web1: { rip: 10.77.2.21, gateway: 10.77.2.1 }
  web2: { rip: 10.77.1.22, gateway: 10.77.2.1 }
vrrp:
  public: { vrid: 51, vips: [10.77.1.100, 10.77.1.101], extra_vips: [{ address: 10.77.2.1, interface: eth2 }], prefer: [lb1, lb2] }
services:
${services}`).config;
}

const describeProbes = (services: string): string[] =>
  listInPathProbes(buildConfig(services).services).map(
    ({ path, endpoint: { address, port } }) => `${formatPathKey(path)} by ${address}:${port}`,
  );

describe('in-path probes', () => {
  it('probe each realserver through every listener, regardless of its weight', () => {
    expect(
      describeProbes(
        `  a: { listen: ['10.77.1.100:80', '10.77.1.101:80'], mode: dr, checks: [{ tcp: true, via: vip }, { http: /, via: vip }, ping] }`,
      ),
    ).toEqual([
      'dr 10.77.2.21 by 10.77.1.100:80',
      'dr 10.77.2.21 by 10.77.1.101:80',
      'dr 10.77.1.22 by 10.77.1.100:80',
      'dr 10.77.1.22 by 10.77.1.101:80',
    ]);
  });

  it('use only the listeners that match their protocol and port', () => {
    const listen = "['10.77.1.100:53', '10.77.1.100:53/udp', '10.77.1.100:853']";
    const service = (check: string) =>
      describeProbes(`  a: { listen: ${listen}, mode: dr, realservers: [web2], checks: [${check}] }`);
    expect(service('{ dns: ., type: SOA, via: vip }')).toEqual(['dr 10.77.1.22 by 10.77.1.100:53']);
    expect(service('{ https: /, verify: false, port: 853, via: vip }')).toEqual(['dr 10.77.1.22 by 10.77.1.100:853']);
    expect(service('{ tcp: true, via: vip }')).toHaveLength(2);
  });

  it("follow the forwarding of the service: NAT port, tunnel, and the sorry server's own mode", () => {
    expect(
      describeProbes(`  a: { listen: '10.77.1.100:80', mode: nat, realservers: [{ name: web1, port: 8080 }], checks: [{ tcp: true, via: vip }] }
  b: { listen: '10.77.1.100:81', mode: tun, realservers: [web1], checks: [{ tcp: true, via: vip }], sorry: { address: 10.77.2.99, mode: dr, checks: [{ tcp: true, via: vip }] } }`),
    ).toEqual([
      'nat 10.77.2.21 8080 by 10.77.1.100:80',
      'tun ipip 6080 true 10.77.2.21 by 10.77.1.100:81',
      'dr 10.77.2.99 by 10.77.1.100:81',
    ]);
  });

  it('use the director address that is closest to the realserver as their source', () => {
    const { directors, services } = buildConfig(
      "  a: { listen: '10.77.1.100:80', mode: dr, checks: [{ tcp: true, via: vip }] }",
    );
    const [lb1] = directors;
    if (lb1 === undefined) throw new Error('no director');
    expect(listInPathProbes(services).map(({ path }) => selectProbeSource(lb1, path)?.address)).toEqual([
      '10.77.2.11',
      '10.77.1.11',
    ]);
    expect(selectProbeSource({ dips: [] }, listInPathProbes(services)[0]?.path as never)).toBeUndefined();
  });

  it('use neither mark 0 nor the marks reserved for failover relays', () => {
    const config = buildConfig("  a: { listen: '10.77.1.100:80', mode: dr }");
    const withMarks = (base: number, prefixLength: number) => ({
      ...config,
      ipvs: { ...config.ipvs, probeMarks: { base, prefixLength } },
    });
    expect(getReservedMarks(withMarks(0, 30).ipvs)).toEqual({ first: 1, last: 3 });
    expect(countProbeMarks(withMarks(0, 30))).toBe(2);
    expect(countProbeMarks(withMarks(0x4c56_0000, 16))).toBe(65_535);
    expect(countProbeMarks(withMarks(0x100, 32))).toBe(0);
  });
});

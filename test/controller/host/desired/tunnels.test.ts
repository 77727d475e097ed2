import { describe, expect, it } from 'vitest';
import { buildManagedFiles } from '../../../../src/controller/host/desired/build-managed-files.ts';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import type { DesiredHost } from '../../../../src/controller/host/desired/desired-host.ts';
import { MANAGED_PATHS } from '../../../../src/controller/host/desired/managed-file.ts';
import type { Config } from '../../../../src/model/config/config.ts';
import type { ServiceConfig } from '../../../../src/model/config/virtual-service.ts';
import { loadExampleTopology } from './example-topologies.ts';

const TUN = loadExampleTopology('tun');
const VIP = TUN.services[0]!.listen[0]!.address;
const GUE = { type: 'gue', port: 6080, checksum: true } as const;
const GRE = { type: 'gre', port: 6080, checksum: true } as const;

function withTunnels(...tunnels: readonly ServiceConfig['tunnel'][]): Config {
  const [service] = TUN.services;
  return { ...TUN, services: tunnels.map((tunnel, index) => ({ ...service!, name: `web${index}`, tunnel })) };
}

function host(name: string, config: Config): DesiredHost {
  return buildDesiredHosts(config).find((desired) => desired.host === name)!;
}

function script(desired: DesiredHost): string {
  const files = buildManagedFiles(desired, {}, { networkd: false, networkManager: true }, () => 'x');
  return files.find(({ path }) => path === MANAGED_PATHS.realserverScript)?.content ?? '';
}

describe('realserver tunnels', () => {
  it('decapsulates GUE on its UDP port and receives the result on tunl0', () => {
    const web1 = host('web1', withTunnels(GUE));
    expect(web1.placed).toMatchObject({
      vips: [{ device: 'tunl0', address: VIP }],
      tunnel: true,
      guePorts: [6080],
      gre: null,
    });
    expect(web1.modules.map(({ name }) => name)).toEqual(['ipip', 'fou']);
    expect(web1.sysctls).toMatchObject({ 'net.ipv4.conf.tunl0.rp_filter': '2' });
    expect(web1.inbound).toContainEqual(
      expect.objectContaining({ family: 4, protocol: 'udp', port: 6080, purpose: 'service web0' }),
    );
    expect(web1.inbound.some(({ protocol }) => protocol === 'ipip')).toBe(false);
  });

  it.each([true, false])("creates a GRE device that matches the directors' setting: checksum %s", (checksum) => {
    const web1 = host('web1', withTunnels({ ...GRE, checksum }));
    expect(web1.placed).toMatchObject({
      vips: [{ device: 'lvs-gre', address: VIP }],
      tunnel: false,
      guePorts: [],
      gre: { local: '10.77.1.21', checksum },
    });
    expect(web1.modules.map(({ name }) => name)).toEqual(['ip_gre']);
    expect(web1.sysctls).toMatchObject({ 'net.ipv4.conf.lvs-gre.rp_filter': '2' });
    expect(web1.sysctls).not.toHaveProperty('net.ipv4.conf.tunl0.rp_filter');
    expect(web1.inbound).toContainEqual(
      expect.objectContaining({ family: 4, protocol: 'gre', port: null, purpose: 'service web0' }),
    );
  });

  it('puts a VIP on every tunnel device that uses it, and lists each GUE port once', () => {
    const other = { ...GUE, port: 400 };
    const web1 = host('web1', withTunnels(GUE, GRE, other, { ...GUE, checksum: false }));
    expect(web1.placed.vips.map(({ device }) => device)).toEqual(['lvs-gre', 'tunl0']);
    expect(web1.placed.guePorts).toEqual([400, 6080]);
  });

  it('creates the tunnels on start and removes them on stop', () => {
    const text = script(host('web1', withTunnels(GUE, GRE)));
    const lines = text.split('\n').map((line) => line.trim());
    expect(lines).toEqual(
      expect.arrayContaining([
        '#: tunnel tunl0',
        '#: tunnel gue 6080',
        '#: tunnel gre 10.77.1.21 checksum',
        'gue 6080 || return 1',
        '[ -e /sys/class/net/lvs-gre ] || ip link add lvs-gre type gre local 10.77.1.21 icsum || return 1',
        'ip fou del port 6080 2>/dev/null',
        'ip link del lvs-gre 2>/dev/null',
      ]),
    );
    // The device must exist before its sysctls and addresses are set.
    const at = (part: string) => text.indexOf(part);
    expect(at('ip link add lvs-gre')).toBeLessThan(at('value net/ipv4/conf/lvs-gre/rp_filter'));
    expect(at('value net/ipv4/conf/lvs-gre/rp_filter')).toBeLessThan(at('vip 10.77.1.102/32 lvs-gre'));
    expect(script(host('web1', withTunnels({ ...GRE, checksum: false })))).toContain('gre local 10.77.1.21 ||');
  });

  it('sets the MSS only if there is a tunnel', () => {
    expect(script(host('web1', withTunnels(GUE)))).toContain('\n  segments 32\n');
    expect(script(host('web1', withTunnels(GRE)))).toContain('\n  segments 28\n');
    expect(script(host('web1', loadExampleTopology('dr')))).not.toContain('segments');
  });

  it('marks the GRE device as unmanaged in NetworkManager', () => {
    const files = buildManagedFiles(
      host('web1', withTunnels(GRE)),
      {},
      { networkd: false, networkManager: true },
      () => 'x',
    );
    const text = files.find(({ path }) => path === MANAGED_PATHS.networkManager)?.content;
    expect(text).toContain('unmanaged-devices+=interface-name:tunl0;interface-name:lvs-gre\n');
  });
});

describe('director kernel requirements', () => {
  const needs = (config: Config) => host('lb1', config).director?.kernelRequirements;

  it('depend on the tunnel type and checksum', () => {
    expect(needs(withTunnels(GUE, { ...GUE, checksum: false }, GRE, { ...GRE, type: 'ipip' }))).toEqual([
      { what: 'service web0 uses a gue tunnel with checksums', atLeast: [5, 3] },
      { what: 'service web1 uses a gue tunnel', atLeast: [5, 2] },
      { what: 'service web2 uses a gre tunnel', atLeast: [5, 3] },
    ]);
  });

  it('apply only if the service or its sorry server uses TUN', () => {
    const config = withTunnels(GRE);
    const [service] = config.services;
    const sorry = { kind: 'host', address: VIP, port: null, mode: 'tun', quiesce: false, checks: [] } as const;
    expect(needs({ ...config, services: [{ ...service!, mode: 'dr' }] })).toEqual([]);
    expect(needs({ ...config, services: [{ ...service!, mode: 'dr', sorry }] })).toHaveLength(1);
  });
});

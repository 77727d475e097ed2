/** Imports and exports routes, process trackers, instances without a VIP, virtual MAC names and AH. */
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { checkKeepalivedCompatibility } from '../../../../src/controller/convert/keepalived/compatibility.ts';
import { exportKeepalived } from '../../../../src/controller/convert/keepalived/export/export-keepalived.ts';
import { importKeepalived } from '../../../../src/controller/convert/keepalived/import/import-keepalived.ts';
import { describeConfig } from '../../../../src/model/config/describe/describe-config.ts';
import { formatFlow } from '../../../../src/model/config/describe/format-yaml.ts';
import { toYamlTree } from '../../../../src/model/config/describe/settings-to-yaml.ts';
import { loadTopology } from '../../../../src/model/config/load-topology.ts';
import { VRRP_TOPOLOGY } from './vrrp-topology.ts';

function load(text: string) {
  const loaded = loadTopology(text, 'topology.yaml');
  expect(loaded.problems).toBeUndefined();
  return loaded.config;
}

function importFiles(files) {
  const named = files.map(({ director, text }) => ({ director, file: { name: `${director}.conf`, text } }));
  const { topology, notes } = importKeepalived({
    files: named,
    include: () => [],
    addresses: [],
    names: new Map(),
    cluster: 'c',
    secrets: 'text',
  });
  const lost = notes.filter(({ kind }) => kind === 'lost').map(({ why }) => why);
  return { ...topology, lost, vrrp: parse(topology.text).vrrp };
}

const buildInstance = (lines, name = 'a') =>
  `vrrp_instance ${name} {\n interface eth0\n virtual_router_id 61\n ${lines}\n}\n`;
const VIP = 'virtual_ipaddress {\n 192.0.2.100\n }\n';
const importText = (text) => importFiles([{ director: 'lb1', text }]);

it('exports a topology and imports the same instances, except the one without a VIP', () => {
  const config = load(VRRP_TOPOLOGY);
  const { files, untold } = exportKeepalived(config, 'shown');
  expect(untold.map(({ path }) => path)).toEqual(['vrrp.role']);
  const imported = importFiles(files);
  expect(imported.lost).toEqual([]);
  const select = ({ name, vips, routes, track, virtualMac, authentication, dontTrackPrimary }) => ({
    name,
    vips,
    routes,
    track,
    virtualMac: virtualMac.name,
    authentication,
    dontTrackPrimary,
  });
  expect(imported.config.instances.map(select)).toEqual(config.instances.slice(0, 3).map(select));
  expect(imported.config.syncGroups).toMatchObject([{ members: ['six', 'back'] }]);
});

it('describes these settings as a topology that gives the same instances', () => {
  const config = load(VRRP_TOPOLOGY);
  const text = formatFlow(toYamlTree(describeConfig(config))).replace('${masked}', 's3cret');
  expect(load(text).instances).toEqual(config.instances);
});

describe('a line of virtual_routes', () => {
  it.each([
    [
      'src 192.0.2.100 to 10.1.0.0/16 via 192.0.2.1 dev eth1',
      { destination: '10.1.0.0/16', via: '192.0.2.1', interface: 'eth1', source: '192.0.2.100' },
      0,
    ],
    [
      'default gw 192.0.2.1 table main priority 3',
      { destination: '0.0.0.0/0', via: '192.0.2.1', table: 254, metric: 3 },
      0,
    ],
    ['inet6 default dev eth0 scope link', { destination: '::/0', interface: 'eth0' }, 0],
    ['default via inet6 2001:db8::1', { destination: '::/0', via: '2001:db8::1' }, 0],
    ['10.1.0.0/16 via 192.0.2.1 mtu 1400', { destination: '10.1.0.0/16', via: '192.0.2.1' }, 1],
    ['10.1.0.0/16 via 192.0.2.1 or 192.0.2.2', { destination: '10.1.0.0/16', via: '192.0.2.1' }, 1],
    ['prohibit 10.1.0.0/16', { destination: '10.1.0.0/16', blackhole: true }, 1],
    ['10.1.0.0/16 nexthop via 192.0.2.1 nexthop via 192.0.2.2', undefined, 1],
    ['from 2001:db8::/64 to default dev eth0', undefined, 1],
  ])('%s', (line, route, losses) => {
    const { vrrp, lost, config } = importText(buildInstance(`${VIP} virtual_routes {\n ${line}\n }`));
    expect([vrrp.a.routes?.[0], lost.length, config === null]).toEqual([route, losses, false]);
  });

  it('becomes an open question if it names a table of the host', () => {
    const { config, text } = importText(buildInstance(`${VIP} virtual_routes {\n default via 192.0.2.1 table isp\n }`));
    expect([config, text]).toEqual([null, expect.stringContaining('DECIDE (required)')]);
  });
});

it('imports an instance without a VIP as version 2', () => {
  const { config, lost } = importText(buildInstance('priority 90'));
  expect([config.instances, lost]).toMatchObject([[{ version: 2, vips: [] }], []]);
});

it("gives the virtual MAC interfaces keepalived's names", () => {
  const six = buildInstance('use_vmac\n virtual_ipaddress {\n fe80::100\n }', 'b');
  const listNames = (text) => Object.values(importText(text).vrrp).map((instance) => instance.virtual_mac.name);
  expect(listNames(six)).toEqual(['vrrp.61']);
  expect(listNames(buildInstance(`${VIP} use_vmac`) + six)).toEqual([undefined, undefined]);
  expect(listNames(`global_defs {\n vmac_prefix lb\n}\n${buildInstance(`${VIP} use_vmac`)}${six}`)).toEqual([
    'lb.61',
    'lb6.61',
  ]);
});

describe('the comparison before a migration', () => {
  const text = `vrrp_track_process web {\n process nginx\n}\n${buildInstance(`${VIP} mcast_src_ip 192.0.2.11
    authentication {\n auth_type AH\n auth_pass s3cret\n }
    track_process {\n web\n }
    virtual_routes {\n blackhole 10.1.0.0/16\n }`)}`;
  const compare = (change) => {
    const { config } = importText(text);
    const instances = [{ ...config.instances[0], ...change }];
    const { vrrpProblems, losses } = checkKeepalivedCompatibility(
      { ...config, instances },
      'lb1',
      { name: 'lb1.conf', text },
      () => [],
    );
    return [...vrrpProblems, ...losses.map(({ name }) => name)];
  };

  it('finds no difference in the imported topology', () => expect(compare({})).toEqual([]));

  it('finds a plain password, a missing route and a missing process tracker', () => {
    const authentication = { pass: { source: 'literal', value: 's3cret' } };
    const track = { interfaces: [], scripts: [], services: [], files: [] };
    expect(compare({ authentication, routes: undefined, track })).toEqual([
      'a: authentication',
      'track_process',
      'virtual_routes',
    ]);
  });
});

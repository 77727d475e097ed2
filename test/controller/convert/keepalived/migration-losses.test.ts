/** A topology that was imported loses nothing, and each setting that is then removed from it is a named loss. */
import { expect, it } from 'vitest';
import { checkKeepalivedCompatibility } from '../../../../src/controller/convert/keepalived/compatibility.ts';
import { importKeepalived } from '../../../../src/controller/convert/keepalived/import/import-keepalived.ts';

const instance = (settings = '') => `vrrp_instance shop {
  interface eth1
  virtual_router_id 51
  virtual_ipaddress {
    10.0.0.100
  }
  ${settings}
}\n`;
const service = (listener: string, mode: string, ...servers: (readonly [endpoint: string, settings?: string])[]) =>
  `virtual_server ${listener} {\nprotocol TCP\nlb_kind ${mode}\n${servers.map(([endpoint, settings = '']) => `real_server ${endpoint} {\n${settings}\n}\n`).join('')}}\n`;

/** Returns the names of the losses of the imported topology, after `change` has edited its Config. */
function listLossNames(text: string, change: (config) => void = () => {}): string[] {
  const file = { name: 'keepalived.conf', text };
  const { topology } = importKeepalived({
    files: [{ director: 'lb1', file }],
    include: () => [],
    addresses: [{ director: 'lb1', interface: 'eth1', address: '10.0.0.11' }],
    names: new Map(),
    cluster: 'shop',
    secrets: 'text',
  });
  const config = structuredClone(topology.config);
  change(config);
  const { losses, vrrpProblems, services } = checkKeepalivedCompatibility(config, 'lb1', file, () => []);
  expect([...vrrpProblems, ...services]).toEqual([]);
  return losses.map(({ name }) => name);
}

it.each<[string, string, (config) => unknown]>([
  [
    'notify_down',
    instance() +
      service(
        '10.0.0.100 80',
        'DR',
        ['10.0.0.21 80', 'notify_down "/bin/a"'],
        ['10.0.0.22 80', 'notify_down "/bin/b"'],
      ),
    (config) => delete config.services[0].realservers[1].notify,
  ],
  [
    'real_server',
    instance() + service('10.0.0.100 80', 'NAT', ['10.0.1.21 80'], ['10.0.1.21 8080']),
    (config) => config.services[0].realservers.pop(),
  ],
  [
    'real_server',
    instance() + service('fwmark 7', 'DR', ['10.0.0.21 0'], ['10.0.0.22 0']),
    (config) => config.services[0].realservers.pop(),
  ],
  [
    'virtual_routes',
    instance('virtual_routes {\n192.0.2.0/24 via 10.0.0.1 dev eth1\n}'),
    (config) => Object.assign(config.instances[0].routes[0], { via: '10.0.0.2' }),
  ],
  [
    'track_process',
    `vrrp_track_process web {\nprocess nginx\n}\n${instance('track_process {\nweb\n}')}`,
    (config) => delete config.instances[0].track.processes,
  ],
  [
    'checks',
    service('10.0.0.200 80', 'DR', ['10.0.0.21 80', 'TCP_CHECK {\n}']),
    (config) => config.services[0].realservers[0].checks.pop(),
  ],
])('loses %s only if the topology lacks it', (name, text, remove) => {
  expect(listLossNames(text)).toEqual([]);
  expect(listLossNames(text, remove)).toEqual([name]);
});

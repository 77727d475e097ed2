import { expect, it } from 'vitest';
import { formatAnsibleInventory } from '../../../src/controller/convert/ansible-inventory.ts';
import { serializeAgentConfig } from '../../../src/controller/host/desired/agent-config.ts';
import { resolveHosts } from '../../../src/controller/inventory/resolve-hosts.ts';
import { readSudoPassword } from '../../../src/controller/load/sudo-password.ts';
import { maskTopology } from '../../../src/controller/reach/records/topology-text.ts';
import { loadTopology } from '../../../src/model/config/load-topology.ts';

const TOPOLOGY = `cluster: shop
ssh: { become_password: pw-all }
directors: { lb1: { dip: { eth0: 192.0.2.11 }, ssh: { become_password: pw-lb1 } } }
realservers:
  web1: { rip: 192.0.2.21, ssh: { become_password: pw-web1 } }
  web2: { rip: 192.0.2.22 }
vrrp: { public: { vrid: 51, prefer: [lb1], vips: [192.0.2.100] } }
services: { http: { listen: "192.0.2.100:80", mode: dr, checks: [tcp] } }
`;

function loadConfig() {
  const loaded = loadTopology(TOPOLOGY, 'topology.yaml', '/');
  if ('problems' in loaded) throw new Error(JSON.stringify(loaded.problems));
  return loaded.config;
}

it("prefers a host's own password to the one for all hosts", async () => {
  const hosts = resolveHosts(loadConfig(), null);
  const passwords = await Promise.all(hosts.map(({ becomePassword }) => readSudoPassword(becomePassword)));
  expect(passwords).toEqual(['pw-lb1', 'pw-web1', 'pw-all']);
});

it("keeps the password out of the agent's configuration, the history and an exported inventory", () => {
  const config = loadConfig();
  const texts = [serializeAgentConfig(config, 'lb1'), maskTopology(TOPOLOGY, config), formatAnsibleInventory(config)];
  for (const text of texts) expect(text).not.toContain('pw-');
});

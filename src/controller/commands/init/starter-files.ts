/** Turns an example topology for the lab into the files that `lvsctl init` writes. They are valid without changes. */
import { loadTopology } from '../../../model/config/load-topology.ts';
import type { Template } from './templates.ts';

export const SCHEMA_FILE = 'topology.schema.json';

/** The addresses are reserved for documentation (RFC 5737 and 3849), so a file that was not edited reaches no real host. */
const PLACEHOLDERS: readonly (readonly [inLab: string, inTemplate: string])[] = [
  ['10.77.1.', '192.0.2.'],
  ['10.77.2.', '198.51.100.'],
  ['10.77.9.', '203.0.113.'],
  ['fd77:1::', '2001:db8::'],
  ['eth1', 'eth0'],
  ['eth2', 'eth1'],
  ['/index.html', '/'],
];

const SECTION_COMMENTS: Readonly<Record<string, string>> = {
  directors: "The hosts that have the virtual IP addresses (VIPs). `dip` has each host's interfaces and own addresses.",
  realservers: "The backend servers. `rip` is the server's own address. A higher `weight` brings more connections.",
  groups: 'Named sets of realservers.',
  scripts: 'Commands that test the application on each director. Exit code 0 means that it works.',
  vrrp: 'The VIPs, which move between the directors. Each `vrid` (1 to 255) must be unique on its network.',
  sync_groups: 'These instances are always MASTER on the same director.',
  bgp: "The directors' AS number, their router, and a VIP outside their networks.",
  sync: 'The directors copy their open connections to each other.',
  masquerade: 'The connections from this network leave with the outer VIP as their source.',
  ipvs: 'A quiet session must stay known until the first TCP keepalive, which comes after 2 hours.',
  check_defaults: 'The timing of all health checks.',
  services: '`listen` is a VIP and a port. A realserver that fails the checks gets no new connections.',
};

/** See "Busy director" in docs/measurements.md. A BACKUP takes over after 3.6 intervals. */
const ADVERT_INTERVAL = '250ms';

const RETRY_KEY = '# Clients try again while an application restarts.\nretry_refused: true\n\n';
const DRAIN_KEY = '# A realserver drains itself before it shuts down.\nself_drain: true\n\n';

/** `retry_refused` has no effect with source NAT. */
function addServiceDefaults(example: string): string {
  if (!/^services:/m.test(example)) return example;
  return example
    .replaceAll(/^( +)vrid: .*\n/gm, `$&$1advert_interval: ${ADVERT_INTERVAL}\n`)
    .replaceAll(/\{ vrid: \d+,/g, `$& advert_interval: ${ADVERT_INTERVAL},`)
    .replace(/^services:/m, `${example.includes('source_nat:') ? '' : RETRY_KEY}${DRAIN_KEY}$&`);
}

export function renderStarterTopology({ purpose, hostPrefix = 'web' }: Template, example: string): string {
  const sections = PLACEHOLDERS.reduce((text, [from, to]) => text.replaceAll(from, to), addServiceDefaults(example))
    .replace(/^(#.*\n)*cluster:.*\n/, '')
    .replaceAll(/\bweb(?=\d)/g, hostPrefix)
    .replaceAll(/^\w+(?=:)/gm, (key) => (key in SECTION_COMMENTS ? `# ${SECTION_COMMENTS[key]}\n${key}` : key));
  return `# yaml-language-server: $schema=${SCHEMA_FILE}
# A topology for ${purpose}.
# Replace the addresses and interfaces with your own. \`lvsctl explain KEY\` describes any key and its default.
# \`lvsctl validate\` checks this file, \`lvsctl plan\` shows the changes, and \`lvsctl apply\` applies them.
cluster: my-cluster

# The inventory contains the SSH addresses and users of the hosts.
inventory: inventory.yaml
${sections}`;
}

export function renderStarterInventory(topology: string): string {
  const loaded = loadTopology(topology, 'topology.yaml');
  if ('problems' in loaded) throw new Error(`the template is not valid: ${loaded.problems[0]?.message}`);
  const groups = Object.entries({
    directors: loaded.config.directors.map(({ name, dips }) => renderHost(name, dips[0]?.address)),
    realservers: loaded.config.realservers.map(({ name, rips }) => renderHost(name, rips[0])),
  }).filter(([, hosts]) => hosts.length > 0);
  return `# An Ansible YAML inventory. It provides the SSH settings for the topology's hosts of the same name.
# lvsctl also reads ~/.ssh/config and verifies host keys against known_hosts.
all:
  vars:
    ansible_user: admin                   # needs sudo on the hosts
    # ansible_private_key_file: ~/.ssh/id_ed25519
    # ansible_ssh_common_args: -o ProxyJump=bastion.example.com
  children:
${groups.map(([group, hosts]) => `    ${group}:\n      hosts:\n${hosts.join('')}`).join('')}`;
}

function renderHost(name: string, address: string = name): string {
  return `        ${name}: { ansible_host: ${address} }\n`;
}

/** Tests which address the built lvsctl dials. It runs in an empty network namespace, so every attempt fails at once. */
// @module-tag root
// @module-tag ssh

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { createHome } from '../controller/transport/ssh/home-fixture.ts';
import { SHAPES } from '../controller/transport/ssh/ssh-config-shapes.ts';
import { LVSCTL } from '../scenarios/lvsctl-process.ts';

const TOPOLOGY = `cluster: shop
directors: { lb1: { dip: { eth1: 10.77.1.11 } } }
realservers:
  web1.example.com: { rip: 10.77.1.21, ssh: { host: web1.example.com } }
  web2.example.com: { rip: 10.77.1.22 }
  web3.example.com: { rip: 10.77.1.23 }
vrrp: { public: { vrid: 51, prefer: [lb1], vips: [10.77.1.100] } }
services: { http: { listen: "10.77.1.100:80", mode: dr, checks: [tcp] } }
`;

async function listDialled(files: Record<string, string>, ...args: string[]): Promise<string[]> {
  const { home } = createHome(files);
  writeFileSync(join(home, 'play.yml'), '- { hosts: "web*", gather_facts: false, tasks: [{ command: id }] }\n');
  writeFileSync(join(home, 'topology.yaml'), TOPOLOGY);
  writeFileSync(join(home, 'hosts.ini'), 'web2.example.com ansible_host=web2.example.com\nweb3.example.com\n');
  const { exitCode, all } = await execa('unshare', ['-n', LVSCTL, 'play', 'play.yml', ...args], {
    cwd: home,
    all: true,
    reject: false,
    env: { HOME: home, XDG_STATE_HOME: home, LVSCTL_TOPOLOGY: undefined },
  });
  expect(exitCode, all).toBe(4);
  return [...new Set(all.match(/(?<=\()[\w.]+:\d+(?=\))/g))].sort();
}

it.each([
  ['Include inside another Host', '192.0.2.21:22'],
  ['Match exec that succeeds', '198.51.100.1:22'],
  ['ProxyCommand none before ProxyJump', '192.0.2.21:22'],
])('follows $HOME/.ssh/config: %s', async (title, address) => {
  const { config = '', files } = SHAPES.find((shape) => shape.title === title) ?? {};
  expect(await listDialled({ config, ...files }, '-i', 'web1,')).toEqual([address]);
});

it("never replaces ssh.host or ansible_host with the topology's address", async () => {
  expect(await listDialled({}, '-t', 'topology.yaml', '-i', 'hosts.ini')).toEqual([
    '10.77.1.23:22',
    'web1.example.com:22',
    'web2.example.com:22',
  ]);
});

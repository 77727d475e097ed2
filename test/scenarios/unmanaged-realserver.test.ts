/** Tests the commands that name an unmanaged realserver. Its SSH port is a local socket that counts connections. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createLvsctlRunner } from './lvsctl-runner.ts';

const FOLDER = mkdtempSync(join(tmpdir(), 'lvsctl-'));
const lvsctl = createLvsctlRunner(FOLDER);
let connections = 0;
const server = createServer((socket) => {
  connections += 1;
  socket.destroy();
});

beforeAll(async () => {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  writeFileSync(
    join(FOLDER, 'topology.yaml'),
    `cluster: shop
ssh: { host: 127.0.0.1, port: ${(server.address() as AddressInfo).port} }
directors:
  lb1: { dip: { eth1: [10.77.1.11, 'fd77:1::11'] }, vips: [10.77.1.100, 10.77.1.1, 'fd77:1::100'] }
realservers:
  web1: { rip: 10.77.1.21 }
  web2: { rip: [10.77.1.22, 'fd77:1::22'], managed: false }
  web3: { rip: 10.77.1.23, gateway: { via: 10.77.1.1, scope: host }, ssh: false }
  web4: { rip: 10.77.1.24, managed: false }
services:
  direct: { listen: 10.77.1.100:80, mode: dr, realservers: [web1, web2] }
  six: { listen: '[fd77:1::100]:80', mode: dr, realservers: [web2] }
  translated: { listen: 10.77.1.100:81, mode: nat, realservers: [web3] }
  tunnelled: { listen: 10.77.1.100:82, mode: tun, realservers: [web4] }
`,
  );
});

afterAll(() => {
  server.close();
  rmSync(FOLDER, { recursive: true });
});

const run = (...args: string[]) => lvsctl(...args, '-t', 'topology.yaml');

function play(hosts: string, task: string) {
  writeFileSync(join(FOLDER, 'play.yaml'), `- hosts: ${hosts}\n  tasks:\n    - ${task}\n`);
  return run('play', 'play.yaml');
}

it('refuses a command, a selection and a task that need a login', async () => {
  const refusal = { exitCode: 5, stderr: expect.stringContaining('never logs in') };
  expect(await run('maintain', 'web*', '--run', 'reboot')).toMatchObject(refusal);
  expect(await run('plan', '--limit', 'web2')).toMatchObject(refusal);
  expect(await play('realservers', 'command: "true"')).toMatchObject(refusal);
  const conditional = await play('web2', '{ command: "true", when: "1 == 1" }');
  expect(conditional.exitCode).toBe(2);
  expect(conditional.stdout + conditional.stderr).toContain('never logs in');
  expect((await play('web2', 'debug: { msg: "{{ ansible_hostname | default(1) }}" }')).exitCode).toBe(0);
  expect(connections).toBe(0);
  await play('web1', 'command: "true"');
  expect(connections).toBeGreaterThan(0);
});

it('leaves unmanaged realservers out of the Ansible inventory', async () => {
  const { stdout } = await run('export', 'ansible');
  expect(stdout).toContain('# web2 is left out');
  expect(stdout.match(/web\d:/g)).toEqual(['web1:']);
});

it.each(['web2', 'web3', 'web4'])('prints a valid shell script for %s', async (name) => {
  const { stdout } = await run('export', 'realserver', name);
  const inner = /<<'END_OF_SCRIPT'\n(.*)\nEND_OF_SCRIPT/s.exec(stdout)?.[1];
  expect(inner).toContain('start()');
  for (const input of [stdout, inner ?? '']) await execa('sh', ['-n'], { input });
  expect(stdout.includes('Make 10.77.1.1 the default gateway')).toBe(name === 'web3');
});

it('prints Windows commands for DR and NAT, and refuses TUN and a managed host', async () => {
  const exportWindows = (name: string) => run('export', 'realserver', name, '--os', 'windows');
  const { stdout } = await exportWindows('web2');
  expect(stdout).toContain('UNTESTED');
  expect(stdout).toContain("ipv4 add address $loopback '10.77.1.100' '255.255.255.255'");
  expect(stdout).toContain("ipv6 add address $loopback 'fd77:1::100/128'");
  expect((await exportWindows('web3')).stdout).toMatch(/New-NetRoute .* -NextHop '10.77.1.1'/);
  expect(await exportWindows('web4')).toMatchObject({ exitCode: 5, stderr: expect.stringContaining('mode: tun') });
  expect(await exportWindows('web1')).toMatchObject({
    exitCode: 5,
    stderr: expect.stringContaining('needs no script'),
  });
});

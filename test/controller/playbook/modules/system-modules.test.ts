/** Tests shell, raw, script, wait_for, uri, package and sysctl, without changing the system that runs the tests. */
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { play } from '../local-hosts.ts';
import { runModule } from '../run-module.ts';

const folder = mkdtempSync(join(tmpdir(), 'programs-'));
const servers: Server[] = [];
afterAll(() => {
  for (const server of servers) server.close();
  rmSync(folder, { recursive: true });
});

it('shell runs a script without exposing it in the process list', () => {
  const cmd = "cd / && for i in 1 2; do echo \"$i'\"; done | tail -n 1; tr '\\0' ' ' </proc/$$/cmdline >&2";
  const result = runModule('shell', { cmd });
  expect(result).toMatchObject({ changed: true, rc: 0, stdout: "2'" });
  expect(result.stderr).not.toContain('for i');
  expect(runModule('shell', { cmd: 'echo $BASH_VERSION; cat', executable: '/bin/bash', stdin: 'in' }).stdout).toMatch(
    /^\d.*\nin$/,
  );
  expect(runModule('shell', { cmd: 'exit 3' })).toMatchObject({ failed: true, rc: 3 });
  expect(runModule('shell', { cmd: 'false', chdir: '/etc', creates: 'passwd' })).toMatchObject({ changed: false });
  expect(runModule('raw', { cmd: 'echo a; echo b >&2' })).toMatchObject({ stdout: 'a', stderr: 'b' });
});

it('script runs a local script on the host and deletes it afterwards', () => {
  const path = join(folder, 'program');
  writeFileSync(path, '#!/bin/sh\necho "$0 $1|$2"\nexit 2\n');
  const result = runModule('script', { cmd: `${path} "a b" c` });
  expect(result).toMatchObject({ failed: true, rc: 2, stdout: expect.stringMatching(/ a b\|c$/) });
  const [program = ''] = String(result.stdout).split(' ');
  expect(runModule('stat', { path: program })).toMatchObject({ stat: { exists: false } });
});

it("sysctl keeps one line per key, in Ansible's format", () => {
  const sysctl_file = join(folder, 'sysctl.conf');
  writeFileSync(sysctl_file, '# mine\nnet.a = 1\nkernel.b=2\nnet.a=3\n');
  const args = { name: 'net.a', value: ' 4 ', sysctl_file, reload: false };
  expect(runModule('sysctl', args)).toMatchObject({ changed: true });
  expect(readFileSync(sysctl_file, 'utf8')).toBe('# mine\nnet.a=4\nkernel.b=2\n');
  expect(runModule('sysctl', args)).toEqual({ changed: false });
  expect(runModule('sysctl', { ...args, state: 'absent' })).toMatchObject({ changed: true });
  expect(runModule('sysctl', { ...args, name: 'kernel.new', value: true })).toMatchObject({ changed: true });
  expect(readFileSync(sysctl_file, 'utf8')).toBe('# mine\nkernel.b=2\nkernel.new=1\n');
});

it('package detects which packages are installed', { tags: ['apt-get'] }, () => {
  const entry = (name: string) => `Package: ${name}\nStatus: install ok installed\nArchitecture: all\nVersion: 1\n\n`;
  writeFileSync(join(folder, 'status'), entry('first') + entry('second'));
  const run = (args, check = false) => runModule('package', args, { check, environment: { DPKG_ADMINDIR: folder } });
  expect(run({ name: ['first', 'second'] })).toEqual({ changed: false });
  expect(run({ name: ['first', 'third'] }, true)).toEqual({ changed: true });
  expect(run({ name: ['third'], state: 'absent' })).toEqual({ changed: false });
});

async function startServer(): Promise<string> {
  const server = createServer((request, response) => {
    let body = '';
    request.on('data', (chunk) => (body += chunk));
    request.on('end', () => {
      const { authorization, 'content-type': type } = request.headers;
      response.statusCode = request.url === '/none' ? 404 : 201;
      response.setHeader('Content-Type', 'application/json');
      if (request.url === '/large') response.write(' '.repeat(1_000_000));
      response.end(JSON.stringify({ method: request.method, body, authorization, type }));
    });
  });
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

describe('uri and wait_for', { tags: ['curl', 'ip'] }, () => {
  it('encode a list of form fields, and refuse content that would be cut off', async () => {
    const url = `http://${await startServer()}/`;
    const { events } = await play(`- hosts: web
  tasks:
    - uri: { url: "${url}", method: POST, status_code: 201, body_format: form-urlencoded, body: [[a, 1], [b, [2, 3]]] }
    - uri: { url: "${url}large", status_code: 201, return_content: true }
`);
    expect(events.filter(({ type }) => type === 'result')).toMatchObject([
      { result: { json: { body: 'a=1&b=2&b=3' } } },
      { result: { msg: expect.stringContaining('larger than 1,000,000 bytes') } },
    ]);
  });

  it('send requests and probe ports from the host', async () => {
    const [address, port] = [await startServer(), 0];
    const { events } = await play(`- hosts: web
  gather_facts: false
  tasks:
    - wait_for: { port: ${address.split(':')[1]}, timeout: 5 }
    - wait_for: { port: ${port + 1}, state: stopped, timeout: 5 }
    - wait_for: { path: /etc/passwd, search_regex: "^root:\\\\w" }
    - uri:
        url: http://${address}/x
        method: POST
        body_format: json
        body: { a: ["it's", 1] }
        url_username: u
        url_password: 'p"'
        status_code: [200, 201]
    - { uri: { url: "http://${address}/none" }, register: no, ignore_errors: true }
    - { wait_for: { path: /none, timeout: 1 }, ignore_errors: true }
`);
    expect(events.filter(({ type }) => type === 'result')).toMatchObject([
      { status: 'ok' },
      { status: 'ok' },
      { status: 'ok' },
      {
        status: 'ok',
        result: {
          status: 201,
          json: {
            method: 'POST',
            body: '{"a":["it\'s",1]}',
            type: 'application/json',
            authorization: `Basic ${btoa('u:p"')}`,
          },
        },
      },
      { status: 'ignored', result: { status: 404, msg: 'Status code was 404 and not [200]' } },
      { status: 'ignored', result: { msg: 'Timeout when waiting for /none' } },
    ]);
  });

  it('detect open connections with state: drained', async () => {
    const port = Number((await startServer()).split(':')[1]);
    const client = connect(port, '127.0.0.1');
    await once(client, 'connect');
    const args = { port, state: 'drained', timeout: 1 };
    expect(runModule('wait_for', args)).toMatchObject({ failed: true });
    expect(runModule('wait_for', { ...args, host: '127.0.0.2' })).not.toHaveProperty('failed');
    client.destroy();
  });
});

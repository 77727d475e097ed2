/** A sandboxed notify command is searched for what the sandbox prevents. */
import { expect, it } from 'vitest';
import {
  findSandboxWarnings,
  listSandboxedNotifyCommands,
} from '../../../../src/controller/jobs/migrate/sandboxed-notify-commands.ts';
import { loadExampleTopology } from '../../host/desired/example-topologies.ts';

const PATH = '/usr/local/bin/on-master';

function findWarnings(script: string, runAs = {}): string[] {
  const config = structuredClone(loadExampleTopology('dr'));
  Object.assign(config.instances[0].notify, { master: ['on-master'], ...runAs });
  const lines = script.split('\n').map((text, index) => ({ path: PATH, line: index + 1, text }));
  return findSandboxWarnings(listSandboxedNotifyCommands(config, 'lb1'), lines);
}

it.each([
  'worker &',
  'worker >/dev/null 2>&1 & echo started',
  'nohup worker',
  'if true; then /usr/sbin/nginx',
  'haproxy -f /etc/haproxy/haproxy.cfg',
  'redis-server --daemonize yes',
])('warns about the background program in %j', (line) => {
  expect(findWarnings(`#!/bin/sh\n${line}`)).toEqual([expect.stringContaining(`background program (${PATH}:2)`)]);
});

it.each([
  'echo "$3" > /etc/keepalived/state',
  'echo x | tee -a "/etc/hosts"',
  "sed -i 's/a/b/' /etc/app.conf",
  'ln -sf /srv/master.conf /etc/app.conf && systemctl reload app',
  'sysctl -w net.ipv4.ip_forward=1',
])('warns about the write in %j', (line) => {
  expect(findWarnings(line)).toEqual([expect.stringContaining('write to a read-only path')]);
});

it.each([
  'true && systemctl start nginx >/dev/null 2>&1',
  'worker &>/var/log/worker.log',
  'cp /etc/app.conf /var/backups/',
  "sed 's/a/b/' /etc/app.conf >/run/app.conf",
  'nginx -s reload',
  'curl "http://monitor/?host=a&state=b"',
  '# worker &',
  '#!/usr/bin/python3\nflags = a & b',
])('does not warn about %j', (script) => {
  expect(findWarnings(script)).toEqual([]);
});

it('does not warn about an unconfined command', () => {
  expect(findWarnings('worker &', { unconfined: true })).toEqual([]);
});

/** Tests `lvsctl export`: the result on stdout, unsupported settings on stderr, and the exit code. */
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { afterAll, expect, it } from 'vitest';
import { createLvsctlRunner, ROOT } from './lvsctl-runner.ts';

const FOLDER = mkdtempSync(join(tmpdir(), 'lvsctl-'));
afterAll(() => rmSync(FOLDER, { recursive: true }));
const lvsctl = createLvsctlRunner(FOLDER);
const topology = (name: string) => resolve(ROOT, `inventory/topologies/${name}.yaml`);

it('lists settings that keepalived cannot express and exits with 2, and requires --director', async () => {
  expect(await lvsctl('export', 'keepalived', topology('fwmark'), '--director', 'lb1')).toEqual({
    exitCode: 2,
    stdout: expect.stringContaining('virtual_server fwmark 6 {'),
    stderr:
      'Not exported:\n  services.web.fwmark: keepalived does not mark packets; add firewall rules that mark the traffic to 10.77.1.105 tcp/80, 10.77.1.105 tcp/443',
  });
  expect(await lvsctl('export', 'keepalived', topology('dr'))).toMatchObject({
    exitCode: 5,
    stderr: expect.stringContaining('select one with --director'),
  });
});

it('writes one private file per director, with passwords only if --secrets is given', async () => {
  const text = readFileSync(topology('vrrp-only'), 'utf8').replace(
    /vrid: (\d+),/,
    `vrid: $1, version: 2, authentication: { pass: "\${cmd:echo s3cret}" },`,
  );
  writeFileSync(join(FOLDER, 'secret.yaml'), text);
  const file = join(FOLDER, 'conf/lb2.conf');
  expect((await lvsctl('export', 'keepalived', 'secret.yaml', '-o', 'conf')).exitCode).toBe(2);
  expect(readFileSync(file, 'utf8')).not.toContain('s3cret');
  expect((await lvsctl('export', 'keepalived', 'secret.yaml', '-o', 'conf', '--secrets')).exitCode).toBe(0);
  expect(readFileSync(file, 'utf8')).toContain('auth_pass s3cret');
  expect(statSync(file).mode & 0o077).toBe(0);
});

it('prints DNS records that named-checkzone accepts', { tags: ['named-checkzone'] }, async () => {
  const { stdout } = await lvsctl('export', 'dns', topology('dual-master'));
  const head =
    '$ORIGIN example.com.\n@ 300 IN SOA ns.example.com. ops.example.com. 1 2 3 4 5\n@ 300 IN NS ns\nns A 192.0.2.1\n';
  writeFileSync(join(FOLDER, 'zone'), `${head}${stdout}\n`);
  const { stdout: zone } = await execa('named-checkzone', ['-D', 'example.com', join(FOLDER, 'zone')]);
  expect(zone).toMatch(/www\.example\.com\.\s+300\s+IN A\s+10\.77\.1\.103\n/);
  expect((await lvsctl('export', 'dns', topology('dr'))).stderr).toContain('the topology has no `dns`');
});

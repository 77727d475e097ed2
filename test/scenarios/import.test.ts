/** Tests `lvsctl import`: the topology on stdout, notes on stderr, and the exit code. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { createLvsctlRunner, ROOT } from './lvsctl-runner.ts';

const CASES = resolve(ROOT, 'test/controller/convert/keepalived/cases');
const FOLDER = mkdtempSync(join(tmpdir(), 'lvsctl-'));
afterAll(() => rmSync(FOLDER, { recursive: true }));

const lvsctl = createLvsctlRunner(FOLDER);

describe('lvsctl import', () => {
  it('prints a valid topology, and exits with 0 when everything is converted', async () => {
    const pair = ['lb1.conf', 'lb2.conf'].map((name) => resolve(CASES, 'pair', name));
    const { exitCode, stdout, stderr } = await lvsctl(
      'import',
      ...pair,
      '--name',
      '10.77.1.21=web1',
      '--cluster',
      'shop',
    );
    expect(exitCode).toBe(0);
    expect(stderr).toMatch(
      /^Needs your decision:\n {2}.*lb1\.conf:18: auth_pass: .*set the environment variable VRRP_PASS_SHOP to the password/,
    );
    writeFileSync(join(FOLDER, 'topology.yaml'), stdout);
    expect(await lvsctl('validate', 'topology.yaml')).toMatchObject({
      exitCode: 0,
      stdout: 'topology.yaml is valid: 2 directors, 2 realservers, 1 VRRP instance, 1 service',
    });
  });

  it('exits with 2 and lists the settings that were not converted, also with --json', async () => {
    const files = ['one=lb1.conf', 'two=lb2.conf'].map((word) => word.replace('=', `=${resolve(CASES, 'much')}/`));
    const { exitCode, stderr } = await lvsctl('import', ...files);
    expect(exitCode).toBe(2);
    expect(stderr).toMatch(/Not imported:\n(?: {2}.*\n)* {2}.*lb1\.conf:42: not-an-address: /);
    const { notes, topology } = JSON.parse((await lvsctl('import', ...files, '--json')).stdout);
    expect(notes).toContainEqual(expect.objectContaining({ kind: 'lost', what: 'not-an-address' }));
    expect(topology).toContain('one: { dip:');
  });

  it('names the options that match no host', async () => {
    const options = ['--dip', 'lb3:eth0=10.0.0.13', '--name', '10.0.0.99=web1'];
    const { stderr } = await lvsctl('import', resolve(CASES, 'pair/lb1.conf'), ...options);
    expect(stderr).toContain('--dip lb3: not used, because the directors are lb1');
    expect(stderr).toContain('--name 10.0.0.99=web1: not used');
  });

  it('resolves includes relative to the including file', async () => {
    mkdirSync(join(FOLDER, 'conf.d'));
    writeFileSync(join(FOLDER, 'lb1.conf'), 'include conf.d/*.conf\n');
    const instance = 'interface eth0\nvirtual_router_id 7\nmcast_src_ip 10.0.0.1\nvirtual_ipaddress { 10.0.0.9 }';
    writeFileSync(join(FOLDER, 'conf.d/a.conf'), `vrrp_instance A {\n${instance}\n}\n`);
    expect((await lvsctl('import', 'lb1.conf')).stdout).toContain('vrid: 7');
  });

  it('explains an invalid result, and does not print escape sequences from the input', async () => {
    writeFileSync(
      join(FOLDER, 'odd.conf'),
      'vrrp_instance A {\n bad \x1b[31mred\n virtual_ipaddress { x }\n}\nx "\x1b[2J\n',
    );
    const { exitCode, stderr } = await lvsctl('import', 'odd.conf');
    expect(exitCode).toBe(5);
    expect(stderr).not.toContain('\x1b');
    writeFileSync(
      join(FOLDER, 'odd.conf'),
      'vrrp_instance A {\n interface "eth0; rm"\n virtual_router_id 5\n virtual_ipaddress { 10.0.0.9 }\n}\n',
    );
    const invalid = await lvsctl('import', 'odd.conf');
    expect(invalid).toMatchObject({ exitCode: 2, stdout: expect.stringContaining('# DECIDE (required): ') });
    expect(invalid.stderr).toContain('Must be answered before apply:\n  odd.conf:1: directors.odd.dip.eth0; rm');
    writeFileSync(join(FOLDER, 'odd.yaml'), invalid.stdout);
    expect(await lvsctl('apply', 'odd.yaml', '--yes')).toMatchObject({
      exitCode: 5,
      stderr: expect.stringMatching(/odd.yaml:\d+:\d+: /),
    });
  });

  it('refuses to include a device file', async () => {
    writeFileSync(join(FOLDER, 'odd.conf'), 'include /dev/zero\n');
    const { exitCode, stderr } = await lvsctl('import', 'odd.conf');
    expect(exitCode).toBe(5);
    expect(stderr).toContain('odd.conf:1: include /dev/zero: /dev/zero is not a regular file');
  });

  it.each([
    [['none.conf'], 'error: cannot read none.conf: no such file or directory'],
    [['x', '--dip', 'lb1=1'], "error: --dip 'lb1=1': expected DIRECTOR:INTERFACE=ADDRESS"],
    [['x', '--name', 'web1=10.0.0.1'], "error: --name 'web1=10.0.0.1': expected ADDRESS=NAME"],
  ])('%j exits with 5', async (args, error) => {
    writeFileSync(join(FOLDER, 'x'), '');
    const { exitCode, stderr, stdout } = await lvsctl('import', ...args);
    expect({ exitCode, stdout }).toEqual({ exitCode: 5, stdout: '' });
    expect(stderr.split('\n')[0]).toBe(error);
  });
});

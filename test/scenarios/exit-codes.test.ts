/**
 * Tests the exit codes that scripts rely on. One overlay host serves as all hosts. Code 1 means a bug, so its test
 * injects one. Codes 3 and 130 need a cluster: see test/lab, drain-command.test.ts, apply-interrupted.test.ts and
 * maintain-interrupted.test.ts.
 */
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { acquireLock } from '../../src/controller/reach/lock.ts';
import { createConnect } from '../../src/controller/transport/ssh/connect.ts';
import type { Sshd } from '../controller/transport/ssh/sshd-fixture.ts';
import { createLvsctlRunner, ROOT } from './lvsctl-runner.ts';
import { type OverlayHost, startOverlayHost } from './overlay-host.ts';

/**
 * The cluster lock needs a private /run. The host shares this machine's network, so its sysctls are read-only in case
 * an apply is not refused. It also hides what lvsctl may have installed on this machine.
 */
const SETUP = `mount --bind -o ro /proc/sys "$root/proc/sys"
rm -rf "$root"/etc/sysctl.d/*lvsctl* "$root/usr/local/lib/lvsctl"`;

let overlay: OverlayHost;
let sshd: Sshd;
const folder = mkdtempSync(join(tmpdir(), 'lvsctl-codes-'));
const lvsctl = createLvsctlRunner(folder);

/** Writes a topology and an inventory for unconfigured hosts. With `sysctl`, web1 has one pending change. */
function topology(name: string, { port = sshd.port, known = 'known_hosts', sysctl = '' } = {}): string {
  const file = join(folder, `${name}.yaml`);
  const inventory = join(folder, `${name}-hosts.yaml`);
  const host = `{ ansible_host: 127.0.0.1, ansible_port: ${port}, ansible_user: ${userInfo().username}, ansible_ssh_private_key_file: ${sshd.folder}/id, ansible_ssh_common_args: "-o UserKnownHostsFile=${sshd.folder}/${known}" }`;
  writeFileSync(inventory, `all: { hosts: { lb1: ${host}, web1: ${host} } }\n`);
  writeFileSync(
    file,
    `cluster: a
inventory: ${inventory}
directors: { lb1: { dip: { lo: 127.0.0.1 } } }
realservers: { web1: { rip: 10.0.0.3${sysctl} } }
`,
  );
  return file;
}

describe('exit code', { tags: ['hosts'] }, () => {
  beforeAll(async () => {
    overlay = await startOverlayHost({ setupScript: SETUP });
    sshd = overlay.sshd;
  });
  afterAll(async () => {
    await overlay.stop();
    rmSync(folder, { recursive: true });
  });

  it('0 when there is nothing to change, 2 when there are differences', async () => {
    const same = await lvsctl('plan', topology('same'), '--limit', 'web1');
    expect(same.exitCode, same.stdout + same.stderr).toBe(0);
    const other = topology('other', { sysctl: ', sysctl: { net.core.somaxconn: 4097 }' });
    const plan = join(folder, 'a.plan');
    const differs = await lvsctl('plan', other, '--limit', 'realservers', '--diff', '-o', plan);
    expect(differs.exitCode, differs.stderr).toBe(2);
    expect(differs.stdout).toMatch(/\+-net\.core\.somaxconn = 4097/);
    // Change the topology after the plan was saved.
    topology('other', { sysctl: ', sysctl: { net.core.somaxconn: 4098 }' });
    const stale = await lvsctl('apply', plan);
    expect(stale.stderr).toMatch(/the plan is out of date\. Changes since it was saved .*\n.*somaxconn = 4098/s);
    expect(stale.exitCode).toBe(5);
    // An unknown host key takes precedence over the other exit codes.
    topology('other', { sysctl: ', sysctl: { net.core.somaxconn: 4097 }', known: 'nobody' });
    expect((await lvsctl('apply', plan)).exitCode).toBe(7);
  });

  it('1 for an unexpected error, reported in one line', async () => {
    const bug = 'data:text/javascript,process.stdout.write = () => { throw new TypeError("a bug"); };';
    const result = await execa(process.execPath, ['--import', bug, join(ROOT, 'src/cli.ts'), 'schema'], {
      reject: false,
    });
    expect(result.stderr).toMatch(/^\S+ unexpected: a bug \(use -vv for a stack trace\)$/);
    expect(result.exitCode).toBe(1);
  });

  it('4 when hosts are unreachable', async () => {
    const { exitCode, stderr } = await lvsctl('plan', topology('away', { port: 1 }));
    expect(exitCode, stderr).toBe(4);
  });

  it('5 when an argument names an unknown host', async () => {
    const { exitCode, stderr } = await lvsctl('plan', topology('same'), '--limit', 'web*,!wbe1');
    expect(stderr).toMatch(/--limit: unknown host or group 'wbe1'; did you mean web1\?/);
    expect(exitCode).toBe(5);
  });

  it('5 for an empty host pattern, before any connection', async () => {
    const [file, inventory, marker] = ['proxied.yaml', 'proxied-hosts.yaml', 'connected'].map((name) =>
      join(folder, name),
    );
    const host = `{ ansible_host: 127.0.0.1, ansible_ssh_common_args: "-o ProxyCommand='touch ${marker}'" }`;
    writeFileSync(inventory, `all: { hosts: { lb1: ${host}, web1: ${host} } }\n`);
    writeFileSync(
      file,
      `cluster: a
inventory: ${inventory}
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
realservers: { web1: { rip: 10.0.0.3 } }
vrrp: { public: { vrid: 51, vips: [10.0.0.100], prefer: [lb1] } }
services: { http: { listen: 10.0.0.100:80, mode: dr, checks: [{ tcp: 80 }] } }
`,
    );
    const listCommands = (pattern) => [
      ['maintain', pattern, '--run', 'true'],
      ['destroy', '--limit', pattern, '--yes'],
    ];
    for (const command of listCommands('')) {
      const { exitCode, stderr } = await lvsctl(...command, '-t', file);
      expect([exitCode, existsSync(marker)], `${command[0]}: ${stderr}`).toEqual([5, false]);
      expect(stderr).toContain('the host pattern is empty');
    }
    // With a host name, the same commands do start the ProxyCommand.
    for (const command of listCommands('web1')) {
      const { stderr } = await lvsctl(...command, '-t', file);
      expect(existsSync(marker), `${command[0]}: ${stderr}`).toBe(true);
      rmSync(marker);
    }
  });

  it('6 when another run holds the lock, with the name of the holder', async () => {
    const connection = await createConnect({})(sshd.host);
    const holder = { token: 'a', who: 'ops@desk', since: '2026-12-01T10:00:00Z', why: 'apply of a' };
    const lock = await acquireLock([connection], holder);
    const file = topology('same');
    expect((await lvsctl('lock', 'status', file)).stdout).toBe(
      'lb1: held by ops@desk since 2026-12-01T10:00:00Z (apply of a)',
    );
    const refused = await lvsctl('lock', 'release', file);
    expect(refused.stderr).toMatch(/held by ops@desk since .*that run is still active/);
    expect(refused.exitCode).toBe(6);
    expect((await lvsctl('lock', 'release', file, '--force')).exitCode).toBe(0);
    expect((await lvsctl('lock', 'status', file)).stdout).toBe('lb1: free');
    // The forced release also ends the session of the former holder.
    await expect(connection.runScript([{ name: 'more', text: ':' }])).rejects.toThrow();
    await lock.release();
    await connection.close();
  });

  it('7 for an unknown host key', async () => {
    const { exitCode, stderr } = await lvsctl('plan', topology('strange', { known: 'none' }));
    expect(stderr).toMatch(/unknown host key/);
    expect(exitCode).toBe(7);
  });
});

/** Tests `lvsctl import --from` against a real sshd on a host with its own files and host name. Requires root. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { createLvsctlRunner } from './lvsctl-runner.ts';
import { type OverlayHost, startOverlayHost } from './overlay-host.ts';

const FOLDER = mkdtempSync(join(tmpdir(), 'lvsctl-'));
const lvsctl = createLvsctlRunner(FOLDER);

const FILES = {
  '/etc/default/keepalived': 'DAEMON_ARGS="-D --use-file=/srv/lvs/main.cfg"',
  '/srv/lvs/main.cfg': 'include parts/{names,vrrp}\ninclude /srv/none/*.conf\ninclude $(touch /srv/ran)*',
  '/srv/lvs/parts/names': '$SCRIPTS=/srv/lvs/more scripts',
  '/srv/lvs/parts/vrrp': `include \${SCRIPTS}/*.inc
vrrp_instance front {
  interface eth9
  virtual_router_id 61
  mcast_src_ip 192.0.2.11
  @east priority 150
  @^east priority 90
  virtual_ipaddress {
    192.0.2.100
  }
  track_script {
    alive
  }
}`,
  '/srv/lvs/more scripts/alive.inc': 'vrrp_script alive {\n  script "/bin/sh /srv/lvs/alive.sh"\n}',
  '/srv/lvs/alive.sh': '# systemctl stop keepalived\npidof nginx ||\n  systemctl stop keepalived',
};

const SETUP = `hostname east.example.com
${Object.entries(FILES)
  .map(([path, text]) => `mkdir -p "$(dirname "$root${path}")"\ncat >"$root${path}" <<'END'\n${text}\nEND`)
  .join('\n')}`;

describe('lvsctl import --from', { tags: ['hosts'] }, () => {
  let director: OverlayHost;
  let empty: OverlayHost;

  beforeAll(async () => {
    director = await startOverlayHost({ setupScript: SETUP });
    empty = await startOverlayHost({ setupScript: 'rm -f "$root/etc/keepalived/keepalived.conf"' });
    const line = (name, { sshd: { port, folder } }, knownHosts = `${folder}/known_hosts`) =>
      `${name} ansible_host=127.0.0.1 ansible_port=${port} ansible_user=root ansible_private_key_file=${folder}/id ` +
      `ansible_ssh_common_args='-o UserKnownHostsFile=${knownHosts} -o StrictHostKeyChecking=yes'\n`;
    writeFileSync(
      join(FOLDER, 'hosts'),
      line('lb1', director) + line('bare', empty) + line('unknown', director, join(FOLDER, 'none')),
    );
  });

  afterAll(async () => {
    await director?.stop();
    await empty?.stop();
    rmSync(FOLDER, { recursive: true });
  });

  it("follows keepalived's options, includes and host name, and changes nothing", async () => {
    const before = director.listChanges();
    const { exitCode, stdout, stderr } = await lvsctl('import', '--from', 'lb1', '-i', 'hosts');
    expect(parse(stdout), stderr).toMatchObject({
      scripts: { alive: { run: ['/bin/sh', '/srv/lvs/alive.sh'], user: 'root' } },
      vrrp: { front: { priority: { lb1: 150 } } },
    });
    expect(stdout).not.toContain('keepalived_script');
    expect(stderr).toMatch(/Not imported:\n {2}lb1:\/srv\/lvs\/alive\.sh:3: systemctl stop keepalived: .*\n\S/);
    expect(stderr).toMatch(/No longer needed:\n {2}lb1:\/srv\/lvs\/main\.cfg:2: include \/srv\/none\/\*\.conf: /);
    expect(exitCode).toBe(2);
    expect(director.listChanges()).toEqual(before);
  });

  it('prints no topology if a director cannot be read, and names every failure', async () => {
    const { exitCode, stdout, stderr } = await lvsctl('import', '--from', 'lb1', 'bare', 'unknown', '-i', 'hosts');
    expect({ exitCode, stdout }).toEqual({ exitCode: 7, stdout: '' });
    expect(stderr).toContain('bare: nothing to import: /etc/keepalived/keepalived.conf does not exist');
    expect(stderr).toMatch(/^error: unknown .*: unknown host key/m);
  });

  it.each([
    [[], 'import needs either files or --from'],
    [['a.conf', '--from', 'lb1'], 'import needs either files or --from'],
    [['--from', '127.0.0.1'], 'expected a host name, or NAME=[USER@]ADDRESS'],
    [['--from', 'lb1=localhost:22'], 'set a port in ~/.ssh/config'],
    [['--from', 'lb1', 'lb1'], '--from names lb1 twice'],
  ])('%j exits with 5', async (args, message) => {
    expect(await lvsctl('import', ...args)).toMatchObject({ exitCode: 5, stderr: expect.stringContaining(message) });
  });
});

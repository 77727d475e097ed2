/** Tests two clusters on the same hosts, the renaming of a cluster, and realservers that leave the topology. */
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { SystemdCluster } from './systemd-cluster.ts';

const WEB1 = 'web1: { rip: 10.77.1.21, sysctl: { net.core.somaxconn: 5000 } }';
const WEB2 = 'web2: { rip: 10.77.1.22, sysctl: { net.core.somaxconn: 5000 } }';
const SOMAXCONN = 'cat /proc/sys/net/core/somaxconn';
const LIST_FILES = 'ls -d /etc/sysctl.d/*lvsctl* /usr/local/lib/lvsctl /var/lib/lvs-agent 2>/dev/null || :';

let cluster: SystemdCluster;
let folder = '';
let original = '';

function write(name, text) {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

function topology(name, director, realservers) {
  const last = director.at(-1);
  return write(
    `${name}.yaml`,
    `cluster: ${name}
inventory: ${folder}/hosts.yaml
directors: { ${director}: { dip: { eth1: 10.77.1.1${last} } } }
realservers: { ${realservers.join(', ')} }
vrrp: { web: { vrid: 9${last}, advert_interval: 100ms, vips: [10.77.1.10${last}], prefer: [${director}] } }
`,
  );
}

async function lvsctl(exitCode, ...args) {
  const result = await cluster.lvsctl(...args).ended;
  const output = result.stdout + result.stderr;
  expect(result.exitCode, `${args.join(' ')}\n${output}`).toBe(exitCode);
  return output;
}

describe('ownership', { tags: ['hosts'], timeout: 300_000 }, () => {
  beforeAll(async () => {
    cluster = await SystemdCluster.start();
    folder = dirname(cluster.writeNextTopology());
    original = await cluster.sh('web1', SOMAXCONN);
  });
  afterAll(() => cluster.stop());

  it('two applies at once share a realserver', async () => {
    const paths = [topology('shop', 'lb1', [WEB1, WEB2]), topology('intranet', 'lb2', [WEB1])];
    await Promise.all(paths.map((path) => lvsctl(0, 'apply', path, '--yes')));
    for (const path of paths) await lvsctl(0, 'plan', path);
    expect(await cluster.sh('web1', 'cat /usr/local/lib/lvsctl/clusters')).toMatch(/for intranet .*for shop /s);
  });

  it('a sysctl with two values is refused', async () => {
    const path = topology('intranet', 'lb2', [WEB1.replace('5000', '6000')]);
    expect(await lvsctl(2, 'apply', path, '--yes')).toContain('cluster shop also uses this host, and needs net.core');
    expect(await cluster.sh('web1', SOMAXCONN)).toBe('5000\n');
  });

  it("another cluster's topology is refused on a director, even if its agent is stopped", async () => {
    const path = topology('staging', 'lb1', [WEB1]);
    const message = 'lb1 serves cluster shop, this file is for staging';
    const playbook = write('play.yaml', '- { hosts: directors, tasks: [{ command: touch /run/played }] }\n');
    const commands = [
      ['plan'],
      ['destroy', '--yes', '--partial'],
      ['apply', '--yes', '--limit', 'web1'],
      ['failover'],
      ['maintain', 'lb1', '--run', 'true'],
      ['migrate', 'lb1'],
      ['play', playbook],
    ];
    for (const command of commands) expect(await lvsctl(3, ...command, '-t', path)).toContain(message);
    expect(await lvsctl(0, 'status', path)).toContain(message);
    await cluster.sh('lb1', 'systemctl stop lvs-agent.service');
    expect(await lvsctl(3, 'apply', path, '--yes')).toContain(message);
    await cluster.sh('lb1', 'systemctl start lvs-agent.service');
  });

  it('a removed realserver is cleaned up', async () => {
    const path = topology('shop', 'lb1', [WEB1]);
    await lvsctl(3, 'destroy', path, '--limit', 'web2', '--yes');
    await lvsctl(0, 'apply', path, '--yes');
    expect([await cluster.sh('web2', LIST_FILES), await cluster.sh('web2', SOMAXCONN)]).toEqual(['', original]);
    await lvsctl(0, 'plan', path);
  });

  it('an unreachable removed realserver is named until the printed command has cleaned it up', async () => {
    await lvsctl(0, 'apply', topology('shop', 'lb1', [WEB1, WEB2]), '--yes');
    const path = topology('shop', 'lb1', [WEB1]);
    const inventory = readFileSync(join(folder, 'hosts.yaml'), 'utf8');
    write('hosts.yaml', inventory.replace(/(web2:.*ansible_user: )\w+/, '$1missing'));
    const [, command] = /left over.* run: lvsctl (.*)/.exec(await lvsctl(0, 'apply', path, '--yes'));
    write('hosts.yaml', inventory);
    expect(await lvsctl(0, 'plan', path)).toContain(command);
    await lvsctl(0, ...command.split(' '), '--yes');
    expect(await cluster.sh('web2', LIST_FILES)).toBe('');
    expect(await lvsctl(0, 'plan', path)).not.toContain('web2');
    expect(await lvsctl(5, 'destroy', path, '--limit', 'wbe1', '--yes')).toContain('did you mean web1?');
  });

  it('destroy --partial says that it forgets a removed host which it cannot reach', async () => {
    await lvsctl(0, 'apply', topology('shop', 'lb1', [WEB1, WEB2]), '--yes');
    const path = topology('shop', 'lb1', [WEB1]);
    const inventory = readFileSync(join(folder, 'hosts.yaml'), 'utf8');
    write('hosts.yaml', inventory.replace(/(web2:.*ansible_user: )\w+/, '$1missing'));
    await lvsctl(0, 'apply', path, '--yes');
    expect(await lvsctl(7, 'destroy', path, '--limit', 'web2', '--partial')).toContain('no longer list web2');
    expect(await lvsctl(0, 'plan', path)).not.toContain('web2');
    write('hosts.yaml', inventory);
    await lvsctl(0, 'destroy', path, '--limit', 'web2', '--yes');
  });

  it('a realserver with a new name is not cleaned up', async () => {
    const inventory = readFileSync(join(folder, 'hosts.yaml'), 'utf8');
    write(
      'hosts.yaml',
      inventory.replace(/^ +web1:.*\n/m, (line) => line + line.replace('web1:', 'app1:')),
    );
    const path = topology('shop', 'lb1', [WEB1.replace('web1', 'app1')]);
    await lvsctl(0, 'apply', path, '--yes');
    await lvsctl(3, 'destroy', path, '--limit', 'web1', '--yes');
    await lvsctl(0, 'plan', path);
  });

  it('a renamed cluster keeps its settings, and the last cluster to leave restores the host', async () => {
    const path = topology('store', 'lb1', [WEB1]);
    await lvsctl(3, 'apply', path, '--yes', '--rename-from', 'intranet');
    await lvsctl(0, 'apply', path, '--yes', '--rename-from', 'shop');
    await lvsctl(0, 'plan', path);
    await lvsctl(0, 'destroy', topology('intranet', 'lb2', [WEB1]), '--yes');
    expect(await cluster.sh('web1', SOMAXCONN)).toBe('5000\n');
    await cluster.sh('lb1', 'nft add table inet lvs_agent');
    await lvsctl(0, 'destroy', path, '--yes');
    expect([await cluster.sh('web1', LIST_FILES), await cluster.sh('web1', SOMAXCONN)]).toEqual(['', original]);
    expect(await cluster.sh('lb1', `${LIST_FILES}; nft list tables`)).toBe('');
  });

  it('an empty pattern or an unknown event filter is bad input', async () => {
    const path = topology('shop', 'lb1', [WEB1, WEB2]);
    const commands = [
      ['maintain', '', '--run', 'true'],
      ['maintain', ' ', 'web1', '--run', 'true'],
      ['drain', ''],
      ['undrain', ' , '],
      ['destroy', '--limit', '', '--yes'],
      ['apply', '--limit', ',!web1', '--yes'],
      ['play', write('empty.yaml', "- { hosts: '', tasks: [{ command: 'true' }] }\n")],
    ];
    for (const command of commands) expect(await lvsctl(5, ...command, '-t', path)).toContain('pattern is empty');
    expect(await lvsctl(5, 'events', path, '--realserver', 'wbe1')).toContain('did you mean web1?');
  });
});

/** Runs the read-only fact scripts in real shells: dash, and bash in POSIX mode. */
// @module-tag dash

import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { hostname, machine, tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { agentFact } from '../../../../src/controller/host/facts/agent-status.ts';
import { CLOCK_RESOLUTION_MS, clockFact } from '../../../../src/controller/host/facts/clock.ts';
import { conflictsFact } from '../../../../src/controller/host/facts/conflicting-services.ts';
import { fileContentsFact } from '../../../../src/controller/host/facts/file-contents.ts';
import { firewallFact } from '../../../../src/controller/host/facts/firewall.ts';
import { keepalivedFact, matchingFilesFact } from '../../../../src/controller/host/facts/keepalived.ts';
import { modulesFact } from '../../../../src/controller/host/facts/kernel-modules.ts';
import { networkFact } from '../../../../src/controller/host/facts/network.ts';
import { systemFact } from '../../../../src/controller/host/facts/os-and-architecture.ts';
import { rootProgramsFact } from '../../../../src/controller/host/facts/root-program-permissions.ts';
import { routesFact } from '../../../../src/controller/host/facts/routes.ts';
import { parseSysctls, toSysctlPath } from '../../../../src/controller/host/facts/sysctls.ts';
import { unitsFact } from '../../../../src/controller/host/facts/systemd-units.ts';
import { tunnelsFact } from '../../../../src/controller/host/facts/tunnels.ts';
import { AGENT_QUERY } from '../../../../src/controller/host/operations/required-host-facts.ts';

const folder = mkdtempSync(join(tmpdir(), 'facts-'));
afterAll(() => rmSync(folder, { recursive: true }));

const SHELLS: readonly (readonly [string, readonly string[]])[] = [
  ['dash', ['-u']],
  ['bash', ['--posix', '-u']],
];

describe.each(SHELLS)('%s', (shell, options) => {
  const run = (script: string) =>
    execFileSync(shell, [...options, '-c', `f() {\n${script}\n}\nf </dev/null`], { encoding: 'utf8' });

  it('reads the system facts of this machine', () => {
    const facts = systemFact.parse(run(systemFact.script({ release: 'none' })));
    expect(facts.kernel).toMatch(/^\d+\.\d+/);
    expect(facts.distribution).toContain('debian');
    expect(facts.architecture).toBe(process.arch);
    expect([machine(), null]).toContain(facts.machine);
    expect(facts.glibc).toMatch(/^2\.\d+$/);
  });

  it('reads the wall clock, and returns null without /proc', () => {
    const before = Date.now();
    const clock = clockFact.parse(run(clockFact.script(null))) ?? 0;
    expect(clock).toBeGreaterThan(before - CLOCK_RESOLUTION_MS);
    expect(clock).toBeLessThanOrEqual(Date.now() + 10); // /proc/uptime is rounded too.
    expect(clockFact.parse(run(clockFact.script({ root: join(folder, 'none') })))).toBeNull();
  });

  it('reads files and /proc/sys values exactly, and omits missing files', () => {
    const contents = ['text\n\n', '', 'no end', '\n', 'last\n'];
    const paths = contents.map((content, at) => {
      const path = join(folder, `text ${at}`);
      writeFileSync(path, content);
      return path;
    });
    const [first = '', ...rest] = paths;
    const [number, missing] = ['kernel.pid_max', 'net.ipv4.vs.no_such_key'].map(toSysctlPath);
    const query = [number!, missing!, first, join(folder, 'missing'), folder, ...rest];
    const texts = fileContentsFact.parse(run(fileContentsFact.script(query)));
    expect(paths.map((path) => texts[path])).toEqual(contents);
    expect(Number(parseSysctls(texts)['kernel.pid_max'])).toBeGreaterThan(1000);
    expect(texts).not.toHaveProperty(missing!);
    expect(Object.keys(texts)).not.toContain(join(folder, 'missing'));
  });

  it('reads the network state and tolerates a missing routing table', { tags: ['ip'] }, () => {
    const baseQuery = { table: 19_542, destinations: [], interfaces: ['lo', 'none0'], ipv6: false };
    const facts = networkFact.parse(run(networkFact.script(baseQuery)));
    expect(facts.addresses).toContainEqual({ device: 'lo', address: '127.0.0.1', prefixLength: 8 });
    expect(facts.rules.map(({ table }) => table)).toContain('main');
    expect(facts.up).toEqual(['lo']);
    expect(facts.returnVias).toEqual([]);
    const both = networkFact.parse(run(networkFact.script({ ...baseQuery, ipv6: true })));
    expect(both.rules.length).toBeGreaterThan(facts.rules.length);
    for (const [path, count] of [
      ['/', both.rules.length],
      ['/nothing here', facts.rules.length],
    ] as const) {
      const query = networkFact.script({ ...baseQuery, ipv6: { ifFileExists: path } });
      expect(networkFact.parse(run(query)).rules).toHaveLength(count);
    }
  });

  it('queries a tunnel device only if it exists', { tags: ['ip'] }, () => {
    const facts = tunnelsFact.parse(run(tunnelsFact.script({ greDevice: 'none0' })));
    expect(facts.gre).toBeNull();
    expect(run(tunnelsFact.script({ greDevice: 'lo' }))).toContain('LOOPBACK');
  });

  it('queries routes only if there may be tunnels', () => {
    expect(run(routesFact.script({ tunnelled: false, tunnelDevices: ['none0', 'none1'] }))).toBe('');
    expect(run(routesFact.script({ tunnelled: true, tunnelDevices: [] }))).toMatch(/^mtu lo \d+$/m);
    expect(run(routesFact.script({ tunnelled: false, tunnelDevices: ['none0', 'lo'] }))).toMatch(/^mtu lo \d+$/m);
  });

  it('distinguishes complete releases, in both stamp formats, from interrupted uploads', () => {
    const root = join(folder, `agent-${shell}`);
    const release = (name: string, stamp: string | null) => {
      mkdirSync(join(root, 'releases', name), { recursive: true });
      if (stamp !== null) writeFileSync(join(root, 'releases', name, 'stamp'), stamp);
    };
    release('aa', 'aa\n11\n');
    release('bb', 'bb\n11\nb0\n');
    release('cc', null);
    mkdirSync(join(root, 'incoming'));
    symlinkSync(join(root, 'releases/bb'), join(root, 'current'));
    const key = join(root, 'exchange.key');
    writeFileSync(key, `${'0'.repeat(32)}\n${'1'.repeat(64)}\n`);
    const facts = agentFact.parse(
      run(agentFact.script({ ...AGENT_QUERY, root, socket: root, command: '/bin/sh', exchangeKey: key })),
    );
    expect(facts).toMatchObject({
      current: 'bb',
      releases: ['aa', 'bb'],
      nodes: { 11: 'bb' },
      vrrpParts: { bb: 'b0' },
      exchangeKey: '0'.repeat(32),
    });
    expect(facts.leftovers).toEqual([join(root, 'releases/cc'), join(root, 'incoming')]);
  });

  it('finds path components that non-root users can modify', { tags: ['root'] }, () => {
    const open = join(folder, `open-${shell}`);
    mkdirSync(open);
    const own = join(folder, `own-${shell}`);
    mkdirSync(own, { mode: 0o755 });
    for (const name of [join(open, 'x'), join(own, 'safe'), join(own, 'loose')])
      writeFileSync(name, '', { mode: 0o755 });
    chmodSync(open, 0o777);
    chmodSync(join(own, 'loose'), 0o775);
    chmodSync(folder, 0o755);
    symlinkSync(join(own, 'safe'), join(own, 'link'));
    symlinkSync(join(open, 'x'), join(own, 'away'));
    const sticky = join(own, 'sticky');
    mkdirSync(sticky);
    chmodSync(sticky, 0o1777);
    const paths = [
      join(open, 'x'),
      ...['safe', 'loose', 'link', 'away', 'none'].map((name) => join(own, name)),
      '/bin/sh',
      'sh',
      join(sticky, 'later'),
    ];
    expect(rootProgramsFact.parse(run(rootProgramsFact.script(paths)))).toEqual({
      [join(open, 'x')]: `open-${shell}`,
      [join(own, 'loose')]: 'loose',
      [join(sticky, 'later')]: 'sticky',
      [join(own, 'away')]: `open-${shell}`,
    });
  });

  it("finds keepalived's start-up options and the files that match a pattern", () => {
    const root = join(folder, `keepalived-${shell}`);
    const read = () => keepalivedFact.parse(run(keepalivedFact.script({ root })));
    const name = hostname().split('.')[0];
    expect(read()).toMatchObject({ config: '/etc/keepalived/keepalived.conf', configId: name });
    const file = (path: string, content: string) => {
      mkdirSync(join(root, path, '..'), { recursive: true });
      writeFileSync(join(root, path), content);
    };
    file('etc/default/keepalived', '# Options\nDAEMON_ARGS="-f /etc/keepalived/shop.conf -D -i east"\n');
    expect(read()).toMatchObject({ config: '/etc/keepalived/shop.conf', configId: 'east' });
    // The arguments of the running process take precedence.
    file('run/keepalived.pid', `${process.pid}\n`);
    expect(read().config).toBe('/etc/keepalived/keepalived.conf');

    file('conf.d/b.conf', 'last\n');
    file('conf.d/a b.conf', 'no end');
    file('conf.d/folder.conf/notes.txt', 'x');
    const patterns = [`${root}/conf.d/*.conf`, `${root}/none/*`];
    expect(Object.entries(matchingFilesFact.parse(run(matchingFilesFact.script(patterns))))).toEqual([
      [`${root}/conf.d/a b.conf`, 'no end'],
      [`${root}/conf.d/b.conf`, 'last\n'],
    ]);
  });

  it('detects network managers, except those configured to keep foreign addresses', () => {
    const root = join(folder, `rivals-${shell}`);
    const file = (path: string, content: string) => {
      mkdirSync(join(root, path, '..'), { recursive: true });
      writeFileSync(join(root, path), content);
    };
    const links: readonly (readonly [name: string, index: number, link: string | null])[] = [
      ['eth0', 2, 'ADMIN_STATE=configured\nNETWORK_FILE=/etc/systemd/network/plain.network\n'],
      ['eth1', 3, 'ADMIN_STATE=configured\nNETWORK_FILE=/etc/systemd/network/keeps.network\n'],
      ['eth2', 4, 'ADMIN_STATE=configured\nNETWORK_FILE=/run/systemd/network/dropped.network\n'],
      ['eth3', 5, 'ADMIN_STATE=unmanaged\n'],
      ['eth4', 6, null],
    ];
    for (const [name, index, link] of links) {
      file(`sys/class/net/${name}/ifindex`, `${index}\n`);
      if (link !== null) file(`run/systemd/netif/links/${index}`, `# comment\n${link}`);
    }
    file('etc/systemd/network/plain.network', '[Network]\nKeepConfiguration=static\n');
    file('etc/systemd/network/keeps.network', '[Network]\n KeepConfiguration = yes\n');
    file('run/systemd/network/dropped.network', '[Network]\nDHCP=no\n');
    file('etc/systemd/network/dropped.network.d/10-lvs.conf', '[Network]\nKeepConfiguration=dynamic\n');
    file('run/NetworkManager/devices/5', '[device]\nmanaged=false\n');
    file('run/NetworkManager/devices/6', '[device]\nmanaged=true\nconnection-uuid=1\n');
    file('sys/class/net/kube-ipvs0/ifindex', '9\n');
    file('run/dhcpcd/pid', `${process.pid}\n`);
    file(
      'proc/net/ip_vs',
      `IP Virtual Server version 1.2.1 (size=4096)
Prot LocalAddress:Port Scheduler Flags
  -> RemoteAddress:Port Forward Weight ActiveConn InActConn
TCP  0A4D0164:0050 wrr
  -> 0A4D0115:0050      Route   1      0          0
UDP  [2001:0db8:0000:0000:0000:0000:0000:0001]:0035 rr ops
FWM  00000006 wlc persistent 360 FFFFFFFF
`,
    );
    const query = { interfaces: links.map(([name]) => name), socket: join(root, 'none'), root };
    expect(conflictsFact.parse(run(conflictsFact.script(query)))).toEqual({
      networkd: { eth0: '/etc/systemd/network/plain.network' },
      networkManager: ['eth4'],
      dhcpcd: true,
      kubeProxy: true,
      services: ['tcp 10.77.1.100:80', 'udp [2001:db8::1]:53', 'fwm 6'],
    });
  });

  it('succeeds if there is nothing to report', () => {
    const empty = { interfaces: ['none'], socket: '/none', root: join(folder, 'nowhere') };
    expect(conflictsFact.parse(run(conflictsFact.script(empty)))).toMatchObject({ networkd: {}, services: [] });
    const nowhere = join(folder, 'nowhere');
    const query = { ...AGENT_QUERY, root: nowhere, socket: nowhere, command: nowhere, exchangeKey: nowhere };
    expect(agentFact.parse(run(agentFact.script(query)))).toMatchObject({
      silence: 'it is not running',
      exchangeKey: null,
    });
    expect(modulesFact.parse(run(modulesFact.script(['no_such_module'])))).toEqual({ no_such_module: 'absent' });
    expect(unitsFact.parse(run(unitsFact.script([{ name: 'no-such.service', socket: nowhere }])))).toEqual({});
    expect(run(firewallFact.script(['filter']))).toBeTypeOf('string');
  });
});

/** Tests the layouts in which something else manages a realserver or a VIP. The test plays the part of that owner. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { afterAll, afterEach, describe, expect, it } from 'vitest';
import { run } from '../../vm-lab/exec.ts';
import { reboot } from '../../vm-lab/faults.ts';
import { getMacAddress, type Machine } from '../../vm-lab/hosts-and-addresses.ts';
import { startLongLivedConnections, startRequests } from '../../vm-lab/traffic.ts';
import { LVSCTL } from '../scenarios/lvsctl-process.ts';
import { eventually } from '../wait.ts';
import { findArpResponders, findVipOwners, lvsctl, sendRequests, sh, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { expectHealthyUnderLoad } from './layout-commands.ts';

const lab = labForTests();
const folder = mkdtempSync(join(tmpdir(), 'unmanaged-'));
const EVEN = { web1: 6, web2: 6 };

function writeYaml(name: string, text: string): string {
  const path = join(folder, `${name}.yaml`);
  writeFileSync(path, text);
  return path;
}

/** Runs lvsctl, and returns all its output. */
async function expectExit(code: number, ...args: string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await lvsctl(lab(), args);
  const output = `${stdout}\n${stderr}`;
  console.log(`lvsctl ${args.join(' ')}\n${output}`);
  expect(exitCode, output).toBe(code);
  return output;
}

async function expectServed(url: string, expected: Record<string, number>): Promise<void> {
  const describeCounts = (counts: Record<string, number>) => JSON.stringify(Object.entries(counts).sort());
  await eventually(
    () => sendRequests(lab(), url, 12),
    (counts) => describeCounts(counts) === describeCounts(expected),
    20_000,
  );
}

afterEach(async ({ task }) => {
  if (task.result?.state !== 'fail') return;
  const script = "ip -br address; ip rule; ipvsadm -Ln; journalctl -u 'lvs-*' -n 20 --no-pager";
  for (const machine of ['lb1', 'lb2', 'web2', 'web3'] as const)
    console.log(machine, await sh(lab(), machine, script).catch(String));
});

afterAll(() => rmSync(folder, { recursive: true }));

describe('an unmanaged realserver', { timeout: 240_000 }, () => {
  const VIP = '10.77.1.100';
  const URL = `http://${VIP}/`;
  const EXAMPLE = topologyPath('unmanaged-realserver');
  const example = readFileSync(EXAMPLE, 'utf8');

  async function runOwnerScript(machine: Machine, topology: string, action: string): Promise<void> {
    const { stdout } = await execa(LVSCTL, ['export', 'realserver', machine, topology]);
    await run(lab(), machine, ['sh', '-s', action], stdout);
  }

  /** lvsctl logs in as ops, and the test as root. */
  async function countLogins(machine: Machine): Promise<number> {
    return Number(await sh(lab(), machine, "journalctl --no-pager | grep -c 'Accepted .* for [o]ps ' || :"));
  }

  async function expectNoFailedRequest(work: () => Promise<unknown>): Promise<void> {
    const requests = startRequests(lab(), URL, { intervalMs: 100, timeoutMs: 4_000, freshSource: true });
    try {
      await requests.until(({ succeeded }) => succeeded > 5, 20_000);
      await work();
      const before = requests.latest()?.succeeded ?? 0;
      await requests.until(({ succeeded }) => succeeded > before + 10, 20_000);
    } finally {
      await requests.stop();
    }
    expect(requests.failures).toEqual([]);
  }

  it('fails the apply while it lacks the VIP, also when nothing is left to change', async () => {
    const unchecked = writeYaml('unchecked', example.replace(/ {4}checks:.*/s, ''));
    for (const _attempt of [1, 2]) {
      const output = await expectExit(2, 'apply', unchecked, '--yes');
      expect(output).toContain(`web2 probably lacks the VIP ${VIP}`);
      expect(output).toContain('lvsctl export realserver web2');
    }
    // A later drain waits for closed connections, which IPVS remembers for two minutes by default.
    for (const director of ['lb1', 'lb2'] as const) await sh(lab(), director, 'ipvsadm --set 0 2 0');
  });

  it('is named by doctor if it answers ARP for the VIP', async () => {
    await sh(lab(), 'web2', `ip address add ${VIP}/32 dev lo`);
    expect(await expectExit(2, 'doctor', EXAMPLE)).toContain(`web2 answers ARP for ${VIP}`);
    await sh(lab(), 'web2', `ip address del ${VIP}/32 dev lo`);
    await sh(lab(), 'client', 'ip neigh flush all');
  });

  it('serves clients once its owner has run the script, and survives a failover', async () => {
    for (const _attempt of [1, 2]) await runOwnerScript('web2', EXAMPLE, 'enable');
    expect(await expectExit(0, 'apply', EXAMPLE, '--yes')).toContain('to clients of web2 were not verified');
    await expectServed(URL, EVEN);
    await expectNoFailedRequest(() => expectExit(0, 'doctor', EXAMPLE, '--bundle', join(folder, 'bundle.json')));
    await expectNoFailedRequest(() => expectExit(0, 'failover', '--to', 'lb2', '-t', EXAMPLE));
    expect(await findArpResponders(lab(), VIP)).toEqual([getMacAddress('lb2', 'front')]);
    await expectServed(URL, EVEN);
  });

  it('is drained, and is refused by commands that need a login', async () => {
    await expectExit(0, 'drain', 'web2', '-t', EXAMPLE);
    await expectServed(URL, { web1: 12 });
    await expectExit(0, 'undrain', 'web2', '-t', EXAMPLE);
    expect(await expectExit(5, 'maintain', 'web2', '--run', 'true', '-t', EXAMPLE)).toContain('lvsctl drain web2');
    const task = '{ command: "true", delegate_to: web1 }';
    const playbook = writeYaml('delegated', `- hosts: web2\n  tasks: [${task}]\n`);
    await expectExit(0, 'maintain', 'web2', '--playbook', playbook, '--timeout', '90s', '-t', EXAMPLE);
    await expectExit(0, 'play', resolve(import.meta.dirname, '../../playbooks/site.yaml'), '-t', EXAMPLE);
    await expectServed(URL, EVEN);
  });

  it('is not added to a running service while it lacks the VIP', async () => {
    const web3 = '  web3: { rip: 10.77.1.23, managed: false }';
    const grown = writeYaml('grown', example.replace(', via: vip', '').replace('realservers:', `$&\n${web3}`));
    await expectNoFailedRequest(async () => {
      expect(await expectExit(3, 'apply', grown, '--yes')).toContain('web3 probably lacks the VIP');
    });
  });

  it('takes no host out of service when `managed` changes, and is not cleaned up after its removal', async () => {
    const both = writeYaml('both', example.replace('10.77.1.21 }', '10.77.1.21, ssh: false }'));
    const without = writeYaml('without', example.replace(/ {2}web2:.*\n/, ''));
    await expectNoFailedRequest(async () => {
      const logins = await countLogins('web1');
      expect(await expectExit(0, 'apply', both, '--yes')).toContain('web1: lvsctl no longer logs in to it');
      expect(await countLogins('web1')).toBe(logins);
      expect(await expectExit(0, 'apply', without, '--yes')).toContain('lvsctl does not clean it up');
    });
    await expectServed(URL, { web1: 12 });
  });

  it('gets working settings for TUN, NAT and IPv6, which survive a reboot', async () => {
    const mixed = writeYaml(
      'mixed',
      `cluster: shop
directors:
  lb1: { dip: { eth1: [10.77.1.11, 'fd77:1::11'], eth2: 10.77.2.11 } }
  lb2: { dip: { eth1: [10.77.1.12, 'fd77:1::12'], eth2: 10.77.2.12 } }
realservers:
  web1: { rip: 10.77.1.21 }
  web2: { rip: [10.77.1.22, 'fd77:1::22'], managed: false }
  web3: { rip: 10.77.2.23, gateway: 10.77.2.1, managed: false }
vrrp:
  public: { vrid: 51, vips: [10.77.1.100], prefer: [lb1, lb2] }
  second: { vrid: 52, vips: [10.77.1.101, 10.77.1.102, { address: 10.77.2.1, interface: eth2 }], prefer: [lb1, lb2] }
  six: { vrid: 53, vips: ['fd77:1::100'], prefer: [lb1, lb2] }
services:
  http: { listen: 10.77.1.100:80, mode: dr, scheduler: rr, realservers: [web1, web2], checks: [{ http: / }] }
  translated: { listen: 10.77.1.101:80, mode: nat, realservers: [web3], checks: [{ http: / }] }
  tunnelled: { listen: 10.77.1.102:80, mode: tun, realservers: [web2], checks: [{ http: / }] }
  six: { listen: '[fd77:1::100]:80', mode: dr, realservers: [web2], checks: [{ http: / }] }
`,
    );
    expect([await countLogins('web2'), await countLogins('web3')]).toEqual([0, 0]);
    for (const machine of ['web2', 'web3'] as const) await runOwnerScript(machine, mixed, 'enable');
    await Promise.all((['web2', 'web3'] as const).map((machine) => reboot(lab(), machine)));
    await expectExit(0, 'apply', mixed, '--yes');
    await expectServed(URL, EVEN);
    await expectServed('http://10.77.1.101/', { web3: 12 });
    await expectServed('http://10.77.1.102/', { web2: 12 });
    await expectServed('http://[fd77:1::100]/', { web2: 12 });

    expect(await expectExit(0, 'destroy', mixed, '--yes')).toContain('web2 is unmanaged');
    expect([await countLogins('web2'), await countLogins('web3')]).toEqual([0, 0]);
    expect(await countLogins('web1')).toBeGreaterThan(0);
    const leftOver =
      "ip -o address | grep -E '1[.]10[0-2]/|::100/'; ip rule | grep 19542; ls /etc/systemd/system /usr/local/sbin | grep lvs-; :";
    for (const machine of ['web2', 'web3'] as const) {
      expect(await sh(lab(), machine, leftOver)).not.toBe('');
      for (const action of ['disable', 'stop', 'disable', 'stop']) await runOwnerScript(machine, mixed, action);
      expect(await sh(lab(), machine, leftOver)).toBe('');
    }
  });
});

describe('an external VIP', { timeout: 240_000 }, () => {
  const VIP = '10.77.1.120';
  const URL = `http://${VIP}/`;
  const EXAMPLE = topologyPath('external-vip');

  const addVip = (machine: Machine) =>
    sh(lab(), machine, `ip address add ${VIP}/32 dev eth1 && { arping -U -c 1 -w 1 -I eth1 ${VIP} || :; }`);
  const removeVip = (machine: Machine) => sh(lab(), machine, `ip address del ${VIP}/32 dev eth1`);

  it('is not added by lvsctl, which reports that nobody serves', async () => {
    const missing = `no director has the external VIP ${VIP}`;
    expect(await expectExit(2, 'apply', EXAMPLE, '--yes')).toContain(missing);
    expect(await findVipOwners(lab(), VIP)).toEqual([]);
    expect(await expectExit(0, 'status', EXAMPLE)).toContain(missing);
    expect(await expectExit(2, 'doctor', EXAMPLE)).toContain(missing);
  });

  it('is served by the director that has it', async () => {
    await sh(lab(), 'lb1', `ip address add ${VIP}/32 dev lo`);
    expect(await expectExit(0, 'apply', EXAMPLE, '--yes')).toContain('lb1 has it only on lo');
    await sh(lab(), 'lb1', `ip address del ${VIP}/32 dev lo`);
    await addVip('lb1');
    expect(await expectExit(0, 'apply', EXAMPLE, '--yes')).toContain('Nothing to change');
    await expectServed(URL, EVEN);
    expect(await expectExit(0, 'status', EXAMPLE)).toMatch(/10\.77\.1\.120 +lb1 +present +eth1/);
    await expectHealthyUnderLoad(lab(), 'external-vip', VIP);
  });

  it('keeps open connections when its owner moves it', async () => {
    const held = startLongLivedConnections(lab(), URL, { connections: 20, spacingMs: 50, freshSource: true });
    try {
      await eventually(
        // Counts the synced connections to the VIP, without the probes from 10.77.1.11 and 10.77.1.12.
        () =>
          sh(lab(), 'lb2', "grep ' 0A4D0178 .* ESTABLISHED' /proc/net/ip_vs_conn | grep -vc '^TCP 0A4D010[BC]' || :"),
        (count) => Number(count) >= 20,
        20_000,
      );
      await removeVip('lb1');
      await addVip('lb2');
      await expectServed(URL, EVEN);
      expect(await expectExit(0, 'status', EXAMPLE)).toMatch(/10\.77\.1\.120 +lb2 +present +eth1/);
    } finally {
      await held.stop();
    }
    expect((await held.report).held.filter(({ cut }) => cut !== undefined)).toEqual([]);
  });

  it('keeps its director out of maintenance, and is left alone by destroy', async () => {
    const output = await expectExit(3, 'maintain', 'lb2', 'lb1', '--run', 'touch /run/maintained', '-t', EXAMPLE);
    expect(output).toContain(`lb2 has the external VIP ${VIP}, which lvsctl cannot move`);
    const isMaintained = (machine: Machine) => sh(lab(), machine, 'ls /run/maintained 2>/dev/null || :');
    expect([await isMaintained('lb1'), await isMaintained('lb2')]).toEqual(['/run/maintained', '']);
    await expectExit(0, 'destroy', EXAMPLE, '--yes');
    expect(await findVipOwners(lab(), VIP)).toEqual(['lb2']);
    await removeVip('lb2');
  });
});

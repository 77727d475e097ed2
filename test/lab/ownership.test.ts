/** Tests on real kernels that clusters keep to their own hosts, and that hosts can leave a running cluster. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { powerOff, powerOn, reboot } from '../../vm-lab/faults.ts';
import { getAddress } from '../../vm-lab/hosts-and-addresses.ts';
import { startRequests } from '../../vm-lab/traffic.ts';
import { eventually } from '../wait.ts';
import { findVipOwners, lvsctl, sendRequests, sh, situationPath, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { startLvsctl } from './lvsctl-process.ts';

const lab = labForTests();
const folder = mkdtempSync(join(tmpdir(), 'lvsctl-ownership-'));
const [VIP, INTRANET_VIP] = ['10.77.1.100', '10.77.1.110'];
const LIST_FILES = 'ls -d /opt/lvs-agent /var/lib/lvs-agent /usr/local/lib/lvsctl 2>/dev/null || :';

/** Copies a situation with a short FIN timeout, so that a removed realserver is empty within seconds. */
function topology(name, cluster = null) {
  const text = readFileSync(situationPath(`cluster/${name}`), 'utf8');
  const path = join(folder, `${cluster ?? name}.yaml`);
  const named = cluster === null ? text : text.replace(/^cluster: .*/m, `cluster: ${cluster}`);
  writeFileSync(path, `${named}\nipvs: { timeouts: { tcp_fin: 3s } }\n`);
  return path;
}

async function run(exitCode, ...args) {
  const result = await lvsctl(lab(), args);
  expect(result.exitCode, `${args.join(' ')}\n${result.stdout}${result.stderr}`).toBe(exitCode);
  return result.stdout + result.stderr;
}

async function expectAnswers(vip, realservers) {
  const ask = async () =>
    Object.keys(await sendRequests(lab(), `http://${vip}/`, 12))
      .sort()
      .join(' ');
  await eventually(ask, (answered) => answered === realservers, 30_000);
}

/** Runs lvsctl under steady traffic, and expects that no request fails. */
async function runLossless(...args) {
  const traffic = startRequests(lab(), `http://${VIP}/`, { intervalMs: 100, timeoutMs: 2_000 });
  const output = await run(0, ...args).finally(() => traffic.stop());
  expect(traffic.failures, output).toEqual([]);
  return output;
}

function setForwarding(value) {
  return Promise.all(['lb1', 'lb2'].map((host) => sh(lab(), host, `sysctl -qw net.ipv4.ip_forward=${value}`)));
}

afterAll(() => rmSync(folder, { recursive: true }));

describe('ownership', () => {
  it("another cluster's topology is refused", async () => {
    await sh(lab(), 'web2', `sysctl -w net.ipv4.conf.all.arp_ignore=1; ip addr add ${VIP}/32 dev lo label lo:0`);
    await run(0, 'apply', topology('base'), '--yes');
    for (const command of [
      ['apply', '--yes'],
      ['drain', 'web1'],
      ['undrain', 'web1'],
    ])
      expect(await run(3, ...command, '-t', topology('other-name'))).toContain('lb1 serves cluster shop, this file is');
    await expectAnswers(VIP, 'web1 web2');
  });

  it('two clusters share a realserver, also after its reboot', async () => {
    await runLossless('apply', topology('second-cluster'), '--yes');
    await reboot(lab(), 'web1');
    await expectAnswers(VIP, 'web1 web2');
    await expectAnswers(INTRANET_VIP, 'web1');
    await runLossless('destroy', topology('second-cluster'), '--yes');
    expect(await sh(lab(), 'web1', `ip -o addr show to ${INTRANET_VIP}`)).toBe('');
  });

  it('a removed realserver is cleaned up', async () => {
    await run(0, 'apply', topology('newer-copy'), '--yes');
    await runLossless('apply', topology('base'), '--yes');
    expect(await sh(lab(), 'web3', `${LIST_FILES}; ip -o addr show to ${VIP}`)).toBe('');
  });

  it('a MASTER is replaced in one apply', async () => {
    await run(0, 'failover', '-t', topology('base'), '--to', 'lb2');
    await runLossless('apply', topology('lb2-replaced'), '--yes');
    expect(await findVipOwners(lab(), VIP, ['lb1', 'lb2', 'web3'])).toEqual(['lb1']);
    expect(await sh(lab(), 'lb2', `${LIST_FILES}; tail -n +4 /proc/net/ip_vs`)).toBe('');
  });

  it('a renamed cluster keeps its traffic and its drains', async () => {
    await run(0, 'drain', 'web2', '-t', topology('lb2-replaced'));
    await runLossless('apply', topology('lb2-replaced', 'store'), '--yes', '--rename-from', 'shop');
    await expectAnswers(VIP, 'web1');
    await run(0, 'undrain', 'web2', '-t', topology('lb2-replaced', 'store'));
  });

  it('a dead director is removed in one apply, and wiped with the printed command', async () => {
    await sh(lab(), 'web3', 'sync');
    await powerOff(lab(), 'web3');
    const path = topology('without-lb2');
    const output = await runLossless('apply', path, '--yes', '--rename-from', 'store');
    expect(output).toMatch(/web3 must be wiped before it comes back.*lvsctl destroy .* --limit web3/);
    await run(0, 'plan', path);
    await powerOn(lab(), 'web3');
    await run(0, 'destroy', path, '--limit', 'web3', '--yes');
    expect(await sh(lab(), 'web3', LIST_FILES)).toBe('');
    await expectAnswers(VIP, 'web1 web2');
  });

  it('destroy removes the firewall marks, and keeps an address that was there before', async () => {
    await run(0, 'apply', topologyPath('fwmark'), '--yes');
    await run(0, 'destroy', topologyPath('fwmark'), '--yes');
    const listRules = '{ nft list tables; iptables-legacy-save; } 2>/dev/null | grep -i lvs.agent || :';
    expect(await sh(lab(), 'lb1', `${LIST_FILES}; ${listRules}; tail -n +4 /proc/net/ip_vs`)).toBe('');
    expect(await sh(lab(), 'web2', `ip -o addr show to ${VIP}`)).toContain('lo:0');
    await sh(lab(), 'web2', `ip addr del ${VIP}/32 dev lo`);
  });

  it('a one-armed NAT realserver reaches its neighbours without a director', async () => {
    await run(0, 'apply', topology('one-armed-nat'), '--yes');
    await expectAnswers(VIP, 'web1 web2');
    await setForwarding(0);
    try {
      for (const neighbour of ['web2', 'web3'])
        expect(await sh(lab(), 'web1', `curl -sm 3 ${getAddress(neighbour, 'front')}`)).toContain(neighbour);
    } finally {
      await setForwarding(1);
    }
  });

  it('destroy of one-armed NAT keeps its SSH connection to a RIP', async () => {
    const inventory = join(folder, 'inventory.yaml');
    const knownHosts = join(folder, 'known_hosts');
    const text = readFileSync(lab().paths.inventory, 'utf8');
    const [, labKnownHosts] = /UserKnownHostsFile=([^\s"']+)/.exec(text);
    const toRip = (content) => content.replaceAll('10.77.0.21', '10.77.1.21');
    writeFileSync(knownHosts, toRip(readFileSync(lab().paths.knownHosts, 'utf8')));
    writeFileSync(inventory, toRip(text).replaceAll(labKnownHosts, knownHosts));
    const runThroughRip = async (command) => {
      const result = await startLvsctl(lab(), [command, topology('one-armed-nat'), '--yes'], inventory).ended;
      expect(result.exitCode, result.stdout + result.stderr).toBe(0);
    };
    await runThroughRip('apply');
    // Without this, an SSH connection through the gateway might survive the short time that destroy takes.
    await setForwarding(0);
    await sh(lab(), 'web1', 'ip route flush cache');
    await runThroughRip('destroy');
    expect(await sh(lab(), 'web1', `${LIST_FILES}; ip rule | grep ^1954 || :`)).toBe('');
  });
});

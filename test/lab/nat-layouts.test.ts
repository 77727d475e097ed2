/**
 * Applies the example topologies for an external gateway, masquerading, FTP and source NAT one after the other. Each
 * must serve real traffic before and after a failover, and must remove what the previous one has set up.
 */

import { execa } from 'execa';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { buildHostCommand } from '../../vm-lab/exec.ts';
import { reboot } from '../../vm-lab/faults.ts';
import { lvsctl, sendRequests, sh, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import {
  applyEdited,
  buildServerScript,
  DIRECTORS,
  downloadByFtp,
  expectHealthyUnderLoad,
  failOver,
  listAgentRules,
  listServiceRules,
  printDiagnostics,
  runCommand,
  runOnAll,
  startFtpServers,
  WEBS,
  withEdited,
} from './layout-commands.ts';

const lab = labForTests();
const VIP = '10.77.1.101';
const BALANCED = { web1: 2, web2: 2 };
const SOON = { timeout: 20_000, interval: 500 };

const request = () => sendRequests(lab(), `http://${VIP}/`, 4);
const readConntrackSysctl = async () => (await sh(lab(), 'lb1', 'sysctl -n net.ipv4.vs.conntrack')).trim();
const readHelperPorts = async () => (await sh(lab(), 'lb2', 'cat /sys/module/ip_vs_ftp/parameters/ports')).trim();

/** Requires that a drain of web1 waits for an idle client with a hidden address, and ends soon after that client. */
async function expectDrainToWait(path: string) {
  const listPeers = () => sh(lab(), 'web1', 'ss -Htn state established sport 80');
  const drain = (timeout: string) => lvsctl(lab(), ['drain', 'web1', '--wait', '--timeout', timeout, '-t', path]);
  const [program, ...args] = buildHostCommand(lab(), 'client', ['socat', '-', `TCP:${VIP}:80`]);
  const clients = WEBS.map(() => execa(program!, args, { timeout: 55_000, reject: false }));
  await expect.poll(listPeers, SOON).toMatch(/10\.77\.2\.1[12]:/);
  const waited = await drain('5s');
  expect(await listPeers()).not.toContain('10.77.1.254');
  for (const client of clients) client.stdin.end();
  await Promise.all(clients);
  const ended = await drain('20s');
  await lvsctl(lab(), ['undrain', 'web1', '-t', path]);
  expect([waited.exitCode, ended.exitCode], waited.stderr + ended.stderr).toEqual([3, 0]);
}

beforeEach(({ onTestFailed }) => onTestFailed(() => printDiagnostics(lab())));

it('an external gateway fails the verification until the replies return through the MASTER', async () => {
  const broken = await lvsctl(lab(), ['apply', topologyPath('external-gateway'), '--yes']);
  expect(broken.exitCode, broken.stdout + broken.stderr).not.toBe(0);
  expect(broken.stdout + broken.stderr).toContain('must return through the director');

  for (const [index, web] of WEBS.entries()) {
    const rule = `ip rule add from 10.77.2.2${index + 1} to 10.77.1.0/24 lookup 100`;
    await sh(lab(), web, `ip route add default via 10.77.2.1 table 100 && ${rule}`);
  }
  const routes = await sh(lab(), 'web1', 'ip rule; ip route');
  expect(await runCommand(lab(), 'apply', 'external-gateway', '--yes')).not.toContain('must return through');
  expect(await sh(lab(), 'web1', 'ip rule; ip route')).toBe(routes);
  expect(await request()).toEqual(BALANCED);

  await expectHealthyUnderLoad(lab(), 'external-gateway', VIP);
  await failOver(lab(), 'external-gateway', 'lb2');
  expect(await request()).toEqual(BALANCED);
});

it("a drain waits for a client behind the operator's own MASQUERADE rule", async () => {
  const setRule = (flag: string, conntrack: number) =>
    runOnAll(
      lab(),
      DIRECTORS,
      `iptables-legacy -t nat ${flag} POSTROUTING -o eth2 -j MASQUERADE && sysctl -qw net.ipv4.vs.conntrack=${conntrack}`,
    );
  onTestFinished(async () => {
    await setRule('-D', 0);
    await runOnAll(lab(), WEBS, 'ip rule del lookup 100');
  });
  await setRule('-A', 1);
  await expectDrainToWait(topologyPath('external-gateway'));
});

it('masqueraded connections of a realserver come from the VIP', async () => {
  const server = buildServerScript('peer', 'TCP4-LISTEN:7000', 'echo $SOCAT_PEERADDR');
  await sh(lab(), 'web3', `ip address add 198.51.100.9/32 dev lo && ${server}`);
  await runOnAll(lab(), DIRECTORS, 'ip route add default via 10.77.1.23');
  const readSource = async () => (await sh(lab(), 'web1', 'timeout 5 socat -u TCP:198.51.100.9:7000 - || :')).trim();

  expect(await runCommand(lab(), 'apply', 'masquerade', '--yes')).toContain(
    'a failover cuts the masqueraded connections',
  );
  expect([await readSource(), await request()]).toEqual([VIP, BALANCED]);

  await expectHealthyUnderLoad(lab(), 'masquerade', VIP);
  expect(await failOver(lab(), 'masquerade', 'lb1')).toContain('masqueraded connections of web1, web2 do not survive');
  expect([await readSource(), await request()]).toEqual([VIP, BALANCED]);
});

it('passive and active FTP work through NAT, and the passive answer names the VIP', async () => {
  const expectDownloads = async () => {
    expect(await downloadByFtp(lab(), VIP, 'passive')).toMatch(/227 .*\(10,77,1,101,.*^web[12]$/ms);
    expect(await downloadByFtp(lab(), VIP, 'extended')).toMatch(/229 .*^web[12]$/ms);
    expect(await downloadByFtp(lab(), VIP, 'active')).toMatch(/> PORT .*^web[12]$/ms);
  };
  await startFtpServers(lab(), 21);
  await runCommand(lab(), 'apply', 'ftp-nat', '--yes');
  expect(await listServiceRules(lab(), 'lb1')).toBe('');
  await expectDownloads();

  await expectHealthyUnderLoad(lab(), 'ftp-nat', VIP);
  await failOver(lab(), 'ftp-nat', 'lb2');
  await expectDownloads();
});

it('source NAT to a VIP replaces the gateway, also for passive FTP, and leaves nothing when it is removed', async () => {
  await applyEdited(lab(), 'ftp-nat', (text) =>
    text.replaceAll(', gateway: 10.77.2.1', '').replaceAll('mode: nat', 'mode: nat\n    source_nat: 10.77.2.1'),
  );
  expect(await request()).toEqual(BALANCED);
  expect(await downloadByFtp(lab(), VIP, 'passive')).toMatch(/227 .*\(10,77,1,101,.*^web[12]$/ms);

  await runCommand(lab(), 'apply', 'ftp-nat', '--yes');
  expect([await listServiceRules(lab(), 'lb1'), await readConntrackSysctl()]).toEqual(['', '0']);
  expect(await request()).toEqual(BALANCED);
});

it('the FTP helper works on another port, also after a reboot', async () => {
  await runCommand(lab(), 'destroy', 'ftp-nat', '--yes');
  // Old connection entries would keep the helper loaded with its former port.
  await Promise.all(DIRECTORS.map((director) => reboot(lab(), director)));
  await sh(lab(), 'lb2', 'modprobe ip_vs_ftp');
  await startFtpServers(lab(), 2121);
  await applyEdited(lab(), 'ftp-nat', (text) =>
    text.replace(/:21 .*/, ':2121\n    ftp: true').replace('tcp: 21', 'tcp: 2121'),
  );
  expect(await readHelperPorts()).toBe('2121');
  expect(await downloadByFtp(lab(), `${VIP}:2121`, 'passive')).toMatch(/227 .*\(10,77,1,101,.*^web[12]$/ms);

  await sh(lab(), 'lb2', 'sync');
  await reboot(lab(), 'lb2');
  await expect.poll(() => listAgentRules(lab(), 'lb2'), SOON).toContain('EXPECTED');
  expect(await readHelperPorts()).toBe('2121');
});

it('source NAT serves clients although the realservers have no route through the director', async () => {
  await runCommand(lab(), 'destroy', 'ftp-nat', '--yes');
  const applied = await runCommand(lab(), 'apply', 'source-nat', '--yes');
  expect(applied).toMatch(/hides the client's address.*a failover resets the open connections/s);
  expect(await request()).toEqual(BALANCED);
  expect(await sh(lab(), 'web1', 'ip rule')).not.toContain('19542');

  await expectHealthyUnderLoad(lab(), 'source-nat', VIP);
  expect(await failOver(lab(), 'source-nat', 'lb2')).toMatch(/has reset \d+ connections? of service http/);
  expect(await request()).toEqual(BALANCED);
});

it("a drain waits for a client although the operator's topology lacks source_nat", () =>
  withEdited(
    'source-nat',
    (text) => text.replace(/ +source_nat.*\n/, '').replaceAll(/(rip: \S+)/g, '$1, gateway: external'),
    expectDrainToWait,
  ));

it('the agent restores the rules and the sysctl, and they work while it is stopped', async () => {
  await sh(lab(), 'lb2', 'iptables-legacy -t nat -F && sysctl -qw net.ipv4.vs.conntrack=0');
  await expect.poll(() => listAgentRules(lab(), 'lb2'), SOON).toMatch(/POSTROUTING -j LVS-AGENT-NAT.*MASQUERADE/s);
  await expect.poll(request, SOON).toEqual(BALANCED);

  await sh(lab(), 'lb2', 'systemctl kill -s STOP lvs-agent');
  const frozen = await request().finally(() => sh(lab(), 'lb2', 'systemctl kill -s CONT lvs-agent'));
  expect(frozen).toEqual(BALANCED);
});

it('destroy removes the NAT rules and restores the sysctl', async () => {
  await runCommand(lab(), 'destroy', 'source-nat', '--yes');
  expect([await listAgentRules(lab(), 'lb1'), await readConntrackSysctl()]).toEqual(['', '0']);
});

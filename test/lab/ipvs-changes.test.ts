/** Tests changes of the IPVS table and the sysctls: a new mode, the agent's own timers, and other programs. */
import { beforeAll, expect, it } from 'vitest';
import { startLongLivedConnections } from '../../vm-lab/traffic.ts';
import { eventually } from '../wait.ts';
import { findVipOwners, lvsctl, sendRequests, sh, situationPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';

const lab = labForTests();
const VIP = '10.77.1.100';
const URL = `http://${VIP}/`;
const BASE = situationPath('data-path/base');

async function expectSuccess(...args: string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await lvsctl(lab(), args);
  expect(exitCode, stdout + stderr).toBe(0);
  return stdout + stderr;
}

async function readOutput(command: string): Promise<string> {
  const { stdout, stderr } = await lvsctl(lab(), [command, '-t', BASE]);
  return (stdout + stderr).replaceAll(/\s+/g, ' ');
}

const waitForStatus = (text: string) =>
  eventually(
    () => readOutput('status'),
    (status) => status.includes(text),
    30_000,
  );

beforeAll(async () => {
  await expectSuccess('apply', BASE, '--yes');
});

it('a drain that expires is not reported as a change by another program', async () => {
  await expectSuccess('drain', 'web1', '--for', '3s', '-t', BASE);
  await eventually(
    () => sh(lab(), 'lb1', 'ipvsadm -Sn'),
    (table) => table.includes('10.77.1.21:80 -g -w 1'),
    30_000,
  );
  expect(await expectSuccess('doctor', '-t', BASE)).not.toContain('another program');
});

it('every realserver serves after a change to NAT and back, while old connections keep sending', async () => {
  const outputs = [];
  for (const topology of [situationPath('data-path/dr-to-nat'), BASE]) {
    const old = startLongLivedConnections(lab(), URL, { connections: 6, everyMs: 20, freshSource: true });
    await old.until(({ held }) => held.length === 6 && held.every(({ received }) => received > 0), 30_000);
    outputs.push(await expectSuccess('apply', topology, '--yes'));
    const [master] = await findVipOwners(lab(), VIP);
    const diagnosis = await sh(lab(), master, 'ipvsadm -Ln; journalctl -u lvs-agent -o cat | grep "kind=ipvs" | tail');
    expect(diagnosis).not.toContain('expire_failed');
    // Empty the route cache, so that the last packets of the old connections are the first to fill it.
    await sh(lab(), master, 'ip route flush cache');
    await old.stop();
    expect(await sendRequests(lab(), URL, 12), diagnosis).toEqual({ web1: 6, web2: 6 });
  }
  for (const output of outputs) expect(output).toContain('all open connections are cut');
});

it('plan names a file that turns off ip_forward, and status raises an alarm when it has', async () => {
  const [master] = await findVipOwners(lab(), VIP);
  await sh(lab(), master, "echo 'net.ipv4.ip_forward = 0' >>/etc/sysctl.conf");
  try {
    expect(await readOutput('plan')).toContain('/etc/sysctl.conf sets net.ipv4.ip_forward to 0');
    await sh(lab(), master, 'sysctl -q -p');
    await waitForStatus('ip_forward is 0, must be 1: NAT is down');
    expect(await readOutput('doctor')).toContain('ip_forward is 0, must be 1: NAT is down. /etc/sysctl.conf sets it.');
  } finally {
    await sh(lab(), master, "sed -i '$d' /etc/sysctl.conf; sysctl -qw net.ipv4.ip_forward=1");
  }
  const handOver = 'automatic failover: ip_forward is 0';
  await waitForStatus(handOver);
  await expect
    .poll(async () => (await readOutput('status')).replaceAll(handOver, ''), { timeout: 15_000 })
    .not.toContain('ip_forward');
});

it('status raises alarms while another program changes the table and its sysctls', async () => {
  await sh(lab(), 'lb1', 'sysctl -qw net.ipv4.vs.expire_nodest_conn=1');
  for (let round = 0; round < 2; round++) {
    await sh(lab(), 'lb1', `ipvsadm -D -t ${VIP}:80`);
    await eventually(
      () => sh(lab(), 'lb1', 'ipvsadm -Sn'),
      (table) => table.includes('10.77.1.22:80'),
    );
  }
  await waitForStatus('another program keeps changing the IPVS table');
  await waitForStatus('net.ipv4.vs.expire_nodest_conn is 1, must be 0');
});

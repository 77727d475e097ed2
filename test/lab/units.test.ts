/** Tests the systemd units on real hosts: their sandbox, their failures, and what they restore. */
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import type { Machine } from '../../vm-lab/hosts-and-addresses.ts';
import { eventually } from '../wait.ts';
import { apply, findVrrpPid, lvsctl, sendRequests, sh, topologyPath, withoutVrrpRestart } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';

const lab = labForTests();
const NAT = topologyPath('nat');

beforeAll(async () => void (await apply(lab(), 'nat')));

/** Changes a unit until the end of the test. */
async function override(machine: Machine, unit: string, settings: string) {
  const folder = `/run/systemd/system/${unit}.service.d`;
  onTestFinished(async () => {
    await sh(lab(), machine, `rm -r ${folder}; systemctl daemon-reload; systemctl restart ${unit}`);
  });
  await sh(lab(), machine, `mkdir ${folder}; printf '[Service]\\n${settings}\\n' >${folder}/test.conf`);
  await sh(lab(), machine, 'systemctl daemon-reload');
}

it('lvs-vrrp has real-time priority, and an exposure of at most 3.0', async () => {
  expect(await sh(lab(), 'lb1', `chrt -p ${await findVrrpPid(lab(), 'lb1')}`)).toContain('SCHED_RR');
  const verdict = await sh(lab(), 'lb1', 'systemd-analyze security lvs-vrrp.service | tail -1');
  expect(Number(/: (\d+\.\d)/.exec(verdict)?.[1]), verdict).toBeLessThanOrEqual(3);
});

it('lvs-vrrp keeps running after a reload', async () => {
  const before = await findVrrpPid(lab(), 'lb2');
  await withoutVrrpRestart(lab(), 'lb2', async () => {
    await sh(lab(), 'lb2', 'systemctl reload lvs-vrrp');
    await expect.poll(() => findVrrpPid(lab(), 'lb2'), { timeout: 30_000 }).not.toBeOneOf([before, '']);
  });
});

it.for([
  { event: 'has lost its address', meanwhile: ':' },
  { event: 'has got its address long after the boot script', meanwhile: 'systemctl restart lvs-realserver' },
])('a NAT realserver serves again after its interface $event', { timeout: 120_000 }, async ({ meanwhile }) => {
  await sh(lab(), 'web2', 'systemctl stop nginx');
  const address = '10.77.2.21/24';
  await sh(lab(), 'web1', `ip addr del ${address} dev eth2; ${meanwhile}; ip addr add ${address} brd + dev eth2`);
  const listRoutes = () => sh(lab(), 'web1', 'ip route show table 19542');
  await eventually(listRoutes, (routes) => routes.includes('via 10.77.2.1'), 20_000);
  const request = () => sendRequests(lab(), 'http://10.77.1.101:8080/', 6);
  await eventually(request, (answers) => answers['web1'] === 6, 30_000);
});

it('lvs-vrrp runs and raises an alarm if it cannot get real-time priority', async () => {
  await override('lb2', 'lvs-vrrp', 'LimitRTPRIO=0');
  await sh(lab(), 'lb2', 'systemctl restart lvs-vrrp');
  const readStatus = async () => Object.values(await lvsctl(lab(), ['status', NAT])).join('\n');
  expect(await eventually(readStatus, (text) => text.includes('no real-time priority'), 30_000)).toContain('BACKUP');
});

it('apply quotes the journal of a unit that does not start', async () => {
  await override('lb2', 'lvs-agent', 'ExecStartPre=/bin/ls /the-cause');
  await sh(lab(), 'lb2', 'systemctl stop lvs-agent');
  const { exitCode, stderr } = await lvsctl(lab(), ['apply', NAT, '--yes']);
  expect(exitCode, stderr).toBe(2);
  expect(stderr).toContain('lvs-agent.service failed to start');
  expect(stderr).toContain("cannot access '/the-cause'");
});

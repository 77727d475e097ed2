/**
 * The lab test of `npm test`. One cluster is deployed, loses its MASTER's power, is diagnosed and is maintained. Each
 * step builds on the one before. The soak has the variants.
 */
import { beforeEach, expect, it } from 'vitest';
import { powerOff, powerOn } from '../../vm-lab/faults.ts';
import { getMacAddress } from '../../vm-lab/hosts-and-addresses.ts';
import { leaveVanishedClients } from '../../vm-lab/vanished-clients.ts';
import { listJsonFields, openFixtures } from '../compatibility/released.ts';
import { findArpResponders, findVipOwners, lvsctl, sh, situationPath } from './cluster-commands.ts';
import { enableFarClients, startFarRequests } from './far-client.ts';
import { labForTests } from './lab-for-tests.ts';
import { countActive, openIdleConnections, waitUntilReady } from './resync/steps.ts';
import { withoutFailedRequests } from './steady-load.ts';

const MACHINES = ['lb1', 'lb2', 'web1', 'web2'] as const;
const lab = labForTests({ machines: MACHINES });
const VIPS = { dr: '10.77.1.100', nat: '10.77.1.101', tun: '10.77.1.102' };
const URLS = { dr: `http://${VIPS.dr}/`, nat: `http://${VIPS.nat}/`, tun: `http://${VIPS.tun}/` };
const WAIT = { timeout: 60_000, interval: 500 };
const IDLE_CONNECTIONS = 6;
const ALL_VANISHED = Array(6).fill(expect.stringContaining('ESTABLISHED'));
const NONE_LOST = { dr: 0, nat: 0, tun: 0 };

let hasFailed = false;
beforeEach(({ skip, onTestFailed }) => {
  skip(hasFailed, 'an earlier step of the story has failed');
  onTestFailed(() => {
    hasFailed = true;
  });
});

async function run(exitCode: number, ...args: string[]) {
  const result = await lvsctl(lab(), [...args, '-t', situationPath('story'), '--json']);
  expect(result.exitCode, result.stdout + result.stderr).toBe(exitCode);
  return JSON.parse(result.stdout);
}

function expectReleasedFields(document, command: string) {
  const fields = listJsonFields(document);
  const released = listJsonFields(openFixtures('0.1.0').readJsonFixture(`cli/${command}.json`));
  expect(released.filter((field) => !fields.includes(field))).toEqual([]);
}

/** Expects these answers to six requests in each mode, from a client on another network. */
async function expectAnswers(expected) {
  const ask = async (url) => {
    const { servers, causes } = await startFarRequests(lab(), url, { count: 6, timeoutMs: 10_000 }).report;
    return { ...Object.fromEntries(Object.entries(servers).map(([name, { count }]) => [name, count])), ...causes };
  };
  expect(await Promise.all(Object.values(URLS).map(ask))).toEqual([expected, expected, expected]);
}

async function expectOnlyArpAnswerFrom(director) {
  const answers = await Promise.all(Object.values(VIPS).map((vip) => findArpResponders(lab(), vip)));
  expect(answers).toEqual(Array(3).fill([getMacAddress(director, 'front')]));
}

const listVanished = async () =>
  (await sh(lab(), 'lb1', "ipvsadm -Lnc | grep '10.77.1.199:.* 10.77.1.100:'")).split('\n');

it('deploys DR, NAT and TUN on new hosts, and then has nothing to change', async () => {
  await enableFarClients(lab(), MACHINES);
  expectReleasedFields(await run(0, 'apply', '--yes'), 'apply');
  await expectAnswers({ web1: 2, web2: 4 });
  await Promise.all([expectOnlyArpAnswerFrom('lb1'), run(0, 'plan')]);
});

it('keeps idle connections through a power loss of the MASTER, its boot and the failover back', async () => {
  await waitUntilReady(lab(), 'lb2');
  const open = () => openIdleConnections(lab(), URLS, IDLE_CONNECTIONS);
  const [countLostInCrash, countLostInReturn] = [await open(), await open()];
  await expect.poll(() => countActive(lab(), 'lb2'), WAIT).toBeGreaterThanOrEqual(2 * 3 * IDLE_CONNECTIONS);

  await powerOff(lab(), 'lb1');
  await expect.poll(() => findVipOwners(lab(), VIPS.dr, ['lb2']), WAIT).toEqual(['lb2']);
  const booted = powerOn(lab(), 'lb1');
  expect(await countLostInCrash()).toEqual(NONE_LOST);
  await expectAnswers({ web1: 2, web2: 4 });

  await booted;
  await waitUntilReady(lab(), 'lb1');
  // The remaining connections have been silent since the boot, so only the resync can have copied them.
  expect(await countActive(lab(), 'lb1')).toBeGreaterThanOrEqual(3 * IDLE_CONNECTIONS);
  // With NAT, a planned failover can cost the requests that are in flight.
  const moved = await withoutFailedRequests(lab(), [URLS.dr, URLS.tun], () =>
    run(0, 'failover', '--to', 'lb1', '--yes'),
  );
  expectReleasedFields(moved, 'failover');
  expect(await countLostInReturn()).toEqual(NONE_LOST);
  await expectOnlyArpAnswerFrom('lb1');
});

it('takes a failed realserver out of service, and doctor names the cause', async () => {
  // These clients are for the maintenance. A reload closes their connections, as a keep-alive timeout would.
  await leaveVanishedClients(lab(), [URLS.dr, URLS.nat]);
  expect(await listVanished()).toEqual(ALL_VANISHED);
  await sh(lab(), 'web2', 'systemctl reload nginx');
  await sh(lab(), 'web1', 'systemctl stop nginx');
  const countWithoutWeight = () => sh(lab(), 'lb1', "ipvsadm -Sn | grep -c '10.77.2.21:80 .* -w 0' || :");
  await expect.poll(countWithoutWeight, WAIT).toBe('3');
  await expectAnswers({ web2: 6 });
  expect((await run(2, 'doctor')).findings).toContainEqual(
    expect.objectContaining({
      severity: 'problem',
      what: expect.stringMatching(/^web1 fails its check .*; nothing is listening .* on web1/),
    }),
  );
  await sh(lab(), 'web1', 'systemctl start nginx');
  await expect.poll(countWithoutWeight, WAIT).toBe('0');
});

it('maintains both realservers without a failed request, although clients have vanished', async () => {
  // A request that reached the host in the pause would be refused.
  const command = 'systemctl stop nginx; sleep 0.5; systemctl start nginx; touch /run/maintained';
  const { hosts } = await withoutFailedRequests(lab(), [URLS.dr, URLS.nat], () =>
    run(0, 'maintain', 'web*', '--run', command, '--min-healthy', '2s'),
  );
  const drain = { outcome: 'empty', rules: Array(3).fill({ rule: 'sockets' }) };
  expect(hosts).toMatchObject([{ drain }, { drain }]);
  for (const host of ['web1', 'web2'] as const) await sh(lab(), host, 'test -e /run/maintained');
  // With DR, the MASTER has not seen nginx close the six connections.
  expect(await listVanished()).toEqual(ALL_VANISHED);
  await expectAnswers({ web1: 2, web2: 4 });
});

/** Tests the lab's fault injection. Each fault is observed from the client. */
// @module-tag alone

import { expect, it } from 'vitest';
import { run, runScript, tryRun } from '../../vm-lab/exec.ts';
import {
  addDelay,
  addPacketLoss,
  cutLink,
  heal,
  powerOff,
  powerOn,
  reboot,
  reflectMulticast,
  stall,
} from '../../vm-lab/faults.ts';
import { getAddress, type Machine, type Network } from '../../vm-lab/hosts-and-addresses.ts';
import { readLabStatus } from '../../vm-lab/status.ts';
import { startLongLivedConnections, startRequests } from '../../vm-lab/traffic.ts';
import { getPowerState } from '../../vm-lab/virtual-machine.ts';
import { retryBecause } from '../retry.ts';
import { eventually } from '../wait.ts';
import { labForTests } from './lab-for-tests.ts';

const lab = labForTests();

async function answersPing(machine: Machine, network: Network): Promise<boolean> {
  const ping = ['ping', '-c', '1', '-W', '1', getAddress(machine, network)];
  return (await tryRun(lab(), 'client', ping)).exitCode === 0;
}

/** Returns the percentage of lost packets and the minimum round-trip time, which a busy machine affects least. */
async function measurePing(machine: Machine, packets: number): Promise<{ rttMs: number; lost: number }> {
  const ping = ['ping', '-q', '-i', '0.02', '-W', '2', '-c', String(packets), getAddress(machine, 'front')];
  const { stdout } = await tryRun(lab(), 'client', ping);
  return {
    rttMs: Number(/= ([\d.]+)\//.exec(stdout)?.[1]),
    lost: Number(/([\d.]+)% packet loss/.exec(stdout)?.[1]),
  };
}

const getHostStatus = async (machine: Machine) =>
  (await readLabStatus(lab())).hosts.find(({ host }) => host === machine);

it('disconnects one machine from one network, and reconnects it', async () => {
  await cutLink(lab(), 'web1', 'front');
  expect(await answersPing('web1', 'front')).toBe(false);
  expect(await answersPing('web1', 'back')).toBe(true);
  expect(await answersPing('web2', 'front')).toBe(true);
  expect(await run(lab(), 'web1', ['hostname'])).toBe('web1');
  expect((await getHostStatus('web1'))?.cut).toEqual(['front']);
  await heal(lab(), 'web1', 'front');
  await eventually(() => answersPing('web1', 'front'), Boolean);
  expect((await getHostStatus('web1'))?.cut).toEqual([]);
});

it("returns a machine's own multicast to it, until the link is healed", async () => {
  const countReturned = async () => {
    const script = `timeout 4 tcpdump -Q in -lni eth1 src 10.77.1.21 and dst 224.0.0.99 2>/dev/null &
ping -I eth1 -i 0.5 -c 6 -W 1 224.0.0.99 >/dev/null || :; wait`;
    return (await runScript(lab(), 'web1', script)).split('\n').filter((line) => line.includes('echo request')).length;
  };
  await reflectMulticast(lab(), 'web1', 'front');
  expect((await getHostStatus('web1'))?.reflecting).toEqual(['front']);
  expect(await countReturned()).toBeGreaterThan(0);
  await heal(lab(), 'web1', 'front');
  expect((await getHostStatus('web1'))?.reflecting).toEqual([]);
  expect(await countReturned()).toBe(0);
});

it('disconnects the client from a network', async () => {
  await cutLink(lab(), 'client', 'front');
  expect(await answersPing('web1', 'front')).toBe(false);
  await heal(lab());
  await eventually(() => answersPing('web1', 'front'), Boolean);
});

it(
  'delays packets in both directions, and removes the delay',
  retryBecause('compares round-trip times within 50 ms'),
  async () => {
    const before = await measurePing('web1', 10);
    await addDelay(lab(), 'web1', 'front', 50);
    const delayed = await measurePing('web1', 10);
    expect(delayed.rttMs - before.rttMs).toBeGreaterThan(95);
    expect((await getHostStatus('web1'))?.impaired).toEqual([{ network: 'front', delayMs: 50, lossPercent: 0 }]);
    await heal(lab(), 'web1');
    expect((await measurePing('web1', 10)).rttMs).toBeLessThan(before.rttMs + 50);
  },
);

it(
  'drops packets in both directions (10 % loss drops 19 % of pings), also in combination with a delay',
  retryBecause('counts random packet loss, which rarely falls outside the range'),
  async () => {
    await addDelay(lab(), 'web2', 'front', 20);
    await addPacketLoss(lab(), 'web2', 'front', 10);
    const { lost, rttMs } = await measurePing('web2', 250);
    expect(lost).toBeGreaterThan(6);
    expect(lost).toBeLessThan(36);
    expect(rttMs).toBeGreaterThan(38);
    await heal(lab(), 'web2', 'front');
    expect((await measurePing('web2', 50)).lost).toBe(0);
  },
);

it('stalls a machine for the given time, after which it continues', async () => {
  const before = await runScript(lab(), 'web1', 'cat /proc/sys/kernel/random/boot_id');
  const stalled = stall(lab(), 'web1', 4000);
  await eventually(
    () => getPowerState(lab().namespace, 'web1'),
    (power) => power === 'stalled',
    3000,
  );
  expect(await answersPing('web1', 'front')).toBe(false);
  await stalled;
  await eventually(() => answersPing('web1', 'front'), Boolean);
  expect(await runScript(lab(), 'web1', 'cat /proc/sys/kernel/random/boot_id')).toBe(before);
});

it('powers a machine off and on again, keeping its disk', retryBecause('asserts a 100 ms deadline'), async () => {
  await runScript(lab(), 'web3', 'echo kept >/root/mark; sync');
  const traffic = startRequests(lab(), 'http://10.77.1.23/');
  await traffic.until(({ succeeded }) => succeeded > 20, 10_000);
  await powerOff(lab(), 'web3');
  const offMs = Date.now();
  const { servers, causes } = await traffic.until(({ failed }) => failed > 20, 10_000);
  expect(servers['web3']?.lastMs).toBeLessThan(offMs + 100);
  expect(Object.keys(causes).length).toBeGreaterThan(0);
  expect(await getHostStatus('web3')).toMatchObject({ power: 'off', answers: false });
  await powerOn(lab(), 'web3');
  expect(await run(lab(), 'web3', ['cat', '/root/mark'])).toBe('kept');
  await traffic.until(({ lastSuccessMs }) => lastSuccessMs > offMs + 1000, 10_000);
  const { longestGap } = await traffic.stop();
  expect(longestGap.fromMs).toBeGreaterThan(offMs - 2000);
  expect(longestGap.ms).toBeGreaterThan(1000);
});

it('reboots a machine cleanly', async () => {
  const before = await runScript(lab(), 'web2', 'cat /proc/sys/kernel/random/boot_id');
  await reboot(lab(), 'web2');
  expect(await runScript(lab(), 'web2', 'cat /proc/sys/kernel/random/boot_id')).not.toBe(before);
  expect(await run(lab(), 'client', ['curl', '-s', 'http://10.77.1.22/'])).toBe('web2');
});

it('reports as cut only the held connections to the machine that was powered off', async () => {
  const options = { connections: 5, everyMs: 200, downloads: 2, patienceMs: 1500 };
  const [dying, living] = [
    startLongLivedConnections(lab(), 'http://10.77.1.21/', options),
    startLongLivedConnections(lab(), 'http://10.77.1.22/', options),
  ];
  for (const traffic of [dying, living]) {
    await traffic.until(({ held }) => held.length === 7 && held.every(({ received }) => received > 0), 10_000);
  }
  await powerOff(lab(), 'web1');
  await dying.until(({ cutConnections, cutDownloads }) => cutConnections === 5 && cutDownloads === 2, 10_000);
  expect(await living.stop()).toMatchObject({ cutConnections: 0, cutDownloads: 0 });
  expect((await dying.stop()).held.every(({ server, cut: lost }) => server === 'web1' && lost !== undefined)).toBe(
    true,
  );
});

import { describe, expect, it } from 'vitest';
import { run, tryRun } from '../../vm-lab/exec.ts';
import type { Machine } from '../../vm-lab/hosts-and-addresses.ts';
import { eventually } from '../wait.ts';
import { apply, findVipOwners, lvsctl, rebootAll, sendRequests, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { expectVerifiedUnderLoad, waitForEndOfHandOver } from './repeated-verification.ts';

interface Case {
  readonly name: string;
  /** The expected responses to 40 requests, by URL and server. */
  readonly traffic: Readonly<Record<string, Readonly<Record<string, number>>>>;
  /** The director that has each VIP after the first apply. */
  readonly owners: Readonly<Record<string, Machine>>;
}

/** The NAT topologies come last, because an apply that removes a NAT service can wait two minutes for its entries. */
const CASES: readonly Case[] = [
  {
    name: 'dual-master',
    traffic: { 'http://10.77.1.103/': { web1: 20, web2: 20 }, 'http://10.77.1.104/': { web1: 20, web2: 20 } },
    owners: { '10.77.1.103': 'lb1', '10.77.1.104': 'lb2' },
  },
  { name: 'tun', traffic: { 'http://10.77.1.102/': { web1: 20, web2: 20 } }, owners: { '10.77.1.102': 'lb2' } },
  // Persistent: one client stays on one realserver.
  {
    name: 'fwmark',
    traffic: { 'http://10.77.1.105/': { one: 40 }, 'https://10.77.1.105/': { one: 40 } },
    owners: { '10.77.1.105': 'lb1' },
  },
  { name: 'vrrp-only', traffic: { 'http://10.77.1.107/': { director: 40 } }, owners: { '10.77.1.107': 'lb1' } },
  {
    name: 'nat',
    traffic: { 'http://10.77.1.101:8080/': { one: 40 } },
    owners: { '10.77.1.101': 'lb1', '10.77.2.1': 'lb1' },
  },
  {
    name: 'one-director',
    traffic: { 'http://10.77.1.106/': { web1: 20, web2: 20 } },
    owners: { '10.77.1.106': 'lb1', '10.77.2.2': 'lb1' },
  },
];

/** Together, these have everything that a boot must restore: VIPs on lo, tunnels, marks, return routes and static VIPs. */
const REBOOTED = ['tun', 'fwmark', 'nat', 'one-director'];

/**
 * lvsctl removes a service only after its connection entries have expired, which takes two minutes by default. In DR
 * and TUN mode, two seconds are enough to exercise the wait.
 */
async function shortenFinTimeout(): Promise<void> {
  await Promise.all(
    (['lb1', 'lb2'] as const).map((machine) => tryRun(lab(), machine, ['ipvsadm', '--set', '0', '2', '0'])),
  );
}

const lab = labForTests();

/**
 * Counts may differ by one, because the scheduler may start at any realserver. The key `one` means that a single
 * realserver answers all requests, and `director` means that the MASTER does.
 */
function matchesDistribution(
  expected: Readonly<Record<string, number>>,
  actual: Readonly<Record<string, number>>,
): boolean {
  if ('one' in expected)
    return Object.values(actual).length === 1 && Object.keys(actual).every((name) => /^web\d$/.test(name));
  if ('director' in expected)
    return Object.values(actual).length === 1 && Object.keys(actual).every((name) => /^lb\d$/.test(name));
  const names = new Set([...Object.keys(expected), ...Object.keys(actual)]);
  return [...names].every(
    (name) => Math.abs((expected[name] ?? 0) - (actual[name] ?? 0)) <= (expected[name] === undefined ? 0 : 1),
  );
}

describe('topologies in the lab', () => {
  describe.each(CASES)('$name', ({ name, traffic, owners }) => {
    it('applies, and a second plan has nothing to change', async () => {
      await apply(lab(), name);
      await shortenFinTimeout();
      const planned = await lvsctl(lab(), ['plan', topologyPath(name)]);
      expect(planned.stdout + planned.stderr).toContain('Nothing to change');
      expect(planned.exitCode).toBe(0);
      await waitForEndOfHandOver(lab(), topologyPath(name));
    });

    it('assigns each VIP to its preferred director only', async () => {
      for (const [vip, owner] of Object.entries(owners)) expect(await findVipOwners(lab(), vip)).toEqual([owner]);
    });

    it.each(Object.entries(traffic))('serves %s', async (url, expected) => {
      const actual = await sendRequests(lab(), url, 40);
      expect(matchesDistribution(expected, actual), JSON.stringify(actual)).toBe(true);
    });

    it('passes the verification every time under load', () =>
      expectVerifiedUnderLoad(lab(), topologyPath(name), Object.keys(traffic)));

    if (name === 'tun') {
      it('sends IPIP packets to the realserver', async () => {
        const capture = run(lab(), 'web1', ['timeout', '10', 'tcpdump', '-lnni', 'eth1', '-c', '1', 'ip proto 4']);
        await sendRequests(lab(), 'http://10.77.1.102/', 100);
        expect(await capture).toMatch(/10\.77\.1\.254\.\d+ > 10\.77\.1\.102\.80/);
      });
    }

    if (!REBOOTED.includes(name)) return;
    it('still works after a reboot of every machine, without another apply', async () => {
      await rebootAll(lab());
      await shortenFinTimeout();
      for (const [url, expected] of Object.entries(traffic)) {
        await eventually(
          () => sendRequests(lab(), url, 40),
          (actual) => matchesDistribution(expected, actual),
          60_000,
        );
      }
      const planned = await eventually(
        () => lvsctl(lab(), ['plan', topologyPath(name)]),
        ({ exitCode }) => exitCode === 0,
        30_000,
      );
      expect(planned.stdout + planned.stderr).toContain('Nothing to change');
    });
  });
});

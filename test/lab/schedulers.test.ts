/**
 * Tests every scheduler with its flags, and persistence, fwmarks, thresholds, TCP and UDP, with real connections
 * through a real kernel. The responding realservers are compared with the reference implementations in
 * test/reference-schedulers.
 */
import { resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Machine } from '../../vm-lab/hosts-and-addresses.ts';
import type { RequestGroup, RequestResult } from '../../vm-lab/load/sequential-requests.ts';
import { startLongLivedConnections, startSequentialRequests } from '../../vm-lab/traffic.ts';
import { dh, sh as sourceHash } from '../reference-schedulers/hashing.ts';
import { lc, nq, sed, wlc } from '../reference-schedulers/least-connection.ts';
import { lblc, lblcr } from '../reference-schedulers/locality.ts';
import { mh } from '../reference-schedulers/maglev.ts';
import { fo, ovf } from '../reference-schedulers/priority.ts';
import { rr, wrr } from '../reference-schedulers/round-robin.ts';
import { type Algorithm, type Packet, type Server, simulate } from '../reference-schedulers/scheduler.ts';
import { eventually } from '../wait.ts';
import { findVipOwners, lvsctl, sh } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import {
  addClients,
  CLIENT_ADDRESSES,
  closePorts,
  type IpvsTable,
  openPorts,
  parseIpvsTable,
  removeClients,
  toPacket,
} from './scheduler-setup.ts';

const lab = labForTests();
const TOPOLOGY = resolve(import.meta.dirname, 'schedulers.yaml');
const VIP = '10.77.1.100';
const VIPS = [VIP, ...[110, 111, 112, 113, 114, 115].map((last) => `10.77.1.${last}`)];
const [ONE_CLIENT = ''] = CLIENT_ADDRESSES;
/** Checks run every second. The rest is a margin for a busy machine. */
const SETTLE_TIMEOUT_MS = 60_000;
/** The number of requests per client address. */
const ROUNDS = 2;

let master: Machine = 'lb1';
let table: IpvsTable = new Map();
let visits: Readonly<Record<string, readonly RequestResult[]>> = {};

const readKernelTable = async (machine: Machine = master) =>
  parseIpvsTable(await sh(lab(), machine, 'ipvsadm -Ln --nosort'));
const runVisits = async (...groups: readonly RequestGroup[]) =>
  (await startSequentialRequests(lab(), groups).report).visits;
const listResponders = (made: readonly RequestResult[] = []) =>
  made.map(({ server, cause }) => server ?? cause ?? 'nothing');

function group(name: string, port: number, count: number, more: Partial<RequestGroup> = {}): RequestGroup {
  return { name, protocol: 'tcp', port, from: [ONE_CLIENT], to: [VIP], count, isHeld: false, ...more };
}

const allClientsGroup = (name: string, port: number): RequestGroup =>
  group(name, port, ROUNDS * CLIENT_ADDRESSES.length, { from: CLIENT_ADDRESSES });
const HELD = { isHeld: true } as const;

/** The groups are independent of each other. */
const GROUPS: readonly RequestGroup[] = [
  group('rr', 8001, 30),
  group('wrr', 8002, 36),
  group('lc', 8003, 15, HELD),
  group('wlc', 8004, 24, HELD),
  group('lblc', 8005, 24, { ...HELD, to: [VIP, '10.77.1.110'] }),
  group('lblcr', 8006, 20, HELD),
  allClientsGroup('sh', 8007),
  allClientsGroup('sh-port', 8008),
  allClientsGroup('sh-refusing', 8009),
  group('dh', 8010, 3 * VIPS.length, { to: VIPS }),
  group('sed', 8011, 20, HELD),
  group('nq', 8012, 20, HELD),
  allClientsGroup('mh', 8013),
  allClientsGroup('mh-port', 8014),
  allClientsGroup('mh-refusing', 8015),
  group('fo', 8016, 10),
  group('ovf', 8017, 14, HELD),
  group('udp', 8018, 12, { protocol: 'udp' }),
  group('one-packet', 8019, 12, { protocol: 'udp', ...HELD }),
  allClientsGroup('persistent', 8020),
  group('marked', 8022, 60, { from: CLIENT_ADDRESSES.slice(0, 60) }),
  // In reverse order, so that some clients reach this port first.
  group('marked too', 8023, 60, { from: CLIENT_ADDRESSES.slice(0, 60).toReversed() }),
];

beforeAll(async () => {
  await addClients(lab());
  const result = await lvsctl(lab(), ['apply', TOPOLOGY, '--yes']);
  if (result.exitCode !== 0)
    throw new Error(`apply exited with code ${result.exitCode}\n${result.stdout}\n${result.stderr}`);
  await openPorts(lab(), VIP, [8018, 8019]);
  await eventually(
    async () => [await findVipOwners(lab(), VIP), await readKernelTable('lb1'), await readKernelTable('lb2')] as const,
    ([owners, ...tables]) =>
      owners.length === 1 &&
      tables.every(
        (services) => services.size >= 28 && [...services.values()].flat().every(({ weight }) => weight > 0),
      ),
    SETTLE_TIMEOUT_MS,
  );
  [master = 'lb1'] = await findVipOwners(lab(), VIP);
  table = await readKernelTable();
  visits = await runVisits(...GROUPS);
});

afterAll(async () => {
  await closePorts(lab());
  await removeClients(lab());
});

type Simulation = (servers: readonly Server[], packets: readonly Packet[]) => readonly string[];
const toSimulation =
  <Memory>(algorithm: Algorithm<Memory>): Simulation =>
  (servers, packets) =>
    simulate(algorithm, servers, packets);

/**
 * Compares the responders with the reference scheduler, separately for each VIP, because each has its own IPVS service.
 */
function expectMatchesReference(
  made: readonly RequestResult[],
  port: number,
  simulation: Simulation,
  serversNow: (listener: string) => readonly Server[] = (listener) => table.get(listener) ?? [],
): void {
  const addresses = [...new Set(made.map(({ to }) => to))];
  expect(addresses).not.toEqual([]);
  for (const address of addresses) {
    const toAddress = made.filter(({ to }) => to === address);
    const expected = simulation(serversNow(`TCP ${address}:${port}`), toAddress.map(toPacket));
    expect(listResponders(toAddress), `${address}:${port}`).toEqual(expected);
  }
}

/** Expects the round-robin order, starting at any position, because the scheduler's current position is unknown. */
function expectRotation(made: readonly RequestResult[] = [], listener: string, simulation: Simulation): void {
  const seen = listResponders(made);
  const packets = Array.from({ length: 4 * seen.length }, () => ANY_PACKET);
  const turns = simulation(table.get(listener) ?? [], packets);
  expect(` ${turns.join(' ')} `).toContain(` ${seen.join(' ')} `);
}

const ANY_PACKET = { source: '0.0.0.0', sourcePort: 0, destination: '0.0.0.0' };

function countByName(names: readonly string[]): Record<string, number> {
  return Object.fromEntries(
    [...new Set(names)].sort().map((name) => [name, names.filter((candidate) => candidate === name).length]),
  );
}

describe('round-robin schedulers', () => {
  it('rr', () => {
    expectRotation(visits['rr'], `TCP ${VIP}:8001`, toSimulation(rr));
    expect(countByName(listResponders(visits['rr']))).toEqual({ web1: 10, web2: 10, web3: 10 });
  });

  it('wrr, by weight', () => {
    expectRotation(visits['wrr'], `TCP ${VIP}:8002`, toSimulation(wrr));
    expect(countByName(listResponders(visits['wrr']))).toEqual({ web1: 6, web2: 12, web3: 18 });
  });
});

it.each<readonly [string, number, Simulation]>([
  ['lc', 8003, toSimulation(lc)],
  ['wlc', 8004, toSimulation(wlc)],
  ['lblc', 8005, toSimulation(lblc)],
  ['lblcr', 8006, toSimulation(lblcr)],
  ['sed', 8011, toSimulation(sed)],
  ['nq', 8012, toSimulation(nq)],
  ['fo', 8016, toSimulation(fo)],
  ['ovf', 8017, toSimulation(ovf)],
  ['dh', 8010, toSimulation(dh)],
  ['sh', 8007, toSimulation(sourceHash({ port: false, fallback: true }))],
  ['sh-port', 8008, toSimulation(sourceHash({ port: true, fallback: true }))],
  ['sh-refusing', 8009, toSimulation(sourceHash({ port: false, fallback: false }))],
  ['mh', 8013, toSimulation(mh({ port: false, fallback: true }))],
  ['mh-port', 8014, toSimulation(mh({ port: true, fallback: true }))],
  ['mh-refusing', 8015, toSimulation(mh({ port: false, fallback: false }))],
])('%s matches the reference implementation', (name, port, simulation) => {
  const made = visits[name] ?? [];
  console.log(name, countByName(listResponders(made)));
  expectMatchesReference(made, port, simulation);
});

describe('a realserver drained from a service with a hashing scheduler', () => {
  const DRAINED = ['sh', 'sh-refusing', 'mh', 'mh-refusing'] as const;
  const services = DRAINED.flatMap((name) => ['--service', name]);

  it('has its clients moved with the fallback flag and refused without it; mh moves no other client', async () => {
    const result = await lvsctl(lab(), ['drain', 'web1', ...services, '--force', '-t', TOPOLOGY]);
    expect(result.exitCode, result.stderr).toBe(0);
    try {
      const drained = await readKernelTable();
      const now = (listener: string) =>
        (drained.get(listener) ?? []).map((server) => {
          const before = table.get(listener)?.find(({ name }) => name === server.name);
          return before === undefined ? server : { ...server, lastWeight: before.weight };
        });
      const made = await runVisits(
        allClientsGroup('sh', 8007),
        allClientsGroup('sh-refusing', 8009),
        allClientsGroup('mh', 8013),
        allClientsGroup('mh-refusing', 8015),
      );
      expect(listResponders(Object.values(made).flat())).not.toContain('web1');
      expect([made['sh'], made['mh']].flatMap((groupVisits) => listResponders(groupVisits))).not.toContain('refused');
      expectMatchesReference(made['sh'] ?? [], 8007, toSimulation(sourceHash({ port: false, fallback: true })), now);
      expectMatchesReference(
        made['sh-refusing'] ?? [],
        8009,
        toSimulation(sourceHash({ port: false, fallback: false })),
        now,
      );
      expectMatchesReference(made['mh'] ?? [], 8013, toSimulation(mh({ port: false, fallback: true })), now);
      expectMatchesReference(made['mh-refusing'] ?? [], 8015, toSimulation(mh({ port: false, fallback: false })), now);
      const before = listResponders(visits['mh']);
      expect(
        listResponders(made['mh']).filter((name, index) => before[index] !== 'web1' && before[index] !== name),
      ).toEqual([]);
    } finally {
      await lvsctl(lab(), ['undrain', 'web1', '-t', TOPOLOGY]);
    }
  });
});

describe('udp', () => {
  it('schedules each flow once and keeps it on that realserver', async () => {
    expectRotation(visits['udp'], `UDP ${VIP}:8018`, toSimulation(rr));
    const { flow } = await runVisits(
      group('flow', 8018, 12, { protocol: 'udp', ...HELD, from: CLIENT_ADDRESSES.slice(1, 2) }),
    );
    expect(Object.values(countByName(listResponders(flow)))).toEqual([12]);
    const entries = await sh(lab(), master, 'ipvsadm -Lnc | grep UDP');
    expect(entries).toMatch(/UDP 00:[0-3]\d /);
    expect(entries).not.toMatch(/UDP 0[1-9]:/);
  });

  it('schedules each datagram of a flow with one_packet', () => {
    expectRotation(visits['one-packet'], `UDP ${VIP}:8019`, toSimulation(rr));
    expect(countByName(listResponders(visits['one-packet']))).toEqual({ web1: 4, web2: 4, web3: 4 });
  });
});

describe('persistence', () => {
  it('keeps each client network on one realserver, and assigns the networks round-robin', () => {
    const made = visits['persistent'] ?? [];
    const first = made.slice(0, 8);
    expectRotation(first, `TCP ${VIP}:8020`, toSimulation(rr));
    const network = (address: string) => address.split('.')[2];
    const home = new Map(first.map(({ from, server }) => [network(from), server]));
    expect(home.size).toBe(8);
    expect(made.filter(({ from, server }) => server === undefined || server !== home.get(network(from)))).toEqual([]);
  });

  it('is shared by the ports of an fwmark service, whichever port a client uses first', () => {
    const first = new Map((visits['marked'] ?? []).map(({ from, server }) => [from, server]));
    const second = new Map((visits['marked too'] ?? []).map(({ from, server }) => [from, server]));
    expect(second.size).toBe(60);
    expect([...second].filter(([from, server]) => server === undefined || first.get(from) !== server)).toEqual([]);
    expect(countByName(listResponders(visits['marked']))).toEqual({ web1: 20, web2: 20, web3: 20 });
  });
});

it('thresholds: a realserver is full at the upper threshold, and accepts connections again below the lower one', async () => {
  const url = `http://${VIP}:8021/`;
  const listener = `TCP ${VIP}:8021`;
  const counts = async () => (await readKernelTable()).get(listener)?.map(({ active, inactive }) => active + inactive);
  const waitForCounts = (each: number) =>
    eventually(counts, (seen) => seen?.join() === [each, each, each].join(), SETTLE_TIMEOUT_MS);
  const visit = async () => listResponders((await runVisits(group('one', 8021, 1)))['one']).join();
  const rounds = [];
  for (const [index] of [0, 1, 2].entries()) {
    const held = startLongLivedConnections(lab(), url, { connections: 3 });
    rounds.push(held);
    await held.until(
      (report) => report.held.length === 3 && report.held.every(({ server }) => server !== undefined),
      SETTLE_TIMEOUT_MS,
    );
    await waitForCounts(index + 1);
  }
  expect(await visit()).toBe('refused');
  await rounds[0]?.stop();
  await waitForCounts(2);
  expect(await visit()).toBe('refused');
  await rounds[1]?.stop();
  await waitForCounts(1);
  expect(await visit()).toMatch(/^web\d$/);
  await rounds[2]?.stop();
});

it('timeouts match the topology on both directors, and are restored after an external change', async () => {
  const expected = 'Timeout (tcp tcpfin udp): 1200 2 40';
  await Promise.all(
    (['lb1', 'lb2'] as const).map(async (machine) => {
      const now = async () => (await sh(lab(), machine, 'ipvsadm -L --timeout')).trim();
      expect(await now()).toBe(expected);
      await sh(lab(), machine, 'ipvsadm --set 900 120 300');
      await eventually(now, (text) => text === expected, SETTLE_TIMEOUT_MS);
    }),
  );
});

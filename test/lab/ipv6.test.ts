/**
 * Tests IPv6 services with real traffic, in DR and NAT mode side by side. The directors have only IPv6 `dip` addresses,
 * so VRRP, connection sync, health checks and failovers use IPv6 too.
 */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { run, tryRun } from '../../vm-lab/exec.ts';
import { powerOff, powerOn, reboot } from '../../vm-lab/faults.ts';
import { getAddress6, getMacAddress, type Machine } from '../../vm-lab/hosts-and-addresses.ts';
import { startLongLivedConnections, startRequests } from '../../vm-lab/traffic.ts';
import { eventually } from '../wait.ts';
import { apply, findVipOwners, lvsctl, sendRequests, sh, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { expectVerifiedUnderLoad } from './repeated-verification.ts';

const lab = labForTests();
const VIP = 'fd77:1::100';
const GATEWAY = 'fd77:2::1';
const DR = `http://[${VIP}]/`;
const NAT = 'http://[fd77:1::101]:8080/';
/** On a busy machine a failover takes longer than a few seconds, and TCP retransmits with exponential backoff. */
const REQUEST_TIMEOUT_MS = 30_000;
const BOOT_TIMEOUT_MS = 120_000;

let folder = '';

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'lvsctl-ipv6-'));
  await apply(lab(), 'ipv6');
  await shortenFinTimeout();
});
afterAll(() => rm(folder, { recursive: true, force: true }));

/**
 * lvsctl removes a service only after its connection entries have expired. By default, a closed connection takes two
 * minutes.
 */
function shortenFinTimeout(): Promise<void> {
  return setFinTimeout(2);
}

async function setFinTimeout(seconds: number): Promise<void> {
  for (const machine of ['lb1', 'lb2'] as const)
    await tryRun(lab(), machine, ['ipvsadm', '--set', '0', String(seconds), '0']);
}

async function waitForMaster(): Promise<Machine> {
  await eventually(
    async () => ({
      owners: await findVipOwners(lab(), VIP),
      status: (await lvsctl(lab(), ['status', topologyPath('ipv6')])).stdout,
    }),
    ({ owners, status }) => owners.length === 1 && /BACKUP/.test(status) && !/waiting for|! /.test(status),
    BOOT_TIMEOUT_MS,
  );
  const [owner = 'lb1'] = await findVipOwners(lab(), VIP);
  return owner;
}

async function expectNothingToChange(path: string): Promise<void> {
  const planned = await eventually(
    () => lvsctl(lab(), ['plan', path]),
    ({ exitCode }) => exitCode === 0,
    BOOT_TIMEOUT_MS,
  );
  expect(planned.stdout + planned.stderr).toContain('Nothing to change');
}

/** Flushes the client's neighbour cache and returns the MAC address that answers the next solicitation for the VIP. */
async function resolveVipMac(): Promise<string | undefined> {
  await sh(lab(), 'client', 'ip -6 neigh flush dev eth1');
  await sendRequests(lab(), DR, 1);
  const listing = await sh(lab(), 'client', `ip -6 neigh show ${VIP} dev eth1`);
  return /lladdr (\S+)/.exec(listing)?.[1];
}

/** Starts requests, keep-alive connections and downloads to the DR service. */
function startLoad() {
  const requests = startRequests(lab(), DR, { timeoutMs: REQUEST_TIMEOUT_MS, freshSource: true });
  const held = startLongLivedConnections(lab(), DR, {
    connections: 50,
    spacingMs: 40,
    downloads: 5,
    freshSource: true,
    patienceMs: REQUEST_TIMEOUT_MS,
  });
  return {
    waitUntilWarm: () => requests.until(({ succeeded }) => succeeded > 300, 60_000),
    async finish() {
      const { causes, longestGap, succeeded } = await requests.stop();
      const { cutConnections, cutDownloads } = await held.stop();
      console.log(`${succeeded} requests, longest gap ${longestGap.ms.toFixed(0)} ms, ${cutConnections} cut`);
      return { causes, cutConnections, cutDownloads };
    },
  };
}

describe('IPv6 services', () => {
  it('are applied, and a second plan has nothing to change', async () => {
    await expectNothingToChange(topologyPath('ipv6'));
    expect(await findVipOwners(lab(), VIP)).toEqual(['lb1']);
    expect(await findVipOwners(lab(), GATEWAY)).toEqual(['lb1']);
  });

  it('balance by weight in DR mode', async () => {
    const { web1 = 0, web2 = 0, ...others } = await sendRequests(lab(), DR, 39);
    expect(others).toEqual({});
    expect(Math.abs(web1 - 13) + Math.abs(web2 - 26)).toBeLessThanOrEqual(2);
  });

  it('work in NAT mode, with responses routed back through the director', async () => {
    expect(await sendRequests(lab(), NAT, 20)).toEqual({ web3: 20 });
    expect(await sh(lab(), 'web3', 'ip -6 rule')).toMatch(/from fd77:2::23 ipproto \S+ sport 80 lookup 19542/);
    const findRoute = (port: number) =>
      sh(lab(), 'web3', `ip -6 route get ${getAddress6('client', 'front')} from fd77:2::23 ipproto 6 sport ${port}`);
    expect(await findRoute(80)).toContain(`via ${GATEWAY}`);
    expect(await findRoute(22)).not.toContain(`via ${GATEWAY}`);
    expect((await sh(lab(), 'lb1', 'sysctl -n net.ipv6.conf.all.forwarding')).trim()).toBe('1');
  });

  it('have a hidden VIP on realservers: only the MASTER answers for it, and no realserver uses it as a source address', async () => {
    const answers = new Set<string | undefined>();
    for (let round = 0; round < 10; round++) answers.add(await resolveVipMac());
    expect([...answers]).toEqual([getMacAddress('lb1', 'front')]);
    for (const web of ['web1', 'web2'] as const) {
      expect(await sh(lab(), web, `ip -6 -o addr show dev lo to ${VIP}`)).toMatch(/\/128 .*nodad deprecated/);
      const route = await sh(lab(), web, `ip -6 route get ${getAddress6('client', 'front')}`);
      expect(route).toContain(`src ${getAddress6(web, 'front')} `);
    }
  });

  it('pass the verification every time under load', () =>
    expectVerifiedUnderLoad(lab(), topologyPath('ipv6'), [DR, NAT]));

  it('are shown as ipvsadm shows them', async () => {
    const { stdout } = await lvsctl(lab(), ['status', topologyPath('ipv6')]);
    expect(stdout).toMatch(/^TCP {2}\[fd77:1::100\]:80 wrr$/m);
    expect(stdout).toMatch(/^ {2}-> \[fd77:1::22\]:80 +Route +2 /m);
    expect(stdout).toMatch(/^TCP {2}\[fd77:1::101\]:8080 wlc$/m);
    expect(stdout).toMatch(/^ {2}-> \[fd77:2::23\]:80 +Masq +1 /m);
  });

  it('remove a realserver that fails its check, and add it again when it recovers', async () => {
    await sh(lab(), 'web2', 'systemctl stop nginx');
    try {
      await eventually(
        () => sendRequests(lab(), DR, 6),
        (got) => got['web1'] === 6,
        60_000,
      );
    } finally {
      await sh(lab(), 'web2', 'systemctl start nginx');
    }
    await eventually(
      () => sendRequests(lab(), DR, 6),
      (got) => (got['web2'] ?? 0) > 0,
      60_000,
    );
  });

  it('are drained and undrained', async () => {
    const drained = await lvsctl(lab(), ['drain', 'web2', '-t', topologyPath('ipv6')]);
    expect(drained.exitCode, drained.stderr).toBe(0);
    const meanwhile = await sendRequests(lab(), DR, 12);
    const undrained = await lvsctl(lab(), ['undrain', 'web2', '-t', topologyPath('ipv6')]);
    expect(meanwhile).toEqual({ web1: 12 });
    expect(undrained.exitCode, undrained.stderr).toBe(0);
    expect((await sendRequests(lab(), DR, 12))['web2']).toBeGreaterThan(0);
  });
});

/** Lists the client address and port of each established connection. */
async function listClients(director: Machine): Promise<string[]> {
  const printed = await sh(lab(), director, `awk '$8 == "ESTABLISHED" { print $2, $3 }' /proc/net/ip_vs_conn`);
  return printed.split('\n').filter(Boolean);
}

/**
 * Waits until the BACKUP has each of the MASTER's 40 new connections. The kernel holds a partly filled sync message for
 * two seconds.
 */
async function waitForSync(owner: Machine, earlier: readonly string[]): Promise<void> {
  await eventually(
    async () => {
      const [here, there] = await Promise.all([listClients(owner), listClients(owner === 'lb1' ? 'lb2' : 'lb1')]);
      const opened = here.filter((client) => !earlier.includes(client));
      return { opened: opened.length, missing: opened.filter((client) => !there.includes(client)) };
    },
    ({ opened, missing }) => opened >= 40 && missing.length === 0,
    60_000,
  );
}

/**
 * Reads the ICMPv6 redirect counters. If a director briefly does not treat the VIP as local, it forwards the packets
 * and redirects clients to the other director.
 */
function readRedirectCounters(): Promise<string[]> {
  return Promise.all(
    (['lb1', 'lb2'] as const).map((director) => sh(lab(), director, 'grep Icmp6OutRedirects /proc/net/snmp6')),
  );
}

async function readJournals(): Promise<string> {
  const read = "journalctl -u 'lvs-agent*' -n 40 -o short-precise --no-pager";
  return (await Promise.all((['lb1', 'lb2'] as const).map((director) => sh(lab(), director, read)))).join('\n');
}

describe('IPv6 directors', () => {
  // `failover` reads the entries of closed connections, so it needs the default timeout.
  beforeAll(() => setFinTimeout(120));

  it('fail over and back without losing DR requests or connections', async () => {
    const owner = await waitForMaster();
    const other = owner === 'lb1' ? 'lb2' : 'lb1';
    const redirects = await readRedirectCounters();
    const traffic = startLoad();
    const moves: unknown[] = [];
    try {
      await traffic.waitUntilWarm();
      for (const to of [other, owner]) {
        const result = await lvsctl(lab(), ['failover', 'outside', '--to', to, '-t', topologyPath('ipv6'), '--json']);
        moves.push({ code: result.exitCode, ...JSON.parse(result.stdout).moves[0] });
        moves.push(await findVipOwners(lab(), VIP), await findVipOwners(lab(), GATEWAY));
        await waitForMaster();
      }
    } finally {
      expect(await traffic.finish()).toEqual({ causes: {}, cutConnections: 0, cutDownloads: 0 });
    }
    expect(await readRedirectCounters(), await readJournals()).toEqual(redirects);
    expect(moves).toMatchObject([
      { code: 0, to: other, outcome: 'done', left: 0 },
      [other],
      [other],
      { code: 0, to: owner, outcome: 'done', left: 0 },
      [owner],
      [owner],
    ]);
  });

  it('keep the connections of a MASTER that loses power', async () => {
    const owner = await waitForMaster();
    const earlier = await listClients(owner);
    const held = [DR, NAT].map((url) =>
      startLongLivedConnections(lab(), url, {
        connections: 20,
        everyMs: 500,
        spacingMs: 20,
        freshSource: true,
        patienceMs: REQUEST_TIMEOUT_MS,
      }),
    );
    try {
      await Promise.all(held.map((traffic) => traffic.until(({ held: all }) => all.length === 20, 60_000)));
      await waitForSync(owner, earlier);
      await powerOff(lab(), owner);
      await eventually(
        () => findVipOwners(lab(), VIP, ['lb1', 'lb2'].filter((candidate) => candidate !== owner) as Machine[]),
        (found) => found.length === 1,
        60_000,
      );
    } finally {
      // stop() verifies that each connection still works.
      const cut = (await Promise.all(held.map((traffic) => traffic.stop()))).map(
        ({ cutConnections }) => cutConnections,
      );
      await powerOn(lab(), owner);
      expect(cut).toEqual([0, 0]);
    }
    await waitForMaster();
  });

  it('and realservers keep their configuration after a reboot', async () => {
    await Promise.all((['lb1', 'lb2', 'web1', 'web3'] as const).map((machine) => reboot(lab(), machine)));
    await waitForMaster();
    await shortenFinTimeout();
    await eventually(
      async () => [await sendRequests(lab(), DR, 6), await sendRequests(lab(), NAT, 6)],
      ([dr = {}, nat = {}]) => (dr['web1'] ?? 0) > 0 && (dr['web2'] ?? 0) > 0 && nat['web3'] === 6,
      BOOT_TIMEOUT_MS,
    );
    await expectNothingToChange(topologyPath('ipv6'));
  });
});

describe('features of IPv6 services', () => {
  it('one fwmark for two ports, persistence by prefix, and a local sorry server', async () => {
    // The NAT service stays in the topology, because its closed connections take two minutes to expire.
    await applyVariant(`  web:
    listen: ["[${VIP}]:80", "[${VIP}]:443"]
    fwmark: auto
    mode: dr
    scheduler: rr
    persistence: { timeout: 5m, netmask: 120 }
    realservers: [web1, web2]
    checks: [{ http: /, port: 80 }]
    sorry: local
`);
    // Two clients in the same /120, and one in another.
    const clients = ['fd77:1::f:1', 'fd77:1::f:2', 'fd77:1::e:1'];
    const [first = ''] = clients;
    await sh(lab(), 'client', clients.map((client) => `ip addr add ${client}/64 dev eth1 nodad`).join('\n'));
    try {
      const firstServers = await findRespondingServers(DR, first);
      expect(firstServers).toHaveLength(1);
      expect(await findRespondingServers(DR, clients[1])).toEqual(firstServers);
      expect(await findRespondingServers(`https://[${VIP}]/`, first)).toEqual(firstServers);
      expect(await findRespondingServers(DR, clients[2])).not.toEqual(firstServers);
      await Promise.all((['web1', 'web2'] as const).map((web) => sh(lab(), web, 'systemctl stop nginx')));
      await eventually(
        () => sendRequests(lab(), DR, 3),
        (got) => got['lb1'] === 3 || got['lb2'] === 3,
        60_000,
      );
    } finally {
      await Promise.all((['web1', 'web2'] as const).map((web) => sh(lab(), web, 'systemctl start nginx')));
      await sh(lab(), 'client', clients.map((client) => `ip addr del ${client}/64 dev eth1`).join('\n'));
    }
  });

  it('IPv6-in-IPv6 tunnels, also to a realserver in another network', async () => {
    const service = `  http:
    listen: "[${VIP}]:80"
    mode: tun
    scheduler: rr
    realservers: [web1, web2]
    checks: [{ http: / }]
`;
    await applyVariant(service, (text) => text.replace('"fd77:1::22"', '"fd77:2::22"'));
    const capture = run(lab(), 'web2', ['timeout', '20', 'tcpdump', '-lnni', 'eth2', '-c', '1', 'ip6 proto 41']);
    await eventually(
      () => sendRequests(lab(), DR, 40),
      (got) => got['web1'] === 20 && got['web2'] === 20,
      60_000,
    );
    expect(await capture).toMatch(/fd77:1::254\.\d+ > fd77:1::100\.80/);
  });

  it('are removed from realservers together with the services', async () => {
    const text = await readFile(topologyPath('dr'), 'utf8');
    const path = join(folder, 'dr.yaml');
    // web3 remains a realserver, but without IPv6.
    await writeFile(path, text.replace('\nvrrp:', '  web3: { rip: 10.77.1.23 }\n\nvrrp:'));
    await applyFile(path);
    for (const web of ['web1', 'web2', 'web3'] as const) {
      expect(await sh(lab(), web, 'ip -6 -o addr show dev lo')).not.toContain('fd77');
      expect(await sh(lab(), web, 'ip -6 rule')).not.toContain('19542');
      expect(await sh(lab(), web, 'ip -6 route show table 19542 2>&1 || :')).not.toContain('default');
      expect(await sh(lab(), web, 'ip -o link show up')).not.toContain('ip6tnl0');
    }
    expect(await sendRequests(lab(), 'http://10.77.1.100/', 12)).toEqual({ web1: 3, web2: 6, web3: 3 });
  });
});

/** Applies ipv6.yaml with another service in place of `http`, and expects that nothing is left to change. */
async function applyVariant(service: string, change = (text: string) => text): Promise<void> {
  const text = await readFile(topologyPath('ipv6'), 'utf8');
  const path = join(folder, 'variant.yaml');
  const [before, after] = [text.indexOf('  http:\n'), text.indexOf('  app:\n')];
  await writeFile(path, change(text.slice(0, before) + service + text.slice(after)));
  await applyFile(path);
}

async function applyFile(path: string): Promise<void> {
  await shortenFinTimeout();
  const result = await lvsctl(lab(), ['apply', path, '--yes']);
  expect(result.exitCode, result.stdout + result.stderr).toBe(0);
  await expectNothingToChange(path);
}

/** Returns the servers that answer four requests from one client address. */
async function findRespondingServers(url: string, from = ''): Promise<string[]> {
  const { servers } = await startRequests(lab(), url, { count: 4, from, timeoutMs: 2_000 }).report;
  return Object.keys(servers);
}

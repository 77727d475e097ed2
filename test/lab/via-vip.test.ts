/**
 * Tests `via: vip` checks on real kernels: they find faults that a check of the RIP misses, and they mark only the
 * faulty realserver as down.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { agentState } from '../../src/model/status/agent-state.ts';
import type { Machine } from '../../vm-lab/hosts-and-addresses.ts';
import { eventually } from '../wait.ts';
import { findVipOwners, lvsctl, sh } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';

const lab = labForTests();
const VIP = '10.77.1.100';
const DIRECTORS = ['lb1', 'lb2'] as const;
/** Covers one or two timeouts at one check per second, plus a margin for a busy machine. */
const SETTLE_TIMEOUT_MS = 30_000;
/** The number of probes that each director must send while only web1 fails. */
const PROBES = 250;

let folder = '';
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'lvsctl-via-vip-'));
});
afterAll(() => rm(folder, { recursive: true, force: true }));

const DEFAULTS = 'check_defaults: { interval: 1s, timeout: 2s, retries: 1, retry_delay: 200ms, rise: 1 }';
const HEAD = `cluster: shop
directors:
  lb1: { dip: { eth1: 10.77.1.11, eth2: 10.77.2.11 } }
  lb2: { dip: { eth1: 10.77.1.12, eth2: 10.77.2.12 } }`;
const PUBLIC = `vrrp:
  public: { vrid: 51, vips: [${VIP}], prefer: [lb1, lb2] }`;

async function applyWithDirectors(...parts: readonly string[]): Promise<void> {
  await applyTopology(HEAD, ...parts);
}

async function applyTopology(...parts: readonly string[]): Promise<void> {
  const path = join(folder, 'topology.yaml');
  await writeFile(path, `${parts.join('\n')}\n`);
  const { exitCode, stdout, stderr } = await lvsctl(lab(), ['apply', path, '--yes']);
  if (exitCode !== 0) throw new Error(`apply exited with code ${exitCode}\n${stdout}\n${stderr}`);
}

async function readAgentState(machine: Machine) {
  const answer = await sh(lab(), machine, "printf 'GET /v1/state HTTP/1.0\\r\\n\\r\\n' | lvs-agent stdio");
  return agentState.parse(JSON.parse(answer.slice(answer.indexOf('{'))));
}

/**
 * Returns the check results for the service http, such as `web1 rip up, web1 vip down`. If the directors disagree,
 * returns both, separated by `|`.
 */
async function readCheckResults(): Promise<string> {
  const summaries = await Promise.all(
    DIRECTORS.map(async (director) => {
      const { checks } = await readAgentState(director);
      const results = checks
        .filter(({ service }) => service === 'http')
        .map(
          ({ realserver, check, verdict }) =>
            `${realserver} ${check.includes(' through IPVS ') ? 'vip' : 'rip'} ${verdict}`,
        );
      return [...new Set(results)].sort().join(', ');
    }),
  );
  return new Set(summaries).size === 1 ? (summaries[0] ?? '') : summaries.join(' | ');
}

const waitForCheckResults = (expected: string) =>
  eventually(readCheckResults, (seen) => seen === expected, SETTLE_TIMEOUT_MS);
const ALL_UP = 'web1 rip up, web1 vip up, web2 rip up, web2 vip up';

/** Returns the last error of web1's `via: vip` check on each director. */
async function readVipCheckErrors(): Promise<(string | null)[]> {
  const states = await Promise.all(DIRECTORS.map(readAgentState));
  return states.flatMap(({ checks }) =>
    checks
      .filter(({ realserver, check }) => realserver === 'web1' && check.includes(' through IPVS '))
      .map(({ lastError }) => lastError),
  );
}

/** Runs a command that breaks web1, calls `verify`, and always runs `undo`. */
async function withFault(text: string, undo: string, verify: () => Promise<void>): Promise<void> {
  await sh(lab(), 'web1', text);
  try {
    await verify();
  } finally {
    await sh(lab(), 'web1', undo);
  }
}

const REALSERVERS = `realservers:
  web1: { rip: 10.77.1.21 }
  web2: { rip: 10.77.1.22 }`;
const RIP_AND_VIP_CHECKS = 'checks: [{ http: /index.html }, { http: /index.html, via: vip }]';

describe('direct routing', () => {
  beforeAll(async () => {
    await applyWithDirectors(
      DEFAULTS,
      REALSERVERS,
      PUBLIC,
      'services:',
      `  http: { listen: ${VIP}:80, mode: dr, scheduler: wrr, ${RIP_AND_VIP_CHECKS} }`,
      `  echo: { listen: ${VIP}:9/udp, mode: dr, scheduler: rr, realservers: [web2], checks: [{ udp: ping, expect: ping, via: vip, timeout: 1s }] }`,
      `  secure: { listen: ${VIP}:443, mode: dr, scheduler: rr, realservers: [web2], checks: [{ https: /, verify: false, via: vip }, { tcp: true, via: vip }] }`,
    );
    await eventually(
      () => findVipOwners(lab(), VIP),
      (found) => found.length === 1,
      SETTLE_TIMEOUT_MS,
    );
  });

  it('passes on MASTER and BACKUP, and its fwmark services are neither shown nor reported as unmanaged', async () => {
    await sh(
      lab(),
      'web2',
      `systemd-run --quiet --collect --unit=test-echo socat UDP-RECVFROM:9,bind=${VIP},fork EXEC:cat`,
    );
    try {
      await waitForCheckResults(ALL_UP);
      for (const director of DIRECTORS) {
        const { ipvs, alarms } = await eventually(
          () => readAgentState(director),
          ({ checks }) => checks.filter(({ service, verdict }) => service !== 'http' && verdict === 'up').length === 3,
          SETTLE_TIMEOUT_MS,
        );
        expect(ipvs.services.map(({ name }) => name).sort()).toEqual(['echo', 'http', 'secure']);
        expect(alarms.filter((alarm) => alarm.includes('via: vip'))).toEqual([]);
        expect(await sh(lab(), director, 'ipvsadm -Ln | grep -c ^FWM')).toBe('2');
      }
      const { exitCode, stdout, stderr } = await lvsctl(lab(), ['plan', join(folder, 'topology.yaml')]);
      expect([exitCode, `${stdout}\n${stderr}`.match(/IPVS has services/)]).toEqual([0, null]);
    } finally {
      await sh(lab(), 'web2', 'systemctl stop test-echo');
    }
  });

  it('detects a missing VIP on the loopback interface, which the RIP check does not', async () => {
    await withFault(`ip address del ${VIP}/32 dev lo`, `ip address add ${VIP}/32 dev lo`, async () => {
      await waitForCheckResults('web1 rip up, web1 vip down, web2 rip up, web2 vip up');
      const expectedError = expect.stringContaining(
        `${VIP}:80 (through IPVS to 10.77.1.21) did not answer within 2000 ms`,
      );
      expect(await readVipCheckErrors()).toEqual([expectedError, expectedError]);
    });
    await waitForCheckResults(ALL_UP);
  });

  it('detects an application that listens only on its RIP', async () => {
    const config = '/etc/nginx/conf.d/lab.conf';
    const bound = `cp ${config} /run/lab.conf && sed -i 's/listen 80 /listen 10.77.1.21:80 /; /listen \\[/d' ${config} && systemctl restart nginx`;
    await withFault(bound, `cp /run/lab.conf ${config} && systemctl restart nginx`, async () => {
      await waitForCheckResults('web1 rip up, web1 vip down, web2 rip up, web2 vip up');
      const expectedError = expect.stringContaining(`${VIP}:80 (through IPVS to 10.77.1.21) refused the connection`);
      expect(await readVipCheckErrors()).toEqual([expectedError, expectedError]);
    });
    await waitForCheckResults(ALL_UP);
  });

  it('marks no realserver as down when the IPVS table is cleared externally', async () => {
    const since = await readClocks();
    for (let round = 0; round < 5; round++) {
      await Promise.all(DIRECTORS.map((director) => sh(lab(), director, 'ipvsadm -C; sleep 1.5')));
    }
    await waitForCheckResults(ALL_UP);
    expect((await readDownMessages(since)).filter((line) => line.includes('http'))).toEqual([]);
  });
});

it('detects a tunnel that is down', async () => {
  await applyWithDirectors(
    DEFAULTS,
    REALSERVERS,
    PUBLIC,
    'services:',
    `  http: { listen: ${VIP}:80, mode: tun, scheduler: rr, ${RIP_AND_VIP_CHECKS} }`,
  );
  await waitForCheckResults(ALL_UP);
  // The route watcher would bring the tunnel up again.
  await withFault('systemctl stop lvs-routes; ip link set tunl0 down', 'systemctl start lvs-routes', async () => {
    await waitForCheckResults('web1 rip up, web1 vip down, web2 rip up, web2 vip up');
  });
  await waitForCheckResults(ALL_UP);
});

it('checks a NAT service with port mapping from both directors', async () => {
  await applyWithDirectors(
    DEFAULTS,
    'realservers:',
    '  web1: { rip: 10.77.2.21, gateway: 10.77.2.1 }',
    '  web2: { rip: 10.77.2.22, gateway: 10.77.2.1 }',
    `${PUBLIC.slice(0, -2)}, extra_vips: [{ address: 10.77.2.1, interface: eth2 }] }`,
    'services:',
    `  http: { listen: ${VIP}:8080, mode: nat, scheduler: rr, realservers: [{ name: web1, port: 80 }, { name: web2, port: 80 }], ${RIP_AND_VIP_CHECKS} }`,
  );
  await waitForCheckResults(ALL_UP);
  await withFault('systemctl stop nginx', 'systemctl start nginx', async () => {
    await waitForCheckResults('web1 rip down, web1 vip down, web2 rip up, web2 vip up');
  });
  await waitForCheckResults(ALL_UP);
});

it('over IPv6, detects a missing VIP in DR mode and checks a NAT service, from both directors', async () => {
  const applyIpv6 = (mode: string, realservers: readonly string[]) =>
    applyTopology(
      'cluster: shop',
      'directors:',
      '  lb1: { dip: { eth1: "fd77:1::11", eth2: "fd77:2::11" } }',
      '  lb2: { dip: { eth1: "fd77:1::12", eth2: "fd77:2::12" } }',
      DEFAULTS,
      'realservers:',
      ...realservers,
      'vrrp:',
      '  public: { vrid: 51, vips: ["fd77:1::100"], extra_vips: [{ address: "fd77:2::1", interface: eth2 }], prefer: [lb1, lb2] }',
      'services:',
      `  http: { listen: "[fd77:1::100]:80", mode: ${mode}, scheduler: rr, ${RIP_AND_VIP_CHECKS} }`,
    );
  await applyIpv6('dr', ['  web1: { rip: "fd77:1::21" }', '  web2: { rip: "fd77:1::22" }']);
  await waitForCheckResults(ALL_UP);
  const loopbackVip = 'fd77:1::100/128 dev lo';
  await withFault(`ip address del ${loopbackVip}`, `ip address add ${loopbackVip} nodad preferred_lft 0`, () =>
    waitForCheckResults('web1 rip up, web1 vip down, web2 rip up, web2 vip up').then(() => {}),
  );
  await waitForCheckResults(ALL_UP);
  const gateway = 'gateway: "fd77:2::1"';
  await applyIpv6('nat', [`  web1: { rip: "fd77:2::21", ${gateway} }`, `  web2: { rip: "fd77:2::22", ${gateway} }`]);
  await waitForCheckResults(ALL_UP);
  await withFault('systemctl stop nginx', 'systemctl start nginx', () =>
    waitForCheckResults('web1 rip down, web1 vip down, web2 rip up, web2 vip up').then(() => {}),
  );
  await waitForCheckResults(ALL_UP);
});

/** Returns the current time of each director, in epoch seconds. */
async function readClocks(): Promise<readonly string[]> {
  return Promise.all(DIRECTORS.map((director) => sh(lab(), director, 'date +%s.%N')));
}

/** Returns the log lines of both directors about realservers that went down after `since`. */
async function readDownMessages(since: readonly string[]): Promise<string[]> {
  const journals = await Promise.all(
    DIRECTORS.map((director, index) =>
      sh(
        lab(),
        director,
        `journalctl -u lvs-agent -o cat --no-pager --since=@${since[index]} | grep ' is down for ' || :`,
      ),
    ),
  );
  return journals.flatMap((text) => text.split('\n').filter((line) => line !== ''));
}

/** Counts the connections of a director's fwmark services. All of them are probes. */
async function countProbes(director: Machine): Promise<number> {
  const text = await sh(lab(), director, 'ipvsadm -Ln --stats --exact');
  const [, ...marked] = text.split(/^FWM /m);
  const counts = marked.flatMap((block) => /-> [\d.]+:\d+ +(\d+)/.exec(block)?.slice(1, 2) ?? []);
  return counts.reduce((sum, count) => sum + Number(count), 0);
}

it(`none of ${PROBES} probes marks the wrong realserver as down`, async () => {
  const use = (name: string): string =>
    `      - { name: ${name}, checks: [{ http: /, body: "^${name}\\n", via: vip, interval: 100ms, retries: 0, rise: 1 }] }`;
  await applyWithDirectors(
    DEFAULTS,
    REALSERVERS,
    '  web3: { rip: 10.77.1.23 }',
    PUBLIC,
    'services:',
    `  http:\n    listen: ${VIP}:80\n    mode: dr\n    scheduler: rr\n    realservers:`,
    ...['web1', 'web2', 'web3'].map(use),
  );
  await waitForCheckResults('web1 vip up, web2 vip up, web3 vip up');
  const since = await readClocks();
  const before = await Promise.all(DIRECTORS.map(countProbes));
  for (;;) {
    // These faults leave IPVS entries for unanswered and refused connections.
    await withFault(`ip address del ${VIP}/32 dev lo`, `ip address add ${VIP}/32 dev lo`, () =>
      waitForCheckResults('web1 vip down, web2 vip up, web3 vip up').then(() => {}),
    );
    // Without reset-failed, systemd refuses the sixth start within 10 s.
    await withFault('systemctl stop nginx', 'systemctl reset-failed nginx; systemctl start nginx', () =>
      waitForCheckResults('web1 vip down, web2 vip up, web3 vip up').then(() => {}),
    );
    const counts = await Promise.all(DIRECTORS.map(countProbes));
    if (counts.every((count, index) => count - (before[index] ?? 0) >= PROBES)) break;
  }
  await waitForCheckResults('web1 vip up, web2 vip up, web3 vip up');
  const downMessages = await readDownMessages(since);
  expect(downMessages.filter((line) => !line.includes('web1 is down'))).toEqual([]);
  // No other realserver answered a probe that was meant for web1.
  expect(downMessages.filter((line) => line.includes('does not match'))).toEqual([]);
  expect(downMessages.length).toBeGreaterThanOrEqual(4);
});

/**
 * Tests drains under load. Long downloads and keep-alive connections continue, and clients that reuse their source
 * ports move to other realservers. This also holds while the agent on the MASTER restarts and the other director loses
 * power.
 */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { agentState } from '../../src/model/status/agent-state.ts';
import { powerOff, powerOn } from '../../vm-lab/faults.ts';
import type { Machine } from '../../vm-lab/hosts-and-addresses.ts';
import { startLongLivedConnections, startRequests } from '../../vm-lab/traffic.ts';
import { eventually } from '../wait.ts';
import { type CommandResult, findVipOwners, lvsctl, sh, topologyPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';

const lab = labForTests();
const VIP = '10.77.1.100';
const URL = `http://${VIP}/`;
/** Long enough for a request that is answered only after a TCP retransmission. Such a request is not lost. */
const REQUEST_TIMEOUT_MS = 5_000;
/** Each source port is reused after two seconds, while the director still remembers the closed connection. */
const REUSED_PORTS = { first: 20_000, count: 100 };
const SPACING_MS = 2_000 / REUSED_PORTS.count;
const RESTART_TIMEOUT_MS = 60_000;
const BOOT_TIMEOUT_MS = 120_000;

interface Load {
  readonly connections: number;
  readonly downloads: number;
}

const DOWNLOADS = 100;
/** The rate of each download. The total must fit what a small virtual machine can send alongside its other work. */
const BYTES_PER_SECOND = 100_000;

interface Variant {
  readonly title: string;
  /** Lines that replace the `scheduler` line of the service. */
  readonly lines: readonly string[];
  /**
   * Runs {@link injectFaults} during the drain. The result does not depend on the scheduler, but persistence relies on
   * a setting that must survive a restart of the agent.
   */
  readonly injectsFaults?: true;
}

const SCHEDULERS = ['rr', 'lc', 'wlc', 'sed', 'nq', 'fo', 'lblc', 'lblcr'] as const;
const VARIANTS: readonly Variant[] = [
  { title: 'wrr', lines: ['scheduler: wrr'], injectsFaults: true },
  ...SCHEDULERS.map((name) => ({ title: name, lines: [`scheduler: ${name}`] })),
  // For ovf, a weight is a connection limit. Clients beyond the limit are refused.
  {
    title: 'ovf',
    lines: ['scheduler: ovf', 'realservers: [{ name: web1, weight: 500 }, { name: web2, weight: 1000 }]'],
  },
  { title: 'sh over ports', lines: ['scheduler: { name: sh, flags: [port] }'] },
  { title: 'mh over ports', lines: ['scheduler: { name: mh, flags: [port] }'] },
  // Downloads and requests come from two addresses in one network and must reach the same realserver.
  {
    title: 'persistence, clients moved',
    lines: ['scheduler: wrr', 'persistence: { timeout: 5m, netmask: 24 }'],
    injectsFaults: true,
  },
];

let folder = '';
let path = '';
/**
 * Sets tcp_tw_reuse on the client. With 1, a port is reused one second after its connection closed, as on a busy proxy.
 * 2 is the kernel's default.
 */
const setPortReuse = (mode: 1 | 2) => sh(lab(), 'client', `echo ${mode} >/proc/sys/net/ipv4/tcp_tw_reuse`);

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'lvsctl-drain-'));
  await setPortReuse(1);
});
afterAll(async () => {
  await setPortReuse(2);
  await rm(folder, { recursive: true, force: true });
});

/** Writes a variant of dr.yaml with these lines in its service. */
async function writeVariant(index: number, lines: readonly string[]): Promise<string> {
  const text = await readFile(topologyPath('dr'), 'utf8');
  const service = lines.map((line) => `    ${line}\n`).join('');
  const written = join(folder, `drain-${index}.yaml`);
  const changed = text.replace('    scheduler: wrr\n', service);
  await writeFile(written, changed);
  return written;
}

async function runJsonCommand(verb: 'drain' | 'undrain', ...args: string[]) {
  const result: CommandResult = await lvsctl(lab(), [verb, ...args, '-t', path, '--json']);
  return { ...result, document: result.stdout === '' ? null : JSON.parse(result.stdout) };
}

async function readAgentState(machine: Machine) {
  const answer = await sh(lab(), machine, "printf 'GET /v1/state HTTP/1.0\\r\\n\\r\\n' | lvs-agent stdio");
  return agentState.parse(JSON.parse(answer.slice(answer.indexOf('{'))));
}

/** Returns the weight of the realserver on a director, followed by the reasons of the overrides. */
async function readWeightAndReason(machine: Machine, realserver: string): Promise<string> {
  const { ipvs, overrides } = await readAgentState(machine);
  const found = ipvs.services.flatMap(({ destinations }) => destinations).find(({ name }) => name === realserver);
  return `${found?.weight} ${overrides.map(({ reason }) => reason).join()}`;
}

/** The alarm about external IPVS changes is ignored: reconcile.test.ts causes it, and it lasts ten minutes. */
const NOT_READY = /waiting for|! (?!.*another program keeps changing the IPVS table)/;

async function waitForMaster(): Promise<Machine> {
  await eventually(
    async () => ({
      owners: await findVipOwners(lab(), VIP),
      status: (await lvsctl(lab(), ['status', path])).stdout,
    }),
    ({ owners, status }) => owners.length === 1 && /BACKUP/.test(status) && !NOT_READY.test(status),
    60_000,
  );
  const [owner = 'lb1'] = await findVipOwners(lab(), VIP);
  return owner;
}

/**
 * Starts the load. Resolves when every held connection has had a response and every source port has been used three
 * times.
 */
async function startLoad({ connections, downloads }: Load) {
  const plan = { connections, downloads, bytesASecond: BYTES_PER_SECOND, patienceMs: 20_000, freshSource: true };
  const held = startLongLivedConnections(lab(), URL, plan);
  const requests = startRequests(lab(), URL, {
    timeoutMs: REQUEST_TIMEOUT_MS,
    intervalMs: SPACING_MS,
    ports: REUSED_PORTS,
  });
  // also after a failure: the next test uses the same ports
  onTestFinished(async () => void (await Promise.allSettled([held.stop(), requests.stop()])));
  await requests.until(({ succeeded }) => succeeded > 3 * REUSED_PORTS.count, 60_000);
  await held.until(
    (report) =>
      report.held.length === connections + downloads && report.held.every(({ server }) => server !== undefined),
    60_000,
  );
  return { held, requests };
}

type RunningLoad = Awaited<ReturnType<typeof startLoad>>;

/** Returns the realserver with the most responses. With persistence, it is the only one that has any. */
function findBusiestRealserver({ requests }: RunningLoad): string {
  const servers = Object.entries(requests.latest()?.servers ?? {});
  return servers.toSorted(([, a], [, b]) => b.count - a.count)[0]?.[0] ?? 'none';
}

/** Returns the number of responses from a realserver, after the requests in flight have completed. */
async function countResponses({ requests }: RunningLoad, realserver: string): Promise<number> {
  const since = requests.latest()?.sent ?? 0;
  await requests.until(({ sent }) => sent > since + 100, 30_000);
  return requests.latest()?.servers[realserver]?.count ?? 0;
}

/**
 * During a drain: powers off the other director, kills the agent on the MASTER, then powers the other director on
 * again.
 */
async function injectFaults(owner: Machine, realserver: string): Promise<void> {
  const other = owner === 'lb1' ? 'lb2' : 'lb1';
  const { startedAt } = await readAgentState(owner);
  await powerOff(lab(), other);
  await sh(lab(), owner, 'kill -9 $(systemctl show lvs-agent -p MainPID --value)');
  const booted = powerOn(lab(), other);
  await eventually(
    () => readAgentState(owner).catch(() => null),
    (state) => (state?.startedAt ?? 0) > startedAt,
    RESTART_TIMEOUT_MS,
  );
  expect(await readWeightAndReason(owner, realserver)).toBe('0 new kernel');
  await booted;
  await eventually(
    () => readWeightAndReason(other, realserver).catch((error: Error) => error.message),
    (found) => found === '0 new kernel',
    BOOT_TIMEOUT_MS,
  );
}

async function testDrainUnderLoad(load: Load, withFaults: boolean): Promise<void> {
  const owner = await waitForMaster();
  const traffic = await startLoad(load);
  const realserver = findBusiestRealserver(traffic);
  const all = await runJsonCommand('drain', 'web1', 'web2');
  expect([all.exitCode, all.stdout]).toEqual([3, '']);
  expect(all.stderr).toMatch(/service http would lose its quorum: .* from \d+ to 0, but the quorum is 1/);
  const now = await runJsonCommand('drain', realserver, '--reason', 'new kernel');
  expect(now.exitCode, now.stderr).toBe(0);
  expect(now.document.directors).toMatchObject([{ outcome: 'done' }, { outcome: 'done' }]);
  const before = await countResponses(traffic, realserver);
  expect(before).toBeGreaterThan(0);
  if (withFaults) await injectFaults(owner, realserver);
  const late = await runJsonCommand('drain', realserver, '--wait', '--timeout', '2s');
  expect([late.exitCode, late.document.realservers]).toMatchObject([3, [{ outcome: 'timeout' }]]);
  expect(await readWeightAndReason(owner, realserver)).toBe('0 new kernel');
  const { cutConnections, cutDownloads, held } = await traffic.held.stop();
  const heldOnDrained = held.filter(({ server }) => server === realserver).length;
  const empty = await runJsonCommand('drain', realserver, '--wait', '--timeout', '2m');
  expect(empty.exitCode, empty.stderr).toBe(0);
  const after = await countResponses(traffic, realserver);
  console.log(
    `${realserver}: ${heldOnDrained} of ${held.length} held there, ${before} answers before and ${after} at the end, ` +
      `empty after ${empty.document.realservers[0].seconds} s`,
  );
  expect({ cutConnections, cutDownloads, added: after - before }).toEqual({
    cutConnections: 0,
    cutDownloads: 0,
    added: 0,
  });
  expect(heldOnDrained).toBeGreaterThan(0);
  expect((await runJsonCommand('undrain', realserver)).document.realservers).toMatchObject([{ wasDrained: true }]);
  // EADDRNOTAVAIL means that the client's kernel had not released the source port yet, so no request was sent.
  const { EADDRNOTAVAIL: _own, ...failures } = (await traffic.requests.stop()).causes;
  expect(failures).toEqual({});
  expect(await readWeightAndReason(owner, realserver)).toMatch(/^[1-9]\d* $/);
}

// The other variants differ only in the kernel's scheduler, so the seed of the run selects two of them.
const { always, others } = Object.groupBy(VARIANTS, ({ injectsFaults }) => (injectsFaults ? 'always' : 'others'));
const SELECTED = [
  ...(await fc.sample(fc.noBias(fc.subarray(others, { minLength: 2, maxLength: 2 })), { numRuns: 1 }))[0],
  ...always,
];

describe.each(SELECTED.map((variant, index) => [variant.title, index, variant] as const))(
  'with %s',
  (_title, index, variant) => {
    beforeAll(async () => {
      path = await writeVariant(index, variant.lines);
      const result = await lvsctl(lab(), ['apply', path, '--yes']);
      expect(result.exitCode, result.stdout + result.stderr).toBe(0);
    });
    afterEach(async () => {
      for (const machine of ['lb1', 'lb2'] as const) await powerOn(lab(), machine);
      await lvsctl(lab(), ['undrain', 'web*', '-t', path]);
    });

    it('a drain cuts no connection, admits no new one, and survives an agent restart and a power loss', () =>
      testDrainUnderLoad({ connections: 20, downloads: DOWNLOADS }, variant.injectsFaults ?? false));
  },
);

describe('a realserver that has refused connections', () => {
  it('gets no connections from the same source ports after it is drained', async () => {
    path = await writeVariant(VARIANTS.length, ['scheduler: wrr']);
    const result = await lvsctl(lab(), ['apply', path, '--yes']);
    expect(result.exitCode, result.stdout + result.stderr).toBe(0);
    const owner = await waitForMaster();
    const plan = { count: 12, timeoutMs: REQUEST_TIMEOUT_MS, ports: { first: 21_000, count: 12 } };
    // Reject only connections to the VIP, so that the health checks still pass.
    const rule = `INPUT -d ${VIP} -p tcp -j REJECT --reject-with tcp-reset`;
    await sh(lab(), 'web2', `iptables-legacy -A ${rule}`);
    const refused = await startRequests(lab(), URL, plan).report.finally(() =>
      sh(lab(), 'web2', `iptables-legacy -D ${rule}`),
    );
    expect(refused.causes['refused']).toBeGreaterThan(0);
    onTestFinished(async () => void (await runJsonCommand('undrain', 'web2')));
    expect((await runJsonCommand('drain', 'web2')).exitCode).toBe(0);
    // The resets bypassed the director, so its entries remain in SYN_RECV.
    expect(await sh(lab(), owner, 'ipvsadm -Lnc')).toMatch(/SYN_RECV +\S+:210\d\d .* 10\.77\.1\.22:80/);
    const { servers, causes } = await startRequests(lab(), URL, plan).report;
    expect({ servers: Object.keys(servers), causes }).toEqual({ servers: ['web1'], causes: {} });
  });
});

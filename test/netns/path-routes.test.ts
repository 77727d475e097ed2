/**
 * Tests the rules of the path verification against real kernels. Each host is a network namespace with real addresses,
 * routes and sockets. There is no IPVS here, so the results of the probes are given.
 */
// @module-tag root

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { buildDesiredHosts } from '../../src/controller/host/desired/compute-desired-state.ts';
import { answerRoutesFact } from '../../src/controller/host/facts/route-lookup.ts';
import { buildHostQuery } from '../../src/controller/host/operations/required-host-facts.ts';
import { listPathWarnings } from '../../src/controller/judge/plan/path-warnings.ts';
import { toFinding } from '../../src/controller/judge/verify/path-finding.ts';
import { createHostReader } from '../../src/controller/judge/verify/path-host-reader.ts';
import { judgePaths } from '../../src/controller/judge/verify/path-rules.ts';
import { storedConfig } from '../agent/stored-config-fixture.ts';
import { agentState } from '../controller/host/facts/agent-state-fixture.ts';
import { freshFacts } from '../controller/host/operations/host-facts-fixture.ts';
import { messagesOf } from '../finding-messages.ts';
import { signalProcess } from '../signal-process.ts';

const { config } = storedConfig(
  readFileSync(new URL('../lab/situations/data-path/base.yaml', import.meta.url), 'utf8'),
);
const ROUTER = 'ip route add default via 10.77.1.254';
const NAT_RULE = 'from 10.77.2.23 ipproto 6 sport 80 lookup 7';
const SETUP = {
  lb1: `up eth1 10.77.1.11; up eth2 10.77.2.11; ${ROUTER}; sysctl -qw net.ipv4.ip_forward=1
    ip addr add 10.77.1.100/32 dev eth1; ip addr add 10.77.1.101/32 dev eth1; ip addr add 10.77.2.1/32 dev eth2`,
  lb2: `up eth1 10.77.1.12; up eth2 10.77.2.12; ${ROUTER}; sysctl -qw net.ipv4.ip_forward=1`,
  web1: `up eth1 10.77.1.21; ip addr add 10.77.1.100/32 dev lo; ${ROUTER}`,
  web2: `up eth1 10.77.1.22; ip addr add 10.77.1.100/32 dev lo; ${ROUTER}`,
  web3: `up eth2 10.77.2.23; ip route add default via 10.77.2.1 table 7; ip rule add ${NAT_RULE}`,
};
const UP =
  'up() { ip link add $1 type veth peer name $1-peer; ip link set $1-peer up; ip link set $1 up; ip addr add $2/24 dev $1; }';
const MANAGEMENT_DEFAULT = `${UP}; up eth0 10.0.0.5; ip route replace default via 10.0.0.1`;

const pids = new Map();
/** Like a minimal installation, the hosts do not know the names of protocols. */
const HIDE_NAMES = '[ ! -e /etc/protocols ] || mount --bind /dev/null /etc/protocols\n';
const on = (host, script) =>
  execFileSync('nsenter', ['-t', pids.get(host), '-n', 'unshare', '-m', 'sh', '-c', HIDE_NAMES + script], {
    encoding: 'utf8',
  });

beforeEach(async () => {
  for (const [host, setup] of Object.entries(SETUP)) {
    const holder = spawn('unshare', ['-n', 'sh', '-c', 'echo ready; exec sleep 120']);
    await once(holder.stdout, 'data');
    pids.set(host, String(holder.pid));
    on(
      host,
      `set -e; ${UP}; ip link set lo up; sysctl -qw net.ipv4.conf.all.rp_filter=1 net.ipv4.conf.default.rp_filter=1; ${setup}`,
    );
  }
});
afterEach(() => {
  for (const pid of pids.values()) signalProcess(pid);
  pids.clear();
});

async function verify({
  director = 'lb1',
  probes = [],
  hosts = Object.keys(SETUP),
  state = agentState(),
  areNamed = false,
  topology = config,
} = {}) {
  const connect = (host) => ({
    runScript: async (steps) => ({ failed: null, steps: steps.map(({ text }) => ({ stdout: on(host, text) })) }),
  });
  const reader = createHostReader(new Map(hosts.map((host) => [host, connect(host)])));
  const problems = await judgePaths(
    { director, config: topology, state, services: topology.services, areNamed, hosts: reader },
    probes,
  );
  return problems
    .map((problem) => toFinding(director, problem))
    .map(({ severity, code, message }) => `${severity} ${code}: ${message}`);
}

const probe = (realserver, outcome, rip = `10.77.1.2${realserver.at(-1)}`) => ({
  service: 'http',
  realserver,
  rip,
  protocol: 'tcp',
  vip: '10.77.1.100',
  port: 80,
  realserverPort: 80,
  outcome,
  detail: outcome === 'passed' ? null : 'the cause',
});

async function listen(host, address, options = '') {
  const socket = `TCP${address.includes(':') ? 6 : 4}-LISTEN:80,bind=${address}${options}`;
  const server = spawn('nsenter', ['-t', pids.get(host), '-n', 'socat', socket, '-']);
  pids.set(`server on ${host}`, String(server.pid));
  await vi.waitFor(() => expect(on(host, 'ss -ltnH')).toContain(':80'), 10_000);
}

it.each(['lb1', 'lb2'])('finds nothing through %s in a healthy cluster with a strict rp_filter', async (director) => {
  expect(await verify({ director })).toEqual([]);
});

it('does not fail a cluster without default routes', async () => {
  for (const host of ['lb1', 'lb2', 'web1', 'web2']) on(host, 'ip route del default');
  expect(await verify()).toEqual([expect.stringMatching(/^not-verified path.no_off_segment_route/)]);
});

it.each([
  [
    'web2',
    'ip route replace default via 10.77.1.11',
    /^failure path.answer_dropped: web2 .* via 10.77.1.11 .* lb1, which drops them$/,
  ],
  [
    'web2',
    'ip route replace default via 10.77.1.12',
    /^failure path.answer_dropped: web2 .* lb2, which drops them whenever/,
  ],
  ['web2', 'ip route del default', /^failure path.answer_dropped: web2 .* no default route, unlike web1$/],
  [
    'web1',
    MANAGEMENT_DEFAULT,
    /^failure path.request_dropped: web1 .* arrive on eth1 but replies would leave through eth0/,
  ],
  ['web1', `${MANAGEMENT_DEFAULT}; ip route add 172.16.0.0/12 via 10.77.1.254`, /^warning path.request_dropped: web1/],
  ['web3', `ip rule del ${NAT_RULE}`, /^failure path.answer_bypasses_director: .* web3 .* gateway 10.77.2.1/],
  ['lb1', 'sysctl -qw net.ipv4.ip_forward=0', /^failure path.answer_dropped: lb1 .*net.ipv4.ip_forward/],
  ['lb1', 'ip route del default', /^failure path.\w+_dropped: lb1 .* no default route, unlike lb2$/],
])('reports on %s: %s', async (host, fault, expected) => {
  on(host, fault);
  const found = await verify();
  expect(found).not.toEqual([]);
  for (const line of found) expect(line).toMatch(expected);
});

const withWeb3 = (realserver, service) => ({
  ...config,
  realservers: config.realservers.map((own) => (own.name === 'web3' ? { ...own, gateway: null, ...realserver } : own)),
  services: config.services.filter(({ mode }) => mode === 'nat').map((own) => ({ ...own, ...service })),
});
const NO_RULE = `ip rule del ${NAT_RULE}`;
const OUTSIDE = `${NO_RULE}; ${UP}; up eth1 10.77.1.23`;

it.each([
  ['a policy route through the VIP', ':', []],
  ['a default route through the VIP', `${NO_RULE}; ip route add default via 10.77.2.1`, []],
  ['no route', NO_RULE, [/^failure path.answer_dropped: web3 has no route/]],
  ['a route through the BACKUP', `${NO_RULE}; ip route add default via 10.77.2.12`, [/^failure .*via 10.77.2.12/]],
  ['an unknown router', `${NO_RULE}; ip route add default via 10.77.2.254`, [/^not-verified .*via 10.77.2.254/]],
  ["the directors' router", `${OUTSIDE}; ${ROUTER}`, [/^failure path.answer_bypasses_director: .*via 10.77.1.254/]],
  ["only the clients' network", OUTSIDE, [/^failure path.answer_bypasses_director: .*directly on eth1/]],
  [
    "the VIP and the clients' network",
    `${OUTSIDE}; ip route add default via 10.77.2.1`,
    [/^warning .*directly on eth1/],
  ],
])('judges an external gateway with %s', async (_title, routes, expected) => {
  on('web3', routes);
  const found = await verify({ topology: withWeb3({ externalGateway: true }, {}) });
  expect(found).toEqual(expected.map((pattern) => expect.stringMatching(pattern)));
});

it('needs only a route to the new source address with source NAT', async () => {
  on('web3', NO_RULE);
  const verifyWith = (sourceNat) => verify({ topology: withWeb3({}, { sourceNat }) });
  expect([await verifyWith(true), await verifyWith('10.77.2.1')]).toEqual([[], []]);
  expect(await verifyWith('10.77.1.101')).toEqual([expect.stringMatching(/^failure .*no route to 10.77.1.101/)]);
});

it('warns until a rule sets an external mark, and never counts the rule as verified', async () => {
  const topology = withWeb3({}, { mark: 5, externalMark: { family: 4 }, listen: [] });
  const unprobed = expect.stringMatching(/^not-verified .*has no `listen`/);
  expect(await verify({ topology })).toEqual([expect.stringMatching(/^warning .*no firewall rule on lb1/), unprobed]);
  on(
    'lb1',
    "nft 'add table ip own; add chain ip own c { type filter hook prerouting priority -150; }; add rule ip own c tcp dport 80 meta mark set 5'",
  );
  expect(await verify({ topology })).toEqual([expect.stringMatching(/^not-verified path.mark_not_verified/), unprobed]);
});

it('accepts a director as the gateway if it forwards packets from its own VIP', async () => {
  on('web2', 'ip route replace default via 10.77.1.11');
  on('lb1', 'sysctl -qw net.ipv4.conf.eth1.accept_local=1');
  expect(await verify()).toEqual([]);
});

it('the plan names a route through a director, also before the realserver has the VIP', () => {
  const [lb1, , , web2] = buildDesiredHosts(config);
  const listWarnings = () => {
    const answerRoutes = answerRoutesFact.parse(
      on('web2', answerRoutesFact.script(buildHostQuery(web2, null).answers)),
    );
    const read = (wanted, facts) => ({ target: { wanted }, facts });
    return messagesOf(listPathWarnings(read(web2, freshFacts({ answerRoutes })), [read(lb1, freshFacts())]));
  };
  expect(listWarnings()).toEqual([]);
  on('web2', 'ip route replace default via 10.77.1.11');
  expect(listWarnings()).toEqual([expect.stringMatching(/^the route via 10.77.1.11 on eth1 .* director lb1/)]);
  on('web2', 'ip addr del 10.77.1.100/32 dev lo');
  expect(listWarnings()).toHaveLength(1);
});

it('says why a probe failed', async () => {
  await listen('web2', '10.77.1.22');
  expect(await verify({ probes: [probe('web1', 'timeout', '10.77.1.23'), probe('web2', 'failed')] })).toEqual([
    expect.stringMatching(/^failure path.probe_failed: .* web1 does not have the address 10.77.1.23/),
    expect.stringMatching(
      /^failure path.probe_failed: .* nothing is listening on 10.77.1.100 port 80 on web2; .* only to 10.77.1.22/,
    ),
  ]);
});

it('tells a dual-stack listener from one that accepts only IPv6', async () => {
  await listen('web1', '[::]', ',ipv6only=0');
  await listen('web2', '[::]', ',ipv6only=1');
  expect(await verify({ probes: [probe('web1', 'failed'), probe('web2', 'failed')] })).toEqual([
    expect.stringMatching(/ to web1 fails: the cause$/),
    expect.stringContaining('port 80 on web2; the port is bound only to :: (IPv6 only)'),
  ]);
});

it('fails a drained or unhealthy realserver only if the caller names it', async () => {
  await listen('web1', '0.0.0.0');
  const state = agentState({ overrides: [{ realserver: 'web2', service: null, weight: 0 }] });
  const probes = [probe('web1', 'unhealthy'), probe('web2', 'failed')];
  const listSeverities = async (areNamed) =>
    (await verify({ probes, state, areNamed })).map((line) => line.split(' ')[0]);
  expect(await listSeverities(false)).toEqual(['not-verified', 'warning']);
  expect(await listSeverities(true)).toEqual(['failure', 'failure']);
});

it("does not blame the path if the director's firewall may have dropped every answer", async () => {
  await listen('web2', '0.0.0.0');
  const silent = probe('web2', 'timeout');
  expect(await verify({ probes: [silent] })).toEqual([expect.stringMatching(/^failure path.probe_failed/)]);
  on('lb1', "nft 'add table inet own; add chain inet own in { type filter hook input priority 0; policy drop; }'");
  expect(await verify({ probes: [silent] })).toEqual([expect.stringMatching(/^not-verified .* firewall of lb1/)]);
  expect(await verify({ probes: [probe('web1', 'passed'), silent] })).toEqual([expect.stringMatching(/^failure/)]);
});

it('examines the realservers that it can reach if the agent cannot probe', async () => {
  await listen('web1', '0.0.0.0');
  expect(await verify({ probes: { reason: 'its agent is too old' }, hosts: ['lb1', 'lb2', 'web1', 'web2'] })).toEqual([
    'failure path.not_listening: nothing is listening on 10.77.1.100 port 80 on web2',
    'not-verified path.probe_unsupported: no probe was sent through lb1: its agent is too old',
    expect.stringMatching(/^not-verified path.routes_not_verified: the routes of web3/),
  ]);
});

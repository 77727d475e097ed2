/**
 * Injects one fault at a time into a healthy cluster. The diagnosis must report that fault with its fix, and nothing
 * else.
 */

import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import { diagnosticsFact, type HostDiagnostics } from '../../../../src/controller/host/facts/diagnostics.ts';
import type { HostFacts } from '../../../../src/controller/host/facts/host-facts.ts';
import { listeningSocketsFact } from '../../../../src/controller/host/facts/listening-sockets.ts';
import { listOperationDiffs } from '../../../../src/controller/host/operations/host-changes.ts';
import { checkPreconditions } from '../../../../src/controller/host/operations/preconditions.ts';
import { formatSupportBundle } from '../../../../src/controller/jobs/doctor/support-bundle.ts';
import { diagnose } from '../../../../src/controller/judge/diagnose/diagnose.ts';
import type { ClusterEvidence, HostEvidence } from '../../../../src/controller/judge/diagnose/diagnostic-data.ts';
import { verifyState } from '../../../../src/controller/judge/verify/state-verification.ts';
import { toDirectorView } from '../../../../src/controller/reach/read-director.ts';
import type { Config } from '../../../../src/model/config/config.ts';
import { loadTopology } from '../../../../src/model/config/load-topology.ts';
import { hostFinding } from '../../../../src/model/finding.ts';
import type { FilterRule, PacketFilter } from '../../../../src/model/firewall/packet-filter.ts';
import type { AgentState } from '../../../../src/model/status/agent-state.ts';
import { agentState, instanceState } from '../../host/facts/agent-state-fixture.ts';
import { address, CONTEXT, convergedFacts, runningAgent } from '../../host/operations/host-facts-fixture.ts';

const TOPOLOGIES = resolve(import.meta.dirname, '../../../../inventory/topologies');

function config(): Config {
  const loaded = loadTopology(readFileSync(resolve(TOPOLOGIES, 'dr.yaml'), 'utf8'), 'dr.yaml', TOPOLOGIES);
  if ('problems' in loaded) throw new Error('dr.yaml is invalid');
  return loaded.config;
}

const VITALS = `interface eth1 02:00:00:00:00:NN 1500 0 off
tracked 10 1000
`;

const HTTP_SERVICE = {
  name: 'http',
  destinations: ['web1', 'web2'].map((name) => ({ name, weight: 1, active: 0, inactive: 0, persistent: 0 })),
};

interface Changes {
  readonly facts?: (facts: HostFacts) => HostFacts;
  readonly vitals?: (vitals: HostDiagnostics) => HostDiagnostics;
  readonly state?: Partial<AgentState>;
  readonly events?: NonNullable<HostEvidence['read']>['events'];
  readonly arpAnswers?: readonly { address: string; mac: string }[];
}

/** Returns the evidence for a healthy dr.yaml cluster, with the given changes by host. */
function buildEvidence(
  changes: Readonly<Record<string, Changes>> = {},
  more: Partial<ClusterEvidence> = {},
): ClusterEvidence {
  const whole = config();
  const hosts = buildDesiredHosts(whole).map((wanted, index): HostEvidence => {
    const { host } = wanted;
    const {
      facts: changed = (hostFacts: HostFacts) => hostFacts,
      vitals = (item: HostDiagnostics) => item,
      state,
      events = [],
      arpAnswers = [],
    } = changes[host] ?? {};
    const isMaster = host === 'lb1';
    const own = wanted.director?.interfaces[0]?.address ?? wanted.serves[0]?.rip ?? '';
    const instance = instanceState(
      isMaster ? {} : { state: 'BACKUP', master: { address: '10.77.1.11', priority: 150 } },
    );
    const before = convergedFacts(wanted);
    const addresses = [
      ...before.network.addresses,
      { device: 'eth1', address: address(own), prefixLength: 24 },
      ...(isMaster ? [{ device: 'eth1', address: address('10.77.1.100'), prefixLength: 32 }] : []),
    ];
    const agent = runningAgent({
      state: agentState({
        director: host,
        config: { hash: CONTEXT.configHash, generation: CONTEXT.generation, error: null },
        vrrp: { alive: true, latenessMs: { last: 0, worst: 0 }, instances: [instance] },
        ipvs: { inSync: true, error: null, leaving: [], services: [HTTP_SERVICE] },
        ...state,
      }),
    });
    const facts = changed({
      ...before,
      network: { ...before.network, addresses },
      agent: wanted.director === null ? null : agent,
    });
    const base = {
      host,
      role: wanted.director === null ? 'realserver' : 'director',
      changes: [],
      steps: [],
      files: [],
      reasons: {},
    } as const;
    const plan = {
      ...base,
      warnings: [],
      unmanaged: false,
      failure: null,
      findings: wanted.director === null ? checkPreconditions(wanted, facts, 'check') : [],
    };
    return {
      host,
      wanted,
      plan,
      read: {
        facts,
        events,
        arpAnswers,
        vitals: vitals(diagnosticsFact.parse(VITALS.replace('NN', `0${index}`))),
        differences: wanted.director === null ? listOperationDiffs(wanted, facts, CONTEXT) : [],
      },
    };
  });
  const views = hosts
    .filter(({ wanted }) => wanted.director !== null)
    .map(({ host, read }) => toDirectorView(host, read?.facts.agent));
  return { config: whole, hosts, names: {}, answers: [], verification: verifyState(whole, views), ...more };
}

function found(changes: Readonly<Record<string, Changes>>, more: Partial<ClusterEvidence> = {}): string[] {
  return diagnose(buildEvidence(changes, more), null).map(({ step, what, mend }) => `${step}: ${what} → ${mend[0]}`);
}

const without = (part: string) => (facts: HostFacts) => ({
  ...facts,
  network: {
    ...facts.network,
    addresses: facts.network.addresses.filter((hostAddress) => hostAddress.address !== part),
  },
});
const withAddress = (text: string) => (facts: HostFacts) => ({
  ...facts,
  network: {
    ...facts.network,
    addresses: [...facts.network.addresses, { device: 'eth1', address: address(text), prefixLength: 32 }],
  },
});
const EIGHTY: FilterRule = { conditions: [{ field: 'destinationPort', values: [[80, 80]] }], verdict: 'drop' };
const DROPS: PacketFilter = {
  hook: 'input',
  families: [4],
  program: 'iptables-legacy',
  table: 'filter',
  base: 'INPUT',
  drops: false,
  chains: { INPUT: [EIGHTY] },
};

it('finds nothing in a healthy cluster', () => expect(found({})).toEqual([]));

it.each<[string, Readonly<Record<string, Changes>>, RegExp]>([
  [
    'a VIP that is not on lo',
    { web1: { facts: without('10.77.1.100') } },
    /^realserver: web1 differs from the topology: needs VIP 10\.77\.1\.100\/32 on lo \(missing\) → ssh web1 ip addr add 10\.77\.1\.100\/32 dev lo/,
  ],
  [
    'arp_ignore 0',
    {
      web2: {
        facts: (hostFacts) => ({
          ...hostFacts,
          sysctls: { ...hostFacts.sysctls, 'net.ipv4.conf.all.arp_ignore': '0' },
        }),
      },
    },
    /^realserver: web2: net\.ipv4\.conf\.all\.arp_ignore is 0, must be 1: the host can answer ARP for a VIP .*\. → ssh web2 sysctl -q -w net\.ipv4\.conf\.all\.arp_ignore=1$/,
  ],
  [
    'a firewall',
    { web1: { facts: (hostFacts) => ({ ...hostFacts, firewall: { filters: [DROPS], unreadable: [] } }) } },
    /^realserver: web1: the firewall \(iptables-legacy, chain INPUT\) blocks required traffic: tcp port 80 .* → Set `firewall: manage`.* until the next boot/,
  ],
  [
    'an external change to the IPVS table',
    {
      lb1: {
        events: [
          {
            seq: 1,
            at: 1_795_253_965_000,
            director: 'lb1',
            level: 'info',
            kind: 'ipvs',
            fields: {},
            message: 'IPVS: realserver added (something else has changed the table)',
          },
        ],
      },
    },
    /^ipvs: another program changed the IPVS table on lb1; lvs-agent has restored it → disable the program that changes IPVS/,
  ],
  [
    'a missing agent',
    { lb2: { facts: (hostFacts) => ({ ...hostFacts, agent: null }) } },
    /^ipvs: the agent on lb2 is not responding/,
  ],
  [
    'two MASTERs',
    {
      lb2: {
        state: { vrrp: { alive: true, latenessMs: { last: 0, worst: 0 }, instances: [instanceState()] } },
        facts: withAddress('10.77.1.100'),
      },
    },
    /^owner: .*public.*lb1.*lb2/,
  ],
  [
    'a realserver that answers ARP',
    { lb2: { vitals: (vitals) => ({ ...vitals, neighbours: { '10.77.1.100': '02:00:00:00:00:02' } }) } },
    /^arp: web1 answers ARP for 10\.77\.1\.100, which belongs to lb1 → ssh web1 sysctl -w net\.ipv4\.conf\.all\.arp_ignore=1/,
  ],
  [
    'a failing check',
    {
      lb1: {
        state: {
          checks: [
            {
              service: 'http',
              realserver: 'web1',
              check: 'http …',
              verdict: 'down',
              since: 1,
              lastError: 'status 500',
              latencyMs: null,
            },
          ],
        },
      },
    },
    /^checks: web1 fails its check for service http on lb1: status 500 → lvsctl events --realserver web1$/,
  ],
  [
    'a VIP that is the address of a realserver, without advising arp_ignore',
    {
      web1: { facts: withAddress('10.77.1.100') },
      lb2: { vitals: (vitals) => ({ ...vitals, neighbours: { '10.77.1.100': '02:00:00:00:00:02' } }) },
    },
    /^arp: the VIP 10\.77\.1\.100 is also an address of web1, .* → choose another VIP/,
  ],
  [
    'a full disk',
    {
      lb1: {
        vitals: (vitals) => ({
          ...vitals,
          disks: [{ folder: '/var/lib/lvs-agent', mountPoint: '/', unit: 'KiB', total: 2e6, free: 0 }],
        }),
      },
    },
    /^host: the disk of lb1 is full \(\/\)/,
  ],
  [
    'a nearly full conntrack table',
    { lb1: { vitals: (vitals) => ({ ...vitals, tracked: { count: 900, most: 1_000 } }) } },
    /^host: the conntrack table on lb1 is nearly full → ssh lb1 sysctl -w net\.netfilter\.nf_conntrack_max=2000$/,
  ],
  [
    'a nearly full conntrack table on a realserver',
    { web1: { vitals: (vitals) => ({ ...vitals, tracked: { count: 1_979, most: 2_048 } }) } },
    /^host: the conntrack table on web1 is nearly full → ssh web1 sysctl -w net\.netfilter\.nf_conntrack_max=4096$/,
  ],
  [
    'dropped sync messages',
    { lb2: { vitals: (vitals) => ({ ...vitals, udpDrops: { 53: 9, 8848: 120 } }) } },
    /^host: lb2 has dropped 120 connection sync messages/,
  ],
  [
    'a smaller MTU',
    {
      web2: { vitals: (vitals) => ({ ...vitals, interfaces: { eth1: { ...vitals.interfaces['eth1']!, mtu: 1400 } } }) },
    },
    /^host: web2 has a smaller MTU than other hosts on 10\.77\.1\/24 → set the MTU that the switch supports in the network configuration/,
  ],
])('reports only %s', (_what, changes, expected) => {
  expect(found(changes)).toEqual([expect.stringMatching(expected)]);
});

it.each([
  ['the clock is wrong; set it; then apply', 'set it; then apply'],
  ['the clock is wrong. Set it; then apply.', 'Set it; then apply.'],
])('shows the plan problem "%s" as its cause and its fix', (problem, fix) => {
  const evidence = buildEvidence();
  const findings = [hostFinding('host.clock_skew', 'the clock is wrong', fix)];
  expect(findings[0].message).toBe(problem);
  const hosts = evidence.hosts.map((host) =>
    host.host === 'lb1' ? { ...host, plan: { ...host.plan, findings } } : host,
  );
  expect(diagnose({ ...evidence, hosts }, null)).toMatchObject([{ what: 'lb1: the clock is wrong', mend: [fix] }]);
});

it('says that lvs-agent is not running if its unit is stopped', () => {
  const stopAgent = (facts) => ({
    ...facts,
    agent: { ...facts.agent, state: null, silence: 'it is not running' },
    units: { ...facts.units, 'lvs-agent.service': { ...facts.units['lvs-agent.service'], active: false } },
  });
  const evidence = buildEvidence({ lb2: { facts: stopAgent } });
  const { wanted, read } = evidence.hosts.find(({ host }) => host === 'lb2');
  read.differences = listOperationDiffs(wanted, read.facts, CONTEXT).filter(({ name }) => name === 'agent');
  const drift = diagnose(evidence, null).filter(({ step }) => step === 'host');
  expect(drift).toMatchObject([
    { host: 'lb2', what: expect.stringMatching(/, lvs-agent is not running$/), mend: ['lvsctl apply'] },
  ]);
});

it('reports the fault of a realserver once, and as a problem even if the realserver gets no traffic', () => {
  const verification = ['lb1', 'lb2'].flatMap((director) => [
    {
      code: 'path.not_listening',
      severity: 'warning',
      director,
      service: 'http',
      realserver: 'web1',
      message: 'silent',
      hints: ['start it'],
    },
    {
      code: 'path.probe_skipped',
      severity: 'not-verified',
      director,
      service: 'http',
      realserver: null,
      message: 'unknown',
      hints: [],
    },
  ]);
  expect(diagnose(buildEvidence({}, { verification }), null)).toMatchObject([
    {
      step: 'realserver',
      severity: 'problem',
      what: 'silent',
      seen: 'path verification through lb1, lb2',
      mend: ['start it'],
    },
  ]);
});

it('accepts a conntrack table without a limit', () => {
  expect(found({ web1: { vitals: (vitals) => ({ ...vitals, tracked: { count: 900, most: 0 } }) } })).toEqual([]);
});

const CONNTRACK_MAX = '/proc/sys/net/netfilter/nf_conntrack_max';

it.runIf(existsSync(CONNTRACK_MAX))('reads the size of the conntrack table from the kernel', () => {
  const script = diagnosticsFact.script({ vips: [], folders: [] });
  const { tracked } = diagnosticsFact.parse(execFileSync('sh', ['-c', script], { encoding: 'utf8' }));
  expect(tracked).toEqual({ count: expect.any(Number), most: Number(readFileSync(CONNTRACK_MAX, 'utf8')) });
});

it('reads the free space from df', () => {
  const script = diagnosticsFact.script({ vips: [], folders: ['/'] });
  const { disks } = diagnosticsFact.parse(execFileSync('sh', ['-c', script], { encoding: 'utf8' }));
  expect(disks[0]).toEqual({
    folder: '/',
    mountPoint: '/',
    unit: 'KiB',
    total: expect.any(Number),
    free: expect.any(Number),
  });
});

it('checks that DNS names resolve to their VIPs', () => {
  const whole = { ...config(), dns: { 'www.example.com': [address('10.77.1.100')] } };
  const diagnoseNames = (names: ClusterEvidence['names']) => found({}, { config: whole, names });
  expect(diagnoseNames({ 'www.example.com': ['10.77.1.100'] })).toEqual([]);
  expect(diagnoseNames({ 'www.example.com': ['192.0.2.1'] })[0]).toMatch(
    /^dns: www\.example\.com does not resolve to 10\.77\.1\.100 → lvsctl export dns/,
  );
  expect(diagnoseNames({ 'www.example.com': 'ENOTFOUND' })).toHaveLength(1);
});

it('reports a VIP that the controller cannot reach as a notice', () => {
  const answers = [{ service: 'http', listener: '10.77.1.100:80', error: 'timed out after 2 s' }];
  expect(diagnose(buildEvidence({}, { answers }), null)).toMatchObject([{ step: 'answer', severity: 'remark' }]);
});

it('does not blame routing for a VIP that refuses connections', () => {
  const answers = [{ service: 'http', listener: '10.77.1.100:80', error: 'refused', isRefused: true }];
  const [finding] = diagnose(buildEvidence({}, { answers }), null);
  expect(finding?.what).toContain('the VIP 10.77.1.100:80 refuses connections');
  expect(finding?.mend.join()).not.toContain('route');
});

it('parses IPv4 and IPv6 sockets in the proc_net(5) format', () => {
  const text = `listens tcp 0100007F:0050
listens tcp 00000000000000000000000000000000:01BB
listens udp B80D0120000000000000000001000000:0035
listens tcp nonsense
`;
  expect(listeningSocketsFact.parse(text)).toEqual([
    { protocol: 'tcp', address: '127.0.0.1', port: 80 },
    { protocol: 'tcp', address: '::', port: 443 },
    { protocol: 'udp', address: '2001:db8::1', port: 53 },
  ]);
});

it('redacts secrets everywhere in a support bundle', () => {
  const smtp = { user: 'x', password: { source: 'literal', value: 'p"w\\d' } };
  const whole = { ...config(), alerts: { smtp, webhook: null } } as unknown as Config;
  const topology = `password: 'p"w\\d'`;
  const text = formatSupportBundle(
    buildEvidence({ lb1: { state: { alarms: ['login p"w\\d refused'] } } }, { config: whole }),
    [],
    topology,
    '1',
  );
  expect(JSON.parse(text)).toMatchObject({ schema: 1, topology: "password: '***'" });
  expect(text).not.toContain('w\\');
});

it('prints the commands of a plan so that each reaches the host whole', () => {
  const lines = ["a 'b c' && d '/^:e /a f'", 'plain -x', `mixed '$HOME' "!"`];
  const evidence = buildEvidence({});
  const [first] = evidence.hosts;
  const findings = [hostFinding('host.firewall_blocks_icmp', 'the firewall blocks ICMP', ['Run:', ...lines])];
  const [{ severity, mend }] = diagnose(
    { ...evidence, hosts: [{ ...first, plan: { ...first.plan, findings } }] },
    null,
  );
  const script = ['ssh() { shift; printf "%s\\n" "$*"; }', ...mend.slice(1)].join('\n');
  expect(execFileSync('sh', ['-c', script], { encoding: 'utf8' }).trimEnd().split('\n')).toEqual(lines);
  expect([severity, mend[0]]).toEqual(['problem', 'Run:']);
});

it.each([
  ['also answers for a director, as in Azure', '12:34:56:78:9a:bc', []],
  [
    'answers only for the VIP',
    '02:00:00:00:00:00',
    [expect.stringContaining('a host outside the topology answers ARP')],
  ],
])('judges an unknown MAC address that %s', (_, macOfDirector, expected) => {
  const neighbours = { '10.77.1.100': '12:34:56:78:9a:bc', '10.77.1.11': macOfDirector };
  expect(found({ lb2: { vitals: (vitals) => ({ ...vitals, neighbours }) } })).toEqual(expected);
});

describe('the answers to ARP probes', () => {
  const answering = (...hosts) => ({
    arpAnswers: hosts.map((index) => ({ address: '10.77.1.100', mac: `02:00:00:00:00:0${index}` })),
  });

  it('are right if only the MASTER answers', () => {
    expect(found({ lb2: answering(0) })).toEqual([]);
  });

  it('name a realserver that answers beside the MASTER, once for all directors', () => {
    expect(found({ lb1: answering(2), lb2: answering(0, 2) })).toEqual([
      expect.stringMatching(/^arp: web1 answers ARP for 10\.77\.1\.100, which belongs to lb1 →/),
    ]);
  });
});

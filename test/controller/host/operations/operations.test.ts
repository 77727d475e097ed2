/** Table-driven tests of the operations: desired state and facts in, commands or the reason for no change out. */
import { describe, expect, it } from 'vitest';
import { buildDesiredHosts } from '../../../../src/controller/host/desired/compute-desired-state.ts';
import { type DesiredHost, EMPTY_REALSERVER_NETWORK } from '../../../../src/controller/host/desired/desired-host.ts';
import type { HostFacts } from '../../../../src/controller/host/facts/host-facts.ts';
import {
  agentReleaseOperation,
  buildInstallSteps,
  findMissingReleaseParts,
} from '../../../../src/controller/host/operations/agent-release.ts';
import { agentOperation, buildAgentRequest } from '../../../../src/controller/host/operations/agent-service.ts';
import { scriptUserOperation } from '../../../../src/controller/host/operations/create-script-user.ts';
import { planHostChanges } from '../../../../src/controller/host/operations/host-changes.ts';
import type { Operation } from '../../../../src/controller/host/operations/host-operation-interface.ts';
import { kernelModulesOperation } from '../../../../src/controller/host/operations/kernel-modules.ts';
import { managedFilesOperation } from '../../../../src/controller/host/operations/managed-files.ts';
import { addReturnRoute, removeReturnRoute } from '../../../../src/controller/host/operations/nat-return-route.ts';
import { realserverUnitOperation } from '../../../../src/controller/host/operations/realserver-systemd-unit.ts';
import { addVips, removeVips } from '../../../../src/controller/host/operations/realserver-vips.ts';
import { restoreSysctls, setSysctls } from '../../../../src/controller/host/operations/sysctls.ts';
import { addTunnels, removeTunnels } from '../../../../src/controller/host/operations/tunnels.ts';
import { renderForDisplay } from '../../../../src/controller/transport/shell/render-command.ts';
import { loadExampleTopology } from '../desired/example-topologies.ts';
import { agentState } from '../facts/agent-state-fixture.ts';
import { address, CONTEXT, convergedFacts, freshFacts, runningAgent } from './host-facts-fixture.ts';

const KEEP_REPLACED_CONFIG = `sh -c '[ ! -f "$1" ] || [ -e "$2" ] || ln "$1" "$2"' sh /var/lib/lvs-agent/config.json /var/lib/lvs-agent/replaced-config.json`;
const RELOAD_VRRP = [
  expect.stringContaining('write /run/systemd/system/lvs-vrrp.service.d/lvsctl-reload.conf'),
  'systemctl daemon-reload',
  expect.stringContaining('write /run/lvs-agent/vrrp.sock.reloading'),
  'systemctl reload lvs-vrrp.service',
  expect.stringMatching(/^(rm|remove) .*lvsctl-reload.conf/),
  expect.stringContaining('rmdir /run/systemd/system/lvs-vrrp.service.d'),
  'systemctl daemon-reload',
];

const host = (cluster: string, name: string): DesiredHost =>
  buildDesiredHosts(loadExampleTopology(cluster)).find((desired) => desired.host === name)!;
const dr = host('dr', 'web1');
const nat = host('nat', 'web1');
const natOverIpv6 = host('ipv6', 'web3');
const tun = host('tun', 'web1');
const director = host('dr', 'lb1');
/** A director with a virtual MAC. */
const virtual = ((config): DesiredHost => {
  const virtualMac = { enabled: true, transmitFrom: 'base' } as const;
  const instances = config.instances.map((instance) => ({ ...instance, virtualMac }));
  return buildDesiredHosts({ ...config, instances }).find((desired) => desired.host === 'lb1')!;
})(loadExampleTopology('dr'));
const nothing: DesiredHost = { ...dr, sysctls: {}, placed: EMPTY_REALSERVER_NETWORK };
const vip = { device: 'lo', address: address('10.77.1.100'), prefixLength: 32 } as const;

interface Case {
  readonly title: string;
  readonly operation: Operation;
  readonly desired: DesiredHost;
  readonly facts: HostFacts;
  /** The commands as displayed, or the reason why there are none. */
  readonly expected: readonly string[] | string;
}

const network = (change: Partial<HostFacts['network']>) =>
  freshFacts({ network: { ...freshFacts().network, ...change } });
const running = { active: true, enabled: true, stale: false };
const up = { 'lvs-agent.service': running, 'lvs-vrrp.service': { ...running, enabled: false } };
const converged = convergedFacts(director);

const CASES: readonly Case[] = [
  {
    title: 'adds a missing VIP with host scope',
    operation: addVips,
    desired: dr,
    facts: freshFacts(),
    expected: ['ip addr add 10.77.1.100/32 dev lo scope host'],
  },
  {
    title: 'does not add an existing VIP',
    operation: addVips,
    desired: dr,
    facts: network({ addresses: [vip] }),
    expected: 'all VIPs are present',
  },
  {
    title: 'adds a VIP even if another interface has the same address',
    operation: addVips,
    desired: dr,
    facts: network({ addresses: [{ ...vip, device: 'eth1' }] }),
    expected: ['ip addr add 10.77.1.100/32 dev lo scope host'],
  },
  {
    title: 'removes an obsolete VIP that lvsctl added',
    operation: removeVips,
    desired: nothing,
    facts: { ...network({ addresses: [vip] }), placed: { ...EMPTY_REALSERVER_NETWORK, vips: [vip] } },
    expected: ['ip addr del 10.77.1.100/32 dev lo'],
  },
  {
    title: 'keeps an address on lo that lvsctl did not add',
    operation: removeVips,
    desired: nothing,
    facts: network({ addresses: [vip] }),
    expected: 'no obsolete VIPs',
  },
  {
    title: 'sets the sysctls that differ, in one call',
    operation: setSysctls,
    desired: dr,
    facts: freshFacts({
      sysctls: {
        'net.ipv4.conf.all.arp_ignore': '0',
        'net.ipv4.conf.all.arp_announce': '2',
        'net.ipv4.conf.lo.arp_ignore': '1',
        'net.ipv4.conf.lo.arp_announce': '0',
      },
    }),
    expected: ['sysctl -q -w net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.lo.arp_announce=2'],
  },
  {
    title: 'sets accept_local on an interface with a dot in its name',
    operation: setSysctls,
    desired: { ...dr, sysctls: { 'net.ipv4.conf.eth1/5.accept_local': '1' } },
    facts: freshFacts({ sysctls: { 'net.ipv4.conf.eth1/5.accept_local': '0' } }),
    expected: ['sysctl -q -w net.ipv4.conf.eth1/5.accept_local=1'],
  },
  ...(
    [
      ['skips a sysctl that the agent has changed temporarily and will restore', '2 50', 'all values are correct'],
      [
        'sets a sysctl that the agent would restore to a different value',
        '1 10',
        ["sysctl -q -w 'net.ipv4.vs.sync_threshold=2 50'"],
      ],
    ] as const
  ).map(([title, before, expected]) => ({
    title,
    operation: setSysctls,
    desired: { ...dr, sysctls: { 'net.ipv4.vs.sync_threshold': '2 50' } },
    facts: freshFacts({
      sysctls: { 'net.ipv4.vs.sync_threshold': '0 1' },
      agent: {
        ...runningAgent(),
        state: agentState({ lent: { 'net.ipv4.vs.sync_threshold': { before, now: '0 1' } } }),
      },
    }),
    expected,
  })),
  {
    title: 'skips a sysctl that this kernel does not have',
    operation: setSysctls,
    desired: { ...dr, sysctls: { 'net.ipv4.no_such': '1' } },
    facts: freshFacts(),
    expected: 'all values are correct',
  },
  {
    title: 'sets a sysctl of a module that is loaded in the same run',
    operation: setSysctls,
    desired: { ...tun, sysctls: { 'net.ipv4.conf.tunl0.rp_filter': '2' } },
    facts: freshFacts({ modules: { ipip: 'available' } }),
    expected: ['sysctl -q -w net.ipv4.conf.tunl0.rp_filter=2'],
  },
  {
    title: 'corrects a sysctl that udev did not set on a virtual MAC interface',
    operation: setSysctls,
    desired: virtual,
    facts: freshFacts({
      sysctls: { ...virtual.sysctls, 'net.ipv4.conf.vrrp/51.rp_filter': '1', 'net.ipv6.conf.vrrp/51.accept_ra': '0' },
    }),
    expected: ['sysctl -q -w net.ipv4.conf.vrrp/51.rp_filter=2'],
  },
  {
    title: 'skips sysctls of a virtual MAC interface that does not exist yet, even while loading macvlan',
    operation: setSysctls,
    desired: virtual,
    facts: freshFacts({ modules: { macvlan: 'available' }, sysctls: virtual.sysctls }),
    expected: 'all values are correct',
  },
  {
    title: 'restores the original value of an obsolete sysctl',
    operation: restoreSysctls,
    desired: nothing,
    facts: freshFacts({
      originals: { 'net.ipv4.conf.all.arp_ignore': '0', 'net.ipv4.vs.backup_only': null },
      sysctls: { 'net.ipv4.conf.all.arp_ignore': '1', 'net.ipv4.vs.backup_only': '0' },
    }),
    expected: ['sysctl -q -w net.ipv4.conf.all.arp_ignore=0'],
  },
  {
    title: 'does not restore a sysctl that is still needed',
    operation: restoreSysctls,
    desired: dr,
    facts: freshFacts({
      originals: { 'net.ipv4.conf.all.arp_ignore': '0' },
      sysctls: { 'net.ipv4.conf.all.arp_ignore': '1' },
    }),
    expected: 'nothing to restore',
  },
  {
    title: 'loads modules in order, all in one call',
    operation: kernelModulesOperation,
    desired: director,
    facts: freshFacts({ modules: { ip_vs: 'available', ip_vs_wrr: 'available' } }),
    expected: ['modprobe -a ip_vs ip_vs_wrr'],
  },
  {
    title: 'leaves a module that does not exist to the preconditions',
    operation: kernelModulesOperation,
    desired: director,
    facts: freshFacts({ modules: { ip_vs: 'loaded', ip_vs_wrr: 'absent' } }),
    expected: 'all modules are loaded',
  },
  {
    title: 'adds the return route before its rules, and exempts director addresses',
    operation: addReturnRoute,
    desired: {
      ...nat,
      placed: { ...nat.placed, returnRoute: { ...nat.placed.returnRoute!, direct: [address('10.77.2.11')] } },
    },
    facts: freshFacts(),
    expected: [
      'ip route replace default via 10.77.2.1 table 19542',
      'ip rule add from 10.77.2.21 to 10.77.2.11 lookup main priority 19541',
      'ip rule add from 10.77.2.21 ipproto 6 sport 80 lookup 19542 priority 19542',
    ],
  },
  {
    title: 'adds an IPv6 VIP as deprecated and without duplicate address detection',
    operation: addVips,
    desired: host('ipv6', 'web1'),
    facts: freshFacts(),
    expected: ['ip addr add fd77:1::100/128 dev lo preferred_lft 0 nodad'],
  },
  {
    title: 'brings ip6tnl0 up for IPv6 tunnels',
    operation: addTunnels,
    desired: { ...dr, placed: { ...dr.placed, tunnel6: true } },
    facts: freshFacts(),
    expected: ['ip link set ip6tnl0 up'],
  },
  {
    title: 'does not change ip6tnl0 if it is already up',
    operation: addTunnels,
    desired: { ...dr, placed: { ...dr.placed, tunnel6: true } },
    facts: network({ up: ['ip6tnl0'] }),
    expected: 'all tunnels are present',
  },
  {
    title: 'takes ip6tnl0 down if lvsctl brought it up',
    operation: removeTunnels,
    desired: nothing,
    facts: { ...network({ up: ['ip6tnl0'] }), placed: { ...nothing.placed, tunnel6: true } },
    expected: ['ip link set ip6tnl0 down'],
  },
  {
    title: 'leaves ip6tnl0 up if lvsctl did not bring it up',
    operation: removeTunnels,
    desired: nothing,
    facts: network({ up: ['ip6tnl0'] }),
    expected: 'no obsolete tunnels',
  },
  {
    title: 'adds an IPv6 return route with IPv6 rules and table',
    operation: addReturnRoute,
    desired: natOverIpv6,
    facts: network({ returnVias: [address('10.77.2.1')] }),
    expected: [
      'ip -6 route replace default via fd77:2::1 table 19542',
      ...['fd77:1::11', 'fd77:1::12', 'fd77:2::11', 'fd77:2::12'].map(
        (to) => `ip -6 rule add from fd77:2::23 to ${to} lookup main priority 19541`,
      ),
      'ip -6 rule add from fd77:2::23 ipproto 6 sport 80 lookup 19542 priority 19542',
    ],
  },
  {
    title: 'changes nothing if the IPv6 return route exists',
    operation: addReturnRoute,
    desired: natOverIpv6,
    facts: convergedFacts(natOverIpv6),
    expected: 'the rules and the route are present',
  },
  {
    title: 'removes the IPv4 return route when the RIP changes to IPv6',
    operation: removeReturnRoute,
    desired: natOverIpv6,
    facts: {
      ...network({
        rules: [{ priority: 19_542, from: '10.77.2.21', to: null, table: '19542' }],
        returnVias: [address('10.77.2.1'), address('fd77:2::1')],
      }),
      placed: nat.placed,
    },
    expected: ['ip rule del from 10.77.2.21 lookup 19542 priority 19542', 'ip route flush table 19542'],
  },
  {
    title: 'removes the IPv6 return route with the last NAT service',
    operation: removeReturnRoute,
    desired: nothing,
    facts: {
      ...network({
        rules: [{ priority: 19_542, from: 'fd77:2::23', to: null, table: '19542' }],
        returnVias: [address('fd77:2::1')],
      }),
      placed: natOverIpv6.placed,
    },
    expected: ['ip -6 rule del from fd77:2::23 lookup 19542 priority 19542', 'ip -6 route flush table 19542'],
  },
  {
    title: 'moves a return route to another gateway without touching the rules',
    operation: addReturnRoute,
    desired: {
      ...nat,
      placed: { ...nat.placed, returnRoute: { ...nat.placed.returnRoute!, via: address('10.77.2.9') } },
    },
    facts: convergedFacts(nat),
    expected: ['ip route replace default via 10.77.2.9 table 19542'],
  },
  {
    title: 'removes the rules of an obsolete return route, then its table',
    operation: removeReturnRoute,
    desired: nothing,
    facts: {
      ...network({
        rules: [{ priority: 19_542, from: '10.77.2.21', to: null, table: '19542' }],
        returnVias: [address('10.77.2.1')],
      }),
      placed: nat.placed,
    },
    expected: ['ip rule del from 10.77.2.21 lookup 19542 priority 19542', 'ip route flush table 19542'],
  },
  {
    title: 'keeps rules with the same priority if lvsctl added none',
    operation: removeReturnRoute,
    desired: nothing,
    facts: network({ rules: [{ priority: 19_542, from: '10.0.0.1', to: null, table: '7' }] }),
    expected: 'no return route was configured',
  },
  {
    title: 'enables and starts the unit of a realserver',
    operation: realserverUnitOperation,
    desired: dr,
    facts: freshFacts(),
    expected: ['systemctl enable --quiet lvs-realserver.service', 'systemctl start lvs-realserver.service'],
  },
  {
    title: 'needs no unit if the realserver has no VIP, tunnel or route',
    operation: realserverUnitOperation,
    desired: nothing,
    facts: freshFacts(),
    expected: 'not needed',
  },
  {
    title: 'stops an obsolete unit before removing its file',
    operation: managedFilesOperation,
    desired: nothing,
    facts: freshFacts({ files: { '/etc/systemd/system/lvs-realserver.service': { content: 'x', managed: 'y' } } }),
    expected: [
      'systemctl disable --now --quiet lvs-realserver.service',
      'rm -f /etc/systemd/system/lvs-realserver.service',
      'systemctl daemon-reload',
    ],
  },
  {
    title: 'keeps a file that has no lvsctl header',
    operation: managedFilesOperation,
    desired: nothing,
    facts: freshFacts({ files: { '/etc/sysctl.d/99-zz-lvsctl.conf': { content: 'x', managed: null } } }),
    expected: 'all files are up to date',
  },
  {
    title: 'creates the script user without a shell or home',
    operation: scriptUserOperation,
    desired: director,
    facts: freshFacts({ system: { ...freshFacts().system, scriptUser: false } }),
    expected: ['useradd --system --no-create-home --home-dir /nonexistent --shell /usr/sbin/nologin lvs-script'],
  },
  {
    title: 'switches to an installed release and keeps one older release',
    operation: agentReleaseOperation,
    desired: director,
    facts: freshFacts({ agent: runningAgent({ current: 'aa', releases: ['99', 'aa', 'bb'] }) }),
    expected: [
      'ln -s /opt/lvs-agent/releases/bb /opt/lvs-agent/current',
      'ln -s /opt/lvs-agent/current/lvs-agent /usr/local/sbin/lvs-agent',
      'rm -rf /opt/lvs-agent/releases/99',
    ],
  },
  {
    title: 'keeps the running release and removes interrupted uploads, except for the desired release',
    operation: agentReleaseOperation,
    desired: director,
    facts: freshFacts({
      agent: runningAgent({
        releases: ['99', 'aa', 'bb'],
        state: agentState({ release: '99' }),
        leftovers: ['/opt/lvs-agent/releases/77', '/opt/lvs-agent/releases/bb', '/opt/lvs-agent/incoming'],
      }),
    }),
    expected: ['rm -rf /opt/lvs-agent/releases/aa /opt/lvs-agent/releases/77 /opt/lvs-agent/incoming'],
  },
  {
    title: 'keeps the previous release on repeated runs',
    operation: agentReleaseOperation,
    desired: director,
    facts: freshFacts({ agent: runningAgent({ releases: ['aa', 'bb'] }) }),
    expected: 'the release is up to date',
  },
  {
    title: 'writes the configuration, then enables and starts a stopped agent',
    operation: agentOperation,
    desired: director,
    facts: freshFacts({ agent: runningAgent({ state: null, silence: 'it is not running' }) }),
    expected: [
      KEEP_REPLACED_CONFIG,
      'write /var/lib/lvs-agent/config.json (mode 0600, ***)',
      'rm -f /var/lib/lvs-agent/confirmed.json',
      'systemctl enable --quiet lvs-agent.service',
      'systemctl start lvs-agent.service',
    ],
  },
  {
    title: 'configures a running agent through its socket, without a restart',
    operation: agentOperation,
    desired: director,
    facts: {
      ...converged,
      agent: runningAgent({ state: agentState({ config: { hash: '0', generation: 2, error: null } }) }),
    },
    expected: ['/opt/lvs-agent/current/stdio /run/lvs-agent/control.sock < ***'],
  },
  {
    title: 'upgrades both processes, VRRP first, without rewriting an unchanged configuration',
    operation: agentOperation,
    desired: director,
    facts: { ...converged, agent: runningAgent({ state: agentState({ release: 'aa' }) }) },
    expected: [...RELOAD_VRRP, 'systemctl restart lvs-agent.service'],
  },
  {
    title: 'does not reload the VRRP process if its files are unchanged in the new release',
    operation: agentOperation,
    desired: director,
    facts: {
      ...converged,
      agent: runningAgent({ state: agentState({ release: 'aa' }), vrrpParts: { aa: 'b0', bb: 'b0' } }),
    },
    expected: ['systemctl restart lvs-agent.service'],
  },
  {
    title: 'reloads an unchanged VRRP process if the upgrade deletes its release',
    operation: agentOperation,
    desired: director,
    facts: {
      ...converged,
      agent: runningAgent({
        current: 'aa',
        state: agentState({ release: 'aa', vrrp: { ...agentState().vrrp, release: '99' } }),
        vrrpParts: { '99': 'b0', aa: 'b0', bb: 'b0' },
      }),
    },
    expected: [...RELOAD_VRRP, 'systemctl restart lvs-agent.service'],
  },
  {
    title: 'reloads the VRRP process if the hash of the running one is unknown',
    operation: agentOperation,
    desired: director,
    facts: { ...converged, agent: runningAgent({ state: agentState({ release: 'aa' }), vrrpParts: { bb: 'b0' } }) },
    expected: [...RELOAD_VRRP, 'systemctl restart lvs-agent.service'],
  },
  {
    title: 'reloads only the VRRP process if it runs an older release than the agent',
    operation: agentOperation,
    desired: director,
    facts: {
      ...converged,
      agent: runningAgent({ state: agentState({ vrrp: { ...agentState().vrrp, release: 'aa' } }) }),
    },
    expected: RELOAD_VRRP,
  },
  {
    title: 'restarts an unresponsive agent, but not the VRRP process',
    operation: agentOperation,
    desired: director,
    facts: { ...converged, agent: runningAgent({ state: null, silence: 'the request failed' }) },
    expected: [
      KEEP_REPLACED_CONFIG,
      'write /var/lib/lvs-agent/config.json (mode 0600, ***)',
      'rm -f /var/lib/lvs-agent/confirmed.json',
      'systemctl restart lvs-agent.service',
    ],
  },
  {
    title: 'restarts only the unit whose file is newer than its process',
    operation: agentOperation,
    desired: director,
    facts: { ...converged, units: { ...up, 'lvs-agent.service': { ...up['lvs-agent.service'], stale: true } } },
    expected: ['systemctl restart lvs-agent.service'],
  },
  {
    title: 'restarts only the VRRP process if it is not running',
    operation: agentOperation,
    desired: director,
    facts: { ...converged, units: { ...up, 'lvs-vrrp.service': { ...up['lvs-vrrp.service'], active: false } } },
    expected: ['systemctl restart lvs-vrrp.service'],
  },
  {
    title: 'changes nothing if the agent already has this configuration',
    operation: agentOperation,
    desired: director,
    facts: converged,
    expected: 'already running with this configuration',
  },
];

describe('operations', () => {
  it.each(CASES)('$title', ({ operation, desired, facts, expected }) => {
    const outcome = operation.decide(desired, facts, CONTEXT);
    if ('nothing' in outcome) expect(outcome.nothing).toBe(expected);
    else {
      expect(outcome.commands.map(renderForDisplay)).toEqual(expected);
      expect(outcome.changes.every(({ what, why }) => what !== '' && why !== '')).toBe(true);
    }
  });

  it.each(['dr', 'nat', 'tun', 'fwmark', 'dual-master', 'one-director', 'vrrp-only'])(
    'change nothing on any converged host of %s',
    (name) => {
      for (const desired of buildDesiredHosts(loadExampleTopology(name))) {
        const { changes, steps, reasons } = planHostChanges(desired, convergedFacts(desired), CONTEXT);
        expect({ host: desired.host, changes, steps }).toEqual({ host: desired.host, changes: [], steps: [] });
        expect(Object.values(reasons).every((reason) => reason !== '')).toBe(true);
      }
    },
  );

  it('remove before they add, and remove VIPs before their ARP sysctls', () => {
    const { steps } = planHostChanges(
      nothing,
      { ...convergedFacts(dr), originals: { 'net.ipv4.conf.all.arp_ignore': '0' } },
      CONTEXT,
    );
    expect(steps.map(({ name }) => name)).toEqual(['former VIPs', 'former sysctls', 'managed files']);
    expect(
      planHostChanges(dr, freshFacts({ sysctls: { 'net.ipv4.conf.all.arp_ignore': '0' } }), CONTEXT).steps.map(
        ({ name }) => name,
      ),
    ).toEqual(['managed files', 'sysctls', 'VIPs', 'realserver unit']);
  });

  it('render the same sysctl file before and after the values are applied', () => {
    const before = freshFacts({ sysctls: { 'net.ipv4.conf.all.arp_ignore': '0' } });
    const written = managedFilesOperation.decide(dr, before, CONTEXT);
    const after = {
      ...before,
      sysctls: dr.sysctls,
      originals: {
        ...Object.fromEntries(Object.keys(dr.sysctls).map((key) => [key, null])),
        'net.ipv4.conf.all.arp_ignore': '0',
      },
    };
    expect(managedFilesOperation.decide(dr, after, CONTEXT)).toEqual(written);
  });
});

const NAMES = { hash: 'bb', node: '22', vrrpParts: 'b0' };

describe('agent release', () => {
  const renderInstall = (agent) =>
    buildInstallSteps(agent, NAMES).flatMap(({ commands }) => commands.map(renderForDisplay));

  it('is uploaded without Node if another release has the same binary', () => {
    const installed = runningAgent({ current: 'aa', releases: ['aa'], nodes: { '22': 'aa' } });
    expect(findMissingReleaseParts(installed, 'bb', '22')).toBe('all but node');
    expect(findMissingReleaseParts(installed, 'bb', '33')).toBe('all');
    expect(findMissingReleaseParts(installed, 'aa', '22')).toBe('nothing');
    expect(renderInstall(installed)).toEqual(
      expect.arrayContaining([
        'ln -f /opt/lvs-agent/releases/aa/node /opt/lvs-agent/incoming/node',
        expect.stringContaining('grep -vx ".*  node" manifest | sha256sum -c'),
      ]),
    );
  });

  it('gets its stamp last, after it is verified, flushed and tested at its final path', () => {
    expect(renderInstall(runningAgent({ nodes: {} })).join()).toMatch(
      /sha256sum -c.*sync -f.*mv -T.*--start-test.*releases\/bb\/stamp/s,
    );
  });
});

it('sets the Content-Length of an agent request in bytes, not characters', () => {
  const command = buildAgentRequest('POST', '/v1/yield', '{"instance":"é"}\n');
  const { secret } = (command.kind === 'run' && typeof command.stdin === 'object' ? command.stdin : null)!;
  expect(secret).toBe(
    'POST /v1/yield HTTP/1.0\r\nHost: agent\r\nContent-Type: application/json\r\nContent-Length: 18\r\n\r\n{"instance":"é"}\n',
  );
});

/** Tests how the controller treats port ranges, external marks and source NAT. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { planPathProbes } from '../../../src/agent/checks/health/path-probe-plan.ts';
import { listRelayMarkRules } from '../../../src/agent/table/failover-connection-relay.ts';
import { buildDesiredHosts } from '../../../src/controller/host/desired/compute-desired-state.ts';
import { establishedFact } from '../../../src/controller/host/facts/established-connections.ts';
import { listPathWarnings } from '../../../src/controller/judge/plan/path-warnings.ts';
import { listTrafficWarnings } from '../../../src/controller/judge/plan/traffic-warnings.ts';
import { classifyConnections } from '../../../src/controller/steps/failover/connection-caveats.ts';
import { assessFilter } from '../../../src/model/firewall/assess-traffic.ts';
import { findCapture } from '../../../src/model/firewall/captured-traffic.ts';
import { parseIptablesNat } from '../../../src/model/firewall/iptables-nat-rules.ts';
import { parseIptablesFilter } from '../../../src/model/firewall/iptables-rules.ts';
import { formatAcceptRule } from '../../../src/model/firewall/rule-text.ts';
import { storedConfig } from '../../agent/stored-config-fixture.ts';
import { messagesOf } from '../../finding-messages.ts';
import { freshFacts } from '../host/operations/host-facts-fixture.ts';

function configWith(service: string, realserver = 'gateway: 10.0.0.8') {
  return storedConfig(`cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
realservers: { web1: { rip: 10.0.0.3, ${realserver} } }
vrrp: { one: { vrid: 1, vips: [10.0.0.9, 10.0.0.8], prefer: [lb1, lb2] } }
services: { app: { ${service} } }`).config;
}

const RANGE = 'listen: 10.0.0.9:30000-30999';
const EXTERNAL = 'fwmark: { mark: 5, external: true }';
const listWarnings = (before: string, after: string) =>
  listTrafficWarnings(configWith(before), configWith(after)).map(({ what }) => what);

describe('a port range', () => {
  it('is one firewall rule on each host, and one policy rule', () => {
    const [lb1, , web1] = buildDesiredHosts(configWith(`${RANGE}, mode: nat`));
    const listRules = ({ inbound }) =>
      inbound.filter(({ purpose }) => purpose.includes('app')).map((traffic) => formatAcceptRule('nft', traffic));
    expect(listRules(lb1)).toEqual(['tcp dport 30000-30999 accept', 'ip saddr 10.0.0.3 tcp sport 30000-30999 accept']);
    expect(listRules(web1)).toEqual(['tcp dport 30000-30999 accept']);
    expect(web1.placed.returnRoute.ports).toEqual(['tcp/30000-30999']);
  });

  it('routes all replies through the gateway if it ends at a port that a policy rule cannot match', () => {
    const [, , web1] = buildDesiredHosts(configWith('listen: 10.0.0.9:1024-65535, mode: nat'));
    expect(web1.placed.returnRoute).not.toHaveProperty('ports');
  });

  it('selects exactly its own connections from the connection table', async () => {
    const port = fc.integer({ min: 1, max: 65_535 });
    await fc.assert(
      fc.property(port, port, port, (one, other, sample) => {
        const [first, last] = [Math.min(one, other), Math.max(one, other)];
        const script = establishedFact.script({ listeners: [{ address: '10.0.0.9', port: first, lastPort: last }] });
        const pattern = new RegExp(/grep -hE '(.*?)'/.exec(script)[1]);
        for (const own of [first - 1, first, sample, last, Math.min(last + 1, 65_535)]) {
          const hex = own.toString(16).toUpperCase().padStart(4, '0');
          const line = `TCP 0A000063 C000 0A000009 ${hex} 0A000003 ${hex} ESTABLISHED 899`;
          expect(pattern.test(line)).toBe(own >= first && own <= last);
        }
      }),
    );
  });

  it.each([
    ['30500', false],
    ['1:40000', true],
    ['31000', undefined],
  ])('is compared with a DNAT rule for port %s', (ports, isCertain) => {
    const tables = parseIptablesNat('iptables', [`-A PREROUTING -p tcp -m tcp --dport ${ports} -j REDIRECT`]);
    const [listener] = configWith(`${RANGE}, mode: dr`).services[0].listen;
    expect(findCapture(tables, { ...listener, device: 'eth1' })?.isCertain).toBe(isCertain);
  });

  it.each([
    ['mode: dr, checks: [{ tcp: 30500 }]', 30_500, 30_500],
    ['mode: dr, checks: [{ tcp: 80 }]', undefined, 0],
    ['mode: nat, realservers: [{ name: web1, port: 80 }], checks: [{ tcp: 80 }]', 30_000, 80],
  ])('is probed only on a port that must be open: %s', (keys, port, realserverPort) => {
    const planned = planPathProbes(configWith(`${RANGE}, ${keys}`), 'lb1', {});
    expect(planned.map((probe) => [probe.spec.port, probe.realserverPort])).toEqual([[port, realserverPort]]);
  });

  it('causes a warning when it shrinks, but not when it grows', () => {
    const [narrow, wide] = [`${RANGE}, mode: dr`, 'listen: 10.0.0.9:29000-31999, mode: dr'];
    expect(listWarnings(narrow, wide)).toEqual([]);
    expect(listWarnings(wide, narrow)).toEqual([expect.stringContaining('ports that it loses are cut')]);
  });
});

it('a hand-over relays a range with one rule, and never overwrites an external mark', () => {
  const listRules = (keys: string) => listRelayMarkRules(configWith(`${RANGE}, ${keys}`), new Set(['one']));
  expect(listRules('mode: dr')).toMatchObject([{ port: 30_000, lastPort: 30_999, midstream: true }]);
  expect(listRules(`mode: dr, ${EXTERNAL}`)).toEqual([]);
});

it('a plan warns when the rules for a mark become the task of another program', () => {
  expect(listWarnings(`${RANGE}, mode: dr, fwmark: 5`, `mode: dr, ${EXTERNAL}`)).toEqual([
    expect.stringContaining('lvsctl removes its rules for mark 5'),
  ]);
});

it.each([
  ['-P FORWARD DROP', 'blocked'],
  ['-P FORWARD DROP\n-A FORWARD -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT', 'open'],
])('judges the replies of source NAT in the firewall %j', (rules, verdict) => {
  const [lb1] = buildDesiredHosts(configWith('listen: 10.0.0.9:80, mode: nat, source_nat: true'));
  const filter = parseIptablesFilter('iptables-legacy', rules.split('\n'), 'FORWARD');
  const forwarded = lb1.inbound.filter((traffic) => traffic.forwarded);
  expect(assessFilter(filter, forwarded, freshFacts())).toMatchObject([{ verdict }]);
});

it('a plan and a failover name the limits of a layout only if it is in use', () => {
  const describeLimits = (keys: string, realserver?: string) => {
    const config = configWith(`listen: 10.0.0.9:80, mode: nat${keys}`, realserver);
    const caveats = classifyConnections(config, config.instances).caveats ?? [];
    return [...(buildDesiredHosts(config)[0].director.notes ?? []), ...caveats].join('\n');
  };
  const hostWide = 'gateway: { via: 10.0.0.8, scope: host }';
  expect(describeLimits('')).toBe('');
  expect(describeLimits(', source_nat: true')).toMatch(/hides the client's address.*\n.*failover resets.* a VIP/);
  expect(describeLimits(', source_nat: 10.0.0.8')).toMatch(/^source NAT hides the client's address.*$/);
  expect(describeLimits('', hostWide)).toMatch(/^outbound connections of web1 .*`masquerade: true`\.$/);
  expect(describeLimits('', `${hostWide}, masquerade: true`)).toMatch(/set `sync.conntrackd`.*\n.*do not survive/);
});

it.each([
  ['10.0.0.9:21', 'DROP', 1],
  ['10.0.0.9:21', 'ACCEPT', 0],
  ['[10.0.0.9:21, 10.0.0.9:30000-30999]', 'DROP', 0],
])('warns of unknown passive FTP ports for %s behind the policy %s', (listen, policy, count) => {
  const [wanted] = buildDesiredHosts(configWith(`listen: ${listen}, mode: nat`));
  const filters = [parseIptablesFilter('iptables-legacy', [`-P INPUT ${policy}`])].filter(Boolean);
  const facts = freshFacts({ firewall: { ...freshFacts().firewall, filters } });
  expect(messagesOf(listPathWarnings({ target: { wanted }, facts }, []))).toHaveLength(count);
});

it.each([
  ['53/udp', 'scheduler: lc', 'running UDP flows stay on their realserver until they have been idle for 5m'],
  ['53/udp', 'persistence: 1m', 'running UDP flows stay on their realserver until they have been idle for 5m'],
  [
    '53/udp',
    'realservers: [{ name: web1, weight: 2 }]',
    'running UDP flows stay on their realserver until they have been idle for 5m',
  ],
  ['53/udp', 'source_nat: true', 'running UDP flows keep their source address until they have been idle for 5m'],
  ['53/udp', 'one_packet: true, scheduler: lc', undefined],
  ['53', 'scheduler: lc', undefined],
])('a plan says what becomes of the UDP flows on port %s with %s', (port, keys, warning) => {
  const service = `listen: 10.0.0.9:${port}, mode: nat`;
  const warnings = listWarnings(service, `${service}, ${keys}`).filter((text) => text.includes('UDP'));
  expect(warnings).toEqual(warning ? [`service app: ${warning}`] : []);
});

it('a firewall that forwards only some ports of a masqueraded host does not count as blocking them all', () => {
  const [{ inbound }] = buildDesiredHosts(
    configWith('listen: 10.0.0.9:80, mode: nat', 'gateway: 10.0.0.8, masquerade: true'),
  );
  const rules = ['-m conntrack --ctstate ESTABLISHED', '-p tcp -m tcp --dport 443'].map(
    (match) => `-A FORWARD ${match} -j ACCEPT`,
  );
  const filter = parseIptablesFilter('iptables-legacy', ['-P FORWARD DROP', ...rules], 'FORWARD');
  const outbound = inbound.filter(({ purpose }) => purpose.startsWith('outbound'));
  expect(assessFilter(filter, outbound, freshFacts()).map(({ verdict }) => verdict)).toEqual(['unknown', 'blocked']);
});

it('a plan says that source NAT from a VIP needs connection sync', () => {
  const config = configWith('listen: 10.0.0.9:80, mode: nat, source_nat: 10.0.0.8');
  const [{ director }] = buildDesiredHosts({ ...config, sync: { ...config.sync, enabled: false } });
  expect(director.notes).toContainEqual(expect.stringMatching(/^a failover cuts the open connections of service app/));
});

/** Builds the facts of a freshly installed host. Tests override the fields that they need. */

import { createHash } from 'node:crypto';
import { buildManagedFiles } from '../../../../src/controller/host/desired/build-managed-files.ts';
import { type DesiredHost, EMPTY_REALSERVER_NETWORK } from '../../../../src/controller/host/desired/desired-host.ts';
import { needsRouteWatcher } from '../../../../src/controller/host/desired/route-watcher.ts';
import type { AgentFacts } from '../../../../src/controller/host/facts/agent-status.ts';
import type { HostFacts } from '../../../../src/controller/host/facts/host-facts.ts';
import { addOtherShares } from '../../../../src/controller/host/operations/cluster-shares.ts';
import { chooseConnectionTableBits } from '../../../../src/controller/host/operations/connection-table-size.ts';
import type { OperationContext } from '../../../../src/controller/host/operations/host-operation-interface.ts';
import { type Address, parseAddress } from '../../../../src/model/address.ts';
import { agentState } from '../facts/agent-state-fixture.ts';

export const digest = (text: string): string => createHash('sha256').update(text).digest('hex');

export const CONTEXT: OperationContext = {
  digest,
  release: 'bb',
  vrrpParts: 'b0',
  configHash: 'f00d',
  generation: 3,
  exchange: { id: 'k0', file: null },
  pinned: false,
};

export function address(text: string): Address {
  const found = parseAddress(text);
  if (found === undefined) throw new RangeError(text);
  return found;
}

export function freshFacts(change: Partial<HostFacts> = {}): HostFacts {
  return {
    system: {
      architecture: 'x64',
      machine: 'x86_64',
      kernel: '6.1.0',
      distribution: ['debian'],
      systemd: true,
      glibc: '2.36',
      libstdcxx: true,
      libatomic: true,
      missingPrograms: [],
      scriptUser: true,
    },
    modules: {},
    sysctls: {},
    sysctlFiles: {},
    files: {},
    placed: EMPTY_REALSERVER_NETWORK,
    preexisting: EMPTY_REALSERVER_NETWORK,
    shares: [],
    directorOf: null,
    isLocked: false,
    originals: {},
    network: { addresses: [], rules: [], returnVias: [], halfVias: [], ways: {}, up: [] },
    tunnels: { guePorts: [], gre: null },
    routes: [],
    answerRoutes: [],
    natTables: [],
    connectionTable: { bits: null, builtIn: false },
    units: {},
    firewall: { filters: [], unreadable: [] },
    opened: [],
    rivals: null,
    changeable: {},
    agent: null,
    clock: null,
    ...change,
  };
}

export function runningAgent(change: Partial<AgentFacts> = {}): AgentFacts {
  return {
    state: agentState(),
    silence: null,
    current: 'bb',
    releases: ['bb'],
    nodes: { '22': 'bb' },
    vrrpParts: { aa: 'a0', bb: 'b0' },
    leftovers: [],
    command: true,
    exchangeKey: 'k0',
    ...change,
  };
}

/** Returns the facts of a host that already matches the desired state. */
export function convergedFacts(desired: DesiredHost): HostFacts {
  const { placed } = desired;
  const route = placed.returnRoute;
  const unit = { active: true, enabled: true, stale: false };
  const shared = addOtherShares(desired, freshFacts());
  const files = buildManagedFiles(
    shared,
    desired.sysctls,
    { networkd: false, networkManager: false, connectionTableBits: chooseConnectionTableBits(desired, freshFacts()) },
    digest,
  );
  return freshFacts({
    modules: Object.fromEntries(desired.modules.map(({ name }) => [name, 'loaded'])),
    sysctls: desired.sysctls,
    sysctlFiles: Object.fromEntries(
      files.filter(({ path }) => path.startsWith('/etc/sysctl.d/')).map(({ path, content }) => [path, content]),
    ),
    originals: desired.sysctls,
    files: Object.fromEntries(files.map(({ path, content }) => [path, { content, managed: digest(content) }])),
    placed,
    shares: shared.shares,
    network: {
      addresses: placed.vips,
      rules: route
        ? [
            ...route.direct.map((to) => ({ priority: 19_541, from: route.rip, to, table: 'main' })),
            ...(route.ports?.map((port) => ({ port })) ?? [{}]).map((selector) => ({
              priority: 19_542,
              from: route.rip,
              to: null,
              ...selector,
              table: '19542',
            })),
          ]
        : [],
      returnVias: route ? [route.via] : [],
      halfVias: route?.hostWide ? [route.via] : [],
      ways: Object.fromEntries(desired.onLink.map((item) => [item, { device: 'eth1', via: null }])),
      up: [...(placed.tunnel ? ['tunl0'] : []), ...(placed.tunnel6 ? ['ip6tnl0'] : [])],
    },
    tunnels: { guePorts: placed.guePorts, gre: placed.gre && { ...placed.gre, isUp: true } },
    units: {
      'lvs-realserver.service': unit,
      ...(needsRouteWatcher(placed) ? { 'lvs-routes.service': unit } : {}),
      'lvs-agent.service': unit,
      'lvs-vrrp.service': { ...unit, enabled: false },
    },
    agent: desired.director ? runningAgent() : null,
  });
}

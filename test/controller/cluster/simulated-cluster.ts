/** A cluster of four simulated hosts that is read, planned and applied in the same way as by the commands. */

import { applyHosts } from '../../../src/controller/cluster/apply/apply.ts';
import type { HostRun, Run } from '../../../src/controller/cluster/apply/execute-host-commands.ts';
import { chooseExchangeKey } from '../../../src/controller/cluster/plan/choose-peer-sync-key.ts';
import { findPins } from '../../../src/controller/cluster/plan/incompatible-vrrp.ts';
import { type ClusterContext, chooseGeneration, planHosts } from '../../../src/controller/cluster/plan/plan.ts';
import { buildReadSteps, type HostSnapshot, parseHostFacts } from '../../../src/controller/cluster/read-hosts.ts';
import type { ReleaseBuilder } from '../../../src/controller/cluster/release/build-agent-release.ts';
import { serializeConfigForHash } from '../../../src/controller/host/desired/agent-config.ts';
import { buildDesiredHosts } from '../../../src/controller/host/desired/compute-desired-state.ts';
import type { Config } from '../../../src/model/config/config.ts';
import { digest } from '../host/operations/host-facts-fixture.ts';
import { createTarget, SimulatedHost } from './simulated-host.ts';

const RELEASE_NAMES = { hash: 'bb', node: '22', vrrpParts: 'b0' };

/** Replaces the real builder, which needs the output of `npm run build`. */
export const fakeReleaseBuilder: ReleaseBuilder = {
  build: async (architecture) => ({ architecture, ...RELEASE_NAMES, manifest: '', files: [] }),
  pack: async () => ({ path: '/dev/null', size: 0 }),
};

/** Checks the invariant that a realserver never answers ARP for a VIP on lo or tunl0. */
function assertNoArpForVips(host: SimulatedHost): void {
  const vips = [...host.addresses].filter((candidate) => / dev (lo|tunl0)$/.test(candidate));
  if (vips.length > 0 && host.sysctls.get('net.ipv4.conf.all.arp_ignore') !== '1') {
    throw new Error(`${host.name} answers ARP for ${vips.join(', ')}`);
  }
}

/** Drops the `failure` member, whose presence would mark the snapshot as failed. */
function toSnapshot({ target, connection, facts }: HostRun): Extract<HostSnapshot, { facts: unknown }> {
  return { target, connection, facts };
}

function toUnreachableSnapshot(host: SimulatedHost, config: Config): HostSnapshot {
  const wanted = buildDesiredHosts(config).find((candidate) => candidate.host === host.name)!;
  const failure = { host: host.name, kind: 'unreachable' as const, message: `${host.name}: no route`, hints: [] };
  return { target: createTarget(host, wanted), failure };
}

export class SimulatedCluster {
  readonly log: string[] = [];
  /** The Unix time that applies see. It advances by one for each run. */
  seconds = 1_795_000_000;
  readonly hosts = new Map(
    ['lb1', 'lb2', 'web1', 'web2'].map((name) => [name, new SimulatedHost(name, this.log, assertNoArpForVips)]),
  );

  host(name: string): SimulatedHost {
    return this.hosts.get(name)!;
  }

  async runs(config: Config, absent: readonly string[] = []): Promise<{ hosts: HostRun[]; shared: ClusterContext }> {
    const shared: ClusterContext = {
      digest,
      configHash: digest(serializeConfigForHash(config)),
      generation: 1,
      exchange: null,
      pins: [],
      firewall: 'check',
      releases: { x64: RELEASE_NAMES, arm64: { problem: 'x' } },
    };
    const present = buildDesiredHosts(config).filter(({ host }) => !absent.includes(host));
    const hosts = present.map(async (wanted): Promise<HostRun> => {
      const simulated = this.host(wanted.host);
      const [connection, target] = [simulated.connection(), createTarget(simulated, wanted)];
      const facts = parseHostFacts(target, await connection.runScript(buildReadSteps(wanted, 'bb')));
      return { target, connection, facts, ok: 0, changed: 0, failure: null, activity: '' };
    });
    const read = await Promise.all(hosts);
    const { length } = config.directors;
    const generation = chooseGeneration(read, shared.configHash, length, ++this.seconds);
    const snapshots = read.map(toSnapshot);
    const pins = findPins([...snapshots, ...absent.map((name) => toUnreachableSnapshot(this.host(name), config))]);
    return { hosts: read, shared: { ...shared, generation, exchange: chooseExchangeKey(read, length), pins } };
  }

  async apply(config: Config, options: Partial<Pick<Run, 'stopping' | 'emit' | 'absent'>> = {}) {
    const { stopping = () => false, emit = () => {}, absent = [] } = options;
    const { hosts, shared } = await this.runs(config, absent);
    const run: Run = { hosts, absent, shared, emit, stopping, releaseBuilder: fakeReleaseBuilder };
    return { ended: await applyHosts(run), hosts };
  }

  /** Returns the changes that a plan would show now. */
  async pendingChanges(config: Config): Promise<string[]> {
    const { hosts, shared } = await this.runs(config);
    return planHosts(hosts.map(toSnapshot), shared).flatMap(({ host, changes }) =>
      changes.map(({ what }) => `${host}: ${what}`),
    );
  }
}

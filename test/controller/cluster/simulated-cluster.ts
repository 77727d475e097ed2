/** A cluster of four simulated hosts that is read, planned and applied in the same way as by the commands. */

import { serializeConfigForHash } from '../../../src/controller/host/desired/agent-config.ts';
import { buildDesiredHosts } from '../../../src/controller/host/desired/compute-desired-state.ts';
import { applyHosts } from '../../../src/controller/jobs/apply/apply.ts';
import { ApplyVerifier } from '../../../src/controller/jobs/apply/apply-verifier.ts';
import { chooseExchangeKey } from '../../../src/controller/judge/plan/choose-peer-sync-key.ts';
import { findPins } from '../../../src/controller/judge/plan/incompatible-vrrp.ts';
import { type ClusterContext, chooseGeneration, planHosts } from '../../../src/controller/judge/plan/plan.ts';
import type { ClusterAccess } from '../../../src/controller/judge/verify/verify-cluster.ts';
import { buildReadSteps, type HostSnapshot, parseHostFacts } from '../../../src/controller/reach/read-hosts.ts';
import type { ReleaseBuilder } from '../../../src/controller/release/build-agent-release.ts';
import type { HostRun, Run } from '../../../src/controller/steps/run/run.ts';
import { withSystem } from '../../../src/controller/system.ts';
import type { Config } from '../../../src/model/config/config.ts';
import { digest } from '../host/operations/host-facts-fixture.ts';
import { createTarget, SimulatedHost } from './simulated-host.ts';
import { RELEASE_NAMES } from './simulated-machine.ts';

/** Replaces the real builder, which needs the output of `npm run build`. */
export const fakeReleaseBuilder: ReleaseBuilder = {
  build: async (architecture) => ({ architecture, ...RELEASE_NAMES, manifest: '', files: [] }),
  pack: async () => ({ path: '/dev/null', size: 0 }),
};

export function withFakeRelease<Result>(work: () => Result): Result {
  return withSystem({ releaseBuilder: fakeReleaseBuilder }, work);
}

/** Checks the invariant that a realserver never answers ARP for a VIP on lo or tunl0. */
function assertNoArpForVips(host: SimulatedHost): void {
  if (host.answersArpForVips) throw new Error(`${host.name} answers ARP for ${[...host.addresses].join(', ')}`);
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

function findInstance({ state }: SimulatedHost, name: string) {
  return state?.vrrp.instances.find((instance) => instance.name === name);
}

export class SimulatedCluster {
  readonly log: string[] = [];
  /** The Unix time that applies see. It advances by one for each run. */
  seconds = 1_795_000_000;
  readonly hosts = new Map(
    ['lb1', 'lb2', 'web1', 'web2'].map((name) => [name, new SimulatedHost(name, this.log, assertNoArpForVips)]),
  );

  /** Replaces the path verification, which needs a kernel. */
  testPaths: NonNullable<ClusterAccess['testPaths']> = async () => [];
  #nowMs = 0;

  constructor() {
    for (const host of this.hosts.values()) {
      host.role = (instance) => (this.#findMaster(instance, host) === undefined ? 'MASTER' : 'BACKUP');
      host.onYield = (instance) => {
        const successor = [...this.hosts.values()].find((other) => other !== host && findInstance(other, instance));
        Object.assign(findInstance(host, instance)!, { state: 'BACKUP' });
        Object.assign(findInstance(successor!, instance)!, { state: 'MASTER' });
      };
    }
  }

  #findMaster(instance: string, except: SimulatedHost): SimulatedHost | undefined {
    return [...this.hosts.values()].find((host) => host !== except && findInstance(host, instance)?.state === 'MASTER');
  }

  /** Creates a verifier whose waits take no real time. */
  verifier(config: Config, hosts: readonly HostRun[], force = false): ApplyVerifier {
    const connections = new Map(hosts.map(({ target, connection }) => [target.wanted.host, connection]));
    const pause = async (ms: number) => {
      this.#nowMs += ms;
    };
    const time = { now: () => this.#nowMs, pause };
    return new ApplyVerifier({ config, connections, time, testPaths: this.testPaths }, force);
  }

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

  async apply(config: Config, options: Partial<Pick<Run, 'stopping' | 'emit' | 'absent'> & { force: boolean }> = {}) {
    const { stopping = () => false, emit = () => {}, absent = [] } = options;
    const { hosts, shared } = await this.runs(config, absent);
    const run: Run = { hosts, absent, shared, emit, stopping };
    const verifier = this.verifier(config, hosts, options.force);
    const ended = await withFakeRelease(() => applyHosts(run, verifier));
    return { ended, hosts, verification: verifier.result };
  }

  /** Returns the changes that a plan would show now. */
  async pendingChanges(config: Config): Promise<string[]> {
    const { hosts, shared } = await this.runs(config);
    return planHosts(hosts.map(toSnapshot), shared).flatMap(({ host, changes }) =>
      changes.map(({ what }) => `${host}: ${what}`),
    );
  }
}

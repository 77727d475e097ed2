/**
 * Four models of hosts as a cluster: read, planned and applied as the commands do it. A test that applies mocks `buildRelease`
 * and `packRelease` of src/controller/cluster/release/release.ts, because building a release needs what `npm run build` makes.
 */

import { applyHosts } from '../../../src/controller/cluster/apply/apply.ts';
import { exchangeKeyFor } from '../../../src/controller/cluster/apply/distribute-exchange-key.ts';
import type { HostRun, Run } from '../../../src/controller/cluster/apply/run.ts';
import { factsOf, type Reading, readSteps } from '../../../src/controller/cluster/hosts.ts';
import { pinsFor } from '../../../src/controller/cluster/plan/incompatible-vrrp.ts';
import { generationFor, planHosts, type Shared } from '../../../src/controller/cluster/plan/plan.ts';
import { hashedText } from '../../../src/controller/host/desired/agent-config.ts';
import { wantedHosts } from '../../../src/controller/host/desired/build-hosts.ts';
import type { Config } from '../../../src/model/config/config.ts';
import { digest } from '../host/operations/host-facts-fixture.ts';
import { ModelHost, targetOf } from './simulated-host.ts';

const RELEASE_NAMES = { hash: 'bb', node: '22', vrrpParts: 'b0' };

/** Nobody may answer ARP for a VIP that is only here to be silent. */
function silent(host: ModelHost): void {
  const vips = [...host.addresses].filter((one) => / dev (lo|tunl0)$/.test(one));
  if (vips.length > 0 && host.sysctls.get('net.ipv4.conf.all.arp_ignore') !== '1') {
    throw new Error(`${host.name} answers for ${vips.join(', ')}`);
  }
}

/** A run of a host is no reading: it has a failure, if only none. */
function readingOf({ target, connection, facts }: HostRun): Extract<Reading, { facts: unknown }> {
  return { target, connection, facts };
}

function lost(host: ModelHost, config: Config): Reading {
  const wanted = wantedHosts(config).find((one) => one.host === host.name)!;
  const failure = { host: host.name, kind: 'unreachable' as const, message: `${host.name}: no route`, hints: [] };
  return { target: targetOf(host, wanted), failure };
}

export class ModelCluster {
  readonly log: string[] = [];
  /** Since 1970, as applies see it; each later than the one before. */
  seconds = 1_795_000_000;
  readonly hosts = new Map(['lb1', 'lb2', 'web1', 'web2'].map((name) => [name, new ModelHost(name, this.log, silent)]));

  host(name: string): ModelHost {
    return this.hosts.get(name)!;
  }

  async runs(config: Config, absent: readonly string[] = []): Promise<{ hosts: HostRun[]; shared: Shared }> {
    const shared: Shared = {
      digest,
      configHash: digest(hashedText(config)),
      generation: 1,
      exchange: null,
      pins: [],
      firewall: 'check',
      releases: { x64: RELEASE_NAMES, arm64: { problem: 'x' } },
    };
    const present = wantedHosts(config).filter(({ host }) => !absent.includes(host));
    const hosts = present.map(async (wanted): Promise<HostRun> => {
      const model = this.host(wanted.host);
      const [connection, target] = [model.connection(), targetOf(model, wanted)];
      const facts = factsOf(target, await connection.runScript(readSteps(wanted, 'bb')));
      return { target, connection, facts, ok: 0, changed: 0, failure: null, told: '' };
    });
    const read = await Promise.all(hosts);
    const { length } = config.directors;
    const generation = generationFor(read, shared.configHash, length, ++this.seconds);
    const readings = read.map(readingOf);
    const pins = pinsFor([...readings, ...absent.map((name) => lost(this.host(name), config))]);
    return { hosts: read, shared: { ...shared, generation, exchange: exchangeKeyFor(read, length), pins } };
  }

  async apply(config: Config, options: Partial<Pick<Run, 'stopping' | 'emit' | 'absent'>> = {}) {
    const { stopping = () => false, emit = () => {}, absent = [] } = options;
    const { hosts, shared } = await this.runs(config, absent);
    const run: Run = { hosts, absent, shared, emit, stopping };
    return { ended: await applyHosts(run), hosts };
  }

  /** Changes that a plan would show now. */
  async left(config: Config): Promise<string[]> {
    const { hosts, shared } = await this.runs(config);
    return planHosts(hosts.map(readingOf), shared).flatMap(({ host, changes }) =>
      changes.map(({ what }) => `${host}: ${what}`),
    );
  }
}

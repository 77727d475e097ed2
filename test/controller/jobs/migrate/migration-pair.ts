/**
 * Two simulated directors with a minimal VRRP election. The running daemons and their priorities decide which one has
 * the VIP of dr.yaml. Every change of MASTER is recorded.
 */

import { serializeConfigForHash } from '../../../../src/controller/host/desired/agent-config.ts';
import { listMixedConfigs } from '../../../../src/controller/host/desired/keepalived-peer-config.ts';
import { getMigrationState } from '../../../../src/controller/jobs/migrate/director-state.ts';
import { type MigrationOutcome, migrate } from '../../../../src/controller/jobs/migrate/migrate.ts';
import { type MigrationPlan, planMigration } from '../../../../src/controller/jobs/migrate/plan.ts';
import { withRaisedPriority } from '../../../../src/controller/jobs/migrate/raise-priority.ts';
import {
  buildClusterSnapshot,
  findKeepalivedDirectors,
} from '../../../../src/controller/judge/plan/cluster-snapshot.ts';
import type { HostRun } from '../../../../src/controller/steps/run/run.ts';
import type { Config } from '../../../../src/model/config/config.ts';
import { SimulatedCluster, withFakeRelease } from '../../cluster/simulated-cluster.ts';
import { loadExampleTopology } from '../../host/desired/example-topologies.ts';
import { digest } from '../../host/operations/host-facts-fixture.ts';

const VIP = '10.77.1.100/32 dev eth1';
const NAMES = ['lb1', 'lb2'] as const;
export type Name = (typeof NAMES)[number];

export class MigrationPair {
  readonly cluster = new SimulatedCluster();
  readonly config: Config;
  /** The successive holders of the VIP. null means that no director had it. */
  readonly owners: (Name | null)[] = [];
  /** Directors that never take over the VIP. */
  readonly neverTakesOver = new Set<Name>();
  /** What goes wrong once an agent runs on the director. */
  readonly agentDefects = new Map<Name, 'fault' | 'second MASTER'>();
  allowsFault = false;
  #owner: Name | null = null;
  readonly #priority: Record<Name, number> = { lb1: 110, lb2: 100 };
  readonly #preempts: Record<Name, boolean> = { lb1: false, lb2: false };

  constructor(owner: Name = 'lb1', config = loadExampleTopology('dr')) {
    this.config = config;
    for (const name of NAMES) {
      const host = this.cluster.host(name);
      host.addresses.add(`10.77.1.1${name.at(-1)}/24 dev eth1`);
      host.active.add('keepalived.service');
      host.enabled.add('keepalived.service');
      host.role = () =>
        this.agentDefects.get(name) === 'fault' ? 'FAULT' : this.#owner === name ? 'MASTER' : 'BACKUP';
      host.onUnit = (verb, unit) => this.#unit(name, verb, unit);
      host.onConfig = (given) => this.#configured(name, given);
      host.onYield = () => this.#leave(name);
    }
    this.#become(owner);
  }

  get owner(): Name | null {
    return this.#owner;
  }

  getDaemons(name: Name): string {
    const { active } = this.cluster.host(name);
    const programs = ['keepalived.service', 'lvs-agent.service'].filter((unit) => active.has(unit));
    return programs.join() || 'nobody';
  }

  /** Whether the director still has the raised takeover priority. */
  isRaised(name: Name): boolean {
    return this.#priority[name] === 254;
  }

  async plan(director: Name, back = false, partial = false): Promise<MigrationPlan> {
    return (await this.#snapshot(director, back, partial)).migration;
  }

  /** @param cutAfter - the number of scripts after which the connection breaks, as if lvsctl were killed */
  async migrate(director: Name, back = false, cutAfter = Number.POSITIVE_INFINITY): Promise<MigrationOutcome | 'cut'> {
    const { migration, hosts, shared, keepalived } = await this.#snapshot(director, back);
    if (migration.done) return 'done';
    if (migration.refusals.length > 0) throw new Error(migration.refusals.join('\n'));
    let left = cutAfter;
    for (const { connection } of hosts) {
      const run = connection.runScript.bind(connection);
      Object.assign(connection, {
        runScript: async (...args: Parameters<typeof run>) => {
          if (left-- <= 0) throw new Error('cut');
          return run(...args);
        },
      });
    }
    const host = hosts.find(({ target }) => target.wanted.host === director)!;
    const run = {
      hosts,
      shared,
      absent: [],
      emit: () => {},
      stopping: () => false,
    };
    const others = hosts.filter((candidate) => candidate !== host);
    const { config, allowsFault } = this;
    const ended = await withFakeRelease(() =>
      migrate({ config, keepalived, migration, run, host, others, allowsFault, waitMs: 0 }),
    );
    return left <= 0 ? 'cut' : ended;
  }

  async #snapshot(director: Name, back: boolean, partial = false) {
    const { hosts: all, shared: before } = await this.cluster.runs(this.config);
    const runs: HostRun[] = all.filter(({ target }) => target.wanted.director !== null);
    const read = runs.map(({ target, connection, facts }) => ({ target, connection, facts }));
    const keepalived = findKeepalivedDirectors(this.config, read);
    const after = keepalived.filter((name) => name !== director);
    const { releases } = before;
    const nowSeconds = this.cluster.seconds;
    const { hostSnapshots, shared } = buildClusterSnapshot(this.config, back ? [...after, director] : after, read, {
      digest: before.digest,
      releases,
      nowSeconds,
    });
    const hosts = runs.map((run, index) => ({ ...run, target: hostSnapshots[index]!.target }));
    const hasHash = (config: Config, name: string, hash: string): boolean =>
      [config, withRaisedPriority(config, name)].some(
        (candidate) => digest(serializeConfigForHash(candidate)) === hash,
      );
    const migration = planMigration({
      config: this.config,
      director,
      back,
      partial,
      unread: [],
      configHash: shared.configHash,
      sides: hosts.map(({ target, facts }) => getMigrationState(this.config, target.wanted.host, facts)),
      isIntermediateConfig: (name, hash) =>
        listMixedConfigs(this.config, name).some((config) => hasHash(config, name, hash)),
    });
    return { migration, hosts, shared, keepalived };
  }

  #unit(name: Name, verb: string, unit: string): void {
    if (unit !== 'keepalived.service' && unit !== 'lvs-agent.service') return;
    if (this.agentDefects.get(name) === 'second MASTER' && unit === 'lvs-agent.service')
      this.cluster.host(name).addresses[verb === 'start' ? 'add' : 'delete'](VIP);
    if (this.getDaemons(name) === 'nobody') this.#leave(name);
    else if (verb === 'start') this.#join(name);
  }

  #configured(name: Name, { instances }: Config): void {
    const [instance] = instances;
    this.#priority[name] = instance?.speakers.find(({ director }) => director === name)?.priority ?? 0;
    this.#preempts[name] = instance?.preempt ?? false;
    this.#join(name);
  }

  #join(name: Name): void {
    if (this.neverTakesOver.has(name)) return;
    if (this.#owner === null) this.#become(name);
    else if (this.#preempts[name] && this.#priority[name] > this.#priority[this.#owner]) this.#become(name);
  }

  #leave(name: Name): void {
    if (this.#owner !== name) return;
    const other = NAMES.find(
      (candidate) =>
        candidate !== name && this.getDaemons(candidate) !== 'nobody' && !this.neverTakesOver.has(candidate),
    );
    if (other !== undefined) this.#become(other);
    else if (this.getDaemons(name) === 'nobody') this.#become(null);
  }

  #become(owner: Name | null): void {
    if (owner === this.#owner && this.owners.length > 0) return;
    this.#owner = owner;
    this.owners.push(owner);
    for (const name of NAMES) {
      const host = this.cluster.host(name);
      if (name === owner) host.addresses.add(VIP);
      else host.addresses.delete(VIP);
      for (const instance of host.state?.vrrp.instances ?? [])
        Object.assign(instance, {
          state: name === owner ? 'MASTER' : 'BACKUP',
          master: owner && `10.77.1.1${owner.at(-1)}`,
        });
    }
  }
}

/** Runs the jobs of commands.ts, and finishes those that have failed once the faults are over. */
import type { Cluster } from './cluster.ts';
import { toApply } from './commands.ts';
import { Lvsctl } from './lvsctl.ts';
import type { Promises } from './promises.ts';
import { loadConfig } from './topology.ts';

const INSPECTIONS = ['plan', 'doctor'].map((name) => ({ listArguments: () => [name] }));

export class Operator {
  /**
   * The commands that have failed although no fault was left, each as `{job, lvsctl, topology}`. That is right only if
   * they also fail on a new cluster with this topology.
   */
  readonly doubts = [];
  readonly runs: Lvsctl[] = [];
  readonly #cluster: Cluster;
  readonly #promises: Promises;
  readonly #firstRealservers;
  #unfinished = [];
  /** The topology that was last applied with success. */
  #applied;

  constructor(cluster: Cluster, promises: Promises) {
    this.#cluster = cluster;
    this.#promises = promises;
    this.#applied = cluster.topology;
    this.#firstRealservers = cluster.stored.config.realservers;
  }

  /** @returns the run after its end, or undefined if the job has nothing to do */
  async run(job, interruption?) {
    const cluster = this.#cluster;
    const [argv, { topology = cluster.topology }] = [job.listArguments(cluster), job];
    if (argv === undefined) return undefined;
    cluster.provision();
    const lvsctl = new Lvsctl(cluster, argv, interruption);
    const hash = job.topology ? loadConfig(topology).hash : cluster.stored.hash;
    this.#promises.commands.watch(Object.assign(lvsctl, { job, hash, hosts: job.listHosts?.(cluster) ?? [] }));
    this.runs.push(lvsctl);
    await lvsctl.start(topology).ended;
    if (argv[0] === 'apply' && lvsctl.exitCode === 0) this.#applied = topology;
    return lvsctl;
  }

  /** Runs the job and its undo. If one of them fails, both wait for the end of the faults. */
  async complete(job, hasSucceeded = false) {
    const failures = await this.#runAll(hasSucceeded ? [job.undo] : [job, job.undo]);
    if (failures.length > 0) this.#unfinished.push(job);
  }

  /** @param settle - resolves when the cluster has settled */
  async finish(settle) {
    if (!this.#cluster.isProvisioned) return;
    await this.#undrainReplaced();
    // What one job has left may stand in the way of another one, until that job has run again too.
    for (const isLast of [false, true]) {
      await this.#finishApply(isLast).then(settle);
      for (const job of this.#unfinished.splice(0)) await this.#finishJob(job, isLast).then(settle);
    }
    this.#doubt(await this.#runAll(INSPECTIONS));
  }

  /** A drain stays with a name that gets a new address, where the end of its fault has not looked for it. */
  async #undrainReplaced() {
    const { stored, directors } = this.#cluster;
    const rips = stored.config.realservers.map(({ rips: [rip] }) => rip);
    for (const { name } of this.#firstRealservers.filter(({ rips: [rip] }) => !rips.includes(rip)))
      if (directors.some(({ overrides }) => overrides.some(({ realserver }) => realserver === name)))
        await this.run({ listArguments: () => ['undrain', name] });
  }

  async #finishApply(isLast) {
    const cluster = this.#cluster;
    const others = this.#unfinished.filter((job) => job.listArguments(cluster)?.[0] !== 'apply');
    if (others.length === this.#unfinished.length && this.#applied === cluster.topology) return;
    const [topology, failures] = [this.#applied, await this.#runAll([toApply()])];
    if (isLast || others.length === 0) this.#doubt(failures, topology);
    this.#unfinished = others;
    if (failures.length > 0) await this.complete(toApply(['--force']));
  }

  async #finishJob(job, isLast) {
    if (job.listArguments(this.#cluster)?.[0] === 'apply') return void this.#unfinished.push(job);
    const failures = await this.#runAll([job, job.undo]);
    if (isLast) this.#doubt(failures);
    if (failures.length > 0) this.#unfinished.push(job);
    for (const { lvsctl } of failures) {
      // `maintain` does not return a primary whose work is unfinished. It leaves that decision to the operator.
      const [, name] = /unfinished work; run lvsctl undrain ([\w-]+)/.exec(lvsctl.output) ?? [];
      this.#promises.commands.checkRefusal(lvsctl);
      if (name !== undefined) await this.run({ listArguments: () => ['undrain', name] });
    }
  }

  #doubt(failures, topology = this.#cluster.topology) {
    this.doubts.push(...failures.map((failure) => ({ ...failure, topology })));
  }

  async #runAll(jobs) {
    const failures = [];
    for (const job of jobs.filter(Boolean)) {
      const lvsctl = await this.run(job);
      if (lvsctl !== undefined && lvsctl.exitCode !== 0) failures.push({ job, lvsctl });
    }
    return failures;
  }
}

/** Plays `lvsctl apply` against the agents. A run can die at each of its steps. */
import type { Cluster } from './cluster.ts';
import { loadConfig, VIP } from './topology.ts';

const POLL_MS = 1_000;
const RENEW_MS = 10_000;
const HOLD = { instance: 'public', owner: 'lvsctl apply', whileServed: [VIP], comes: true };

export class Rollouts {
  /**
   * The last trial of each director, as `{hash, hasTypo, wasAble, aliveMs, confirmation}`. `confirmation` is `sent` or
   * `answered`. The entry ends with the next request that changes the director's configuration.
   */
  readonly trials = new Map();
  readonly #cluster: Cluster;
  readonly #ask;
  readonly #installed = new Map();
  #vrid = 51;

  /** @param ask - sends a request, and resolves to whether the agent has confirmed it */
  constructor(cluster: Cluster, ask) {
    this.#cluster = cluster;
    this.#ask = ask;
  }

  /**
   * Begins a run. With `count`, it installs a permanent configuration on that many directors, as `--force` does. With
   * `requests`, it uses trials, and dies after that many requests.
   * @returns a function that runs it again, without the typo, until all directors have the configuration
   */
  apply({ changesVrid, hasTypo = false, count = Infinity, requests = Infinity }) {
    const cluster = this.#cluster;
    if (changesVrid) this.#vrid++;
    const load = (typo) => loadConfig(cluster.settings, cluster.stored.generation + 1, this.#vrid, typo);
    const [first, good] = [load(hasTypo), load(false)];
    const shared = { good, vrid: this.#vrid, usesTrials: count === Infinity };
    cluster.stored = good;
    const run = { ...shared, stored: first, requests };
    const interrupted = this.#run(run, count);
    return async () => {
      run.requests = 0;
      await interrupted;
      const again = { ...shared, stored: good, requests: Infinity };
      while (cluster.stored === good && this.#listOutdated(good).length > 0) await this.#run(again).then(this.#wait);
      for (const director of cluster.directors)
        while (cluster.stored === good && !(await this.#ask(director, '/v1/release', { owner: HOLD.owner })))
          await this.#wait();
    };
  }

  async #run(run, count = Infinity) {
    for (const director of this.#cluster.directors)
      if (director.answers && director.supervisor.state().trial) await this.#send(run, director, '/v1/trial/undo', {});
    for (const director of this.#listOutdated(run.stored).slice(0, count))
      if (!(await this.#install(run, director)) && run.usesTrials) return;
  }

  #listOutdated(stored) {
    return this.#cluster.directors
      .filter((director) => this.#installed.get(director)?.stored !== stored)
      .toSorted((one, other) => one.holds(VIP) - other.holds(VIP));
  }

  /** A BACKUP cannot hear the MASTER while their VRIDs differ, so `apply` holds it. */
  async #install(run, director) {
    const { directors } = this.#cluster;
    const { stored, vrid, usesTrials } = run;
    const isIncompatible = directors.some((own) => (this.#installed.get(own)?.vrid ?? 51) !== vrid);
    const needsHold = isIncompatible && !director.holds(VIP) && directors.some((own) => own.holds(VIP));
    if (needsHold && !(await this.#send(run, director, '/v1/hold', HOLD))) return false;
    const isTrial = usesTrials && !(isIncompatible && this.#listOutdated(stored).length === 1);
    if (!this.#isAlive(run) || !director.answers) return false;
    const body = { ...stored, self: director.name };
    const trial = isTrial ? this.#beginTrial(run, director) : this.trials.delete(director);
    if (!(await this.#send(run, director, isTrial ? '/v1/config/trial' : '/v1/config', body, 'PUT'))) return false;
    if (isTrial && !(await this.#verify(run, director, trial))) return false;
    this.#installed.set(director, { stored, vrid });
    return true;
  }

  #beginTrial({ stored, good }, director) {
    const { config, checks, trial: running } = director.supervisor.state();
    const trial = {
      hash: stored.hash,
      hasTypo: stored !== good,
      wasAble: !running && checks.every(({ verdict, lastError }) => verdict === 'up' && lastError === null),
      aliveMs: this.#cluster.time.nowMs,
      confirmation: config.hash === stored.hash && !running ? 'sent' : undefined,
    };
    this.trials.set(director, trial);
    return trial;
  }

  /** Waits for the results of the checks, and then confirms a good change or undoes a typo. */
  async #verify(run, director, trial) {
    const { time } = this.#cluster;
    const { hash } = trial;
    const isPending = ({ verdict, ranAt, lastError }) => ranAt === null || (verdict === 'up' && lastError !== null);
    do {
      await this.#wait();
      if (!this.#isAlive(run) || !director.answers) return false;
      if (time.nowMs - trial.aliveMs < RENEW_MS) continue;
      trial.aliveMs = time.nowMs;
      if (!(await this.#send(run, director, '/v1/trial/renew', { hash }))) return false;
    } while (director.answers && director.supervisor.state().checks.some(isPending));
    if (trial.hasTypo) return this.#send(run, director, '/v1/trial/undo', {}).then(() => false);
    if (!this.#isAlive(run) || !director.answers) return false;
    trial.confirmation = 'sent';
    if (!(await this.#send(run, director, '/v1/trial/confirm', { hash }))) return false;
    trial.confirmation = 'answered';
    return true;
  }

  /** A new run ends the previous one, because they share the cluster lock. */
  #isAlive({ good, requests }) {
    return this.#cluster.stored === good && requests > 0;
  }

  async #send(run, director, ...request) {
    if (!this.#isAlive(run)) return false;
    run.requests--;
    return this.#ask(director, ...request);
  }

  readonly #wait = () => this.#cluster.time.sleep(POLL_MS);
}

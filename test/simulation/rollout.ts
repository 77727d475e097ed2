/** Plays `lvsctl apply` against the agents. A run can die at each of its steps. */
import { findLostRoles, findRegressions } from '../../src/controller/cluster/verify/regressions.ts';
import { listUnsettledChecks } from '../../src/controller/cluster/verify/service-state.ts';
import { createSettleTimes } from '../../src/controller/cluster/verify/settle-times.ts';
import { isNotice } from '../../src/controller/cluster/verify/state-finding.ts';
import { verifyState } from '../../src/controller/cluster/verify/state-verification.ts';
import { findUnprovenChecks } from '../../src/controller/cluster/verify/unproven-checks.ts';
import type { Cluster } from './cluster.ts';
import { canBeRolledOut, editTopology, findValidConfig, listIncompatibleVips, makeTypo } from './edits.ts';
import { VIP } from './site.ts';
import { loadConfig } from './topology.ts';

const POLL_MS = 1_000;
const PATH_TEST_MS = 4_000;
const RENEW_MS = 10_000;
const HOLD = { owner: 'lvsctl apply', whileServed: [VIP], comes: true };
/** An operator uses `--force` for a change that has been refused this often. */
const MAX_REFUSALS = 2;

const newVrid = (tree) => Object.values(tree.vrrp ?? { none: {} })[0].vrid++;

/** Gives the first realserver a weight that it has not had. */
export function newWeight({ realservers }) {
  const [first] = Object.values(realservers);
  first.weight = (first.weight ?? 1) + 1;
}

export class Rollouts {
  /**
   * The last trial of each director, as `#beginTrial` returns it. `confirmation` is `sent` or `answered`. The entry
   * ends with the next request that changes the director's configuration.
   */
  readonly trials = new Map();
  readonly #cluster: Cluster;
  readonly #ask;
  readonly #installed = new Map();

  /** @param ask - sends a request, and resolves to whether the agent has confirmed it */
  constructor(cluster: Cluster, ask) {
    this.#cluster = cluster;
    this.#ask = ask;
    for (const director of cluster.directors) this.#installed.set(director, cluster.stored);
  }

  /**
   * Begins a run. With `count`, it installs a permanent configuration on that many directors, as `--force` does. With
   * `requests`, it uses trials, and dies after that many requests. `mistake` is an edit that only this run has.
   * @returns a function that runs it again, without the typo, until all directors have the configuration
   */
  apply({
    edits = [newWeight],
    changesVrid,
    hasTypo,
    typo = 0,
    mistake = hasTypo && makeTypo(typo),
    count = Infinity,
    requests = Infinity,
  }) {
    const cluster = this.#cluster;
    const { config, generation } = cluster.stored;
    const { tree, texts } = editTopology(
      cluster.topology,
      [...edits, ...(changesVrid ? [newVrid] : [])],
      canBeRolledOut(config),
    );
    const mistyped = mistake && editTopology(tree, [mistake]).tree;
    const first =
      mistyped && findValidConfig(mistyped) && loadConfig(mistyped, generation + 1, `hash-${generation + 1}-typo`);
    const good = loadConfig(tree, generation + (first ? 2 : 1));
    cluster.setTopology(tree, good, [...texts, ...(first ? [`a typo in ${findDifference(tree, mistyped)}`] : [])]);
    const run = { good, stored: first || good, requests, usesTrials: count === Infinity };
    const interrupted = this.#run(run, count);
    return async () => {
      run.requests = 0;
      await interrupted;
      const again = { good, stored: good, requests: Infinity, refusals: 0 };
      while (cluster.stored === good && this.#listOutdated(good).length > 0) {
        again.usesTrials = (run.usesTrials || Boolean(first)) && again.refusals < MAX_REFUSALS;
        await this.#run(again).then(this.#wait);
      }
      for (const director of cluster.directors)
        while (cluster.stored === good && !(await this.#ask(director, '/v1/release', { owner: HOLD.owner })))
          await this.#wait();
    };
  }

  async #run(run, count = Infinity) {
    const { directors, stored } = this.#cluster;
    for (const director of directors)
      if (director.answers && director.isOnTrial) await this.#send(run, director, '/v1/trial/undo', {});
    const answering = directors.filter((own) => own.answers);
    const preferred =
      this.#installed.get(directors.find((own) => own.holds(VIP)) ?? this.#listOutdated(run.stored)[0]) ?? stored;
    // The baseline of `apply` is always a configuration that it can read.
    const isRead = answering.some((own) => own.stored.hash === preferred.hash);
    const serving = isRead ? preferred : (answering[0]?.stored ?? preferred);
    const running = answering.filter((own) => own.stored.hash === serving.hash).map(({ name }) => name);
    run.baseline = { ...this.#verifyState(serving.config), config: serving.config, directors: running };
    for (const director of this.#listOutdated(run.stored).slice(0, count))
      if (!(await this.#install(run, director)) && run.usesTrials) return;
  }

  #listOutdated(stored) {
    return this.#cluster.directors
      .filter((director) => this.#installed.get(director) !== stored)
      .toSorted((one, other) => one.holds(VIP) - other.holds(VIP));
  }

  /** A BACKUP cannot hear the MASTER while their VRIDs differ, so `apply` holds it. */
  async #install(run, director) {
    const { directors } = this.#cluster;
    const { stored, usesTrials } = run;
    const isIncompatible = directors.some(
      (own) => listIncompatibleVips(this.#installed.get(own).config, stored.config).length > 0,
    );
    const needsHold = isIncompatible && !director.holds(VIP) && directors.some((own) => own.holds(VIP));
    if (needsHold && !(await this.#send(run, director, '/v1/hold', { ...HOLD, instance: director.instance })))
      return false;
    const isTrial = usesTrials && !(isIncompatible && this.#listOutdated(stored).length === 1);
    if (!this.#isAlive(run) || !director.answers) return false;
    const body = { ...stored, self: director.name };
    const trial = isTrial ? this.#beginTrial(run, director) : this.trials.delete(director);
    if (!(await this.#send(run, director, isTrial ? '/v1/config/trial' : '/v1/config', body, 'PUT'))) return false;
    if (isTrial && !(await this.#verify(run, director, trial, isIncompatible))) return false;
    this.#installed.set(director, stored);
    return true;
  }

  #beginTrial({ stored, baseline }, director) {
    const { checks, trial: running } = director.supervisor.state();
    const trial = {
      hash: stored.hash,
      before: director.setup,
      isRepair: director.stored.hash === `hash-${stored.generation - 1}-typo` && !running,
      wasAble:
        !running && checks.every(({ verdict, lastError, role }) => role || (verdict === 'up' && lastError === null)),
      proven: running ? [] : director.setup.services.filter((service) => hasPassed(service, checks)),
      earlierUndo: director.supervisor.components.activeConfig.undone,
      wasClean: baseline.findings.length === 0 && baseline.directors.includes(director.name),
      aliveMs: this.#cluster.time.nowMs,
      confirmation: director.stored.hash === stored.hash && !running ? 'sent' : undefined,
    };
    this.trials.set(director, trial);
    return trial;
  }

  /** Waits until the director has settled, and returns its regressions. Returns undefined if the run cannot go on. */
  async #awaitVerdict(run, director, trial, isHeld) {
    const { time } = this.#cluster;
    const getSettleMs = createSettleTimes(run.stored.config, false);
    const firstSeenMs = new Map();
    const isUnsettled = (finding) => {
      if (!firstSeenMs.has(finding.code)) firstSeenMs.set(finding.code, time.nowMs);
      return time.nowMs - firstSeenMs.get(finding.code) < getSettleMs(finding);
    };
    for (;;) {
      await this.#wait();
      if (time.nowMs - trial.aliveMs >= RENEW_MS && this.#isAlive(run) && director.answers) {
        trial.aliveMs = time.nowMs;
        await this.#send(run, director, '/v1/trial/renew', { hash: trial.hash });
      }
      if (!this.#isAlive(run) || !director.answers) return undefined;
      if (director.stored.hash !== trial.hash) return [{ message: 'it has gone back' }];
      const { pending, regressions, unproven } = this.#judge(run, director, isHeld);
      if ([...pending, ...regressions].filter(isUnsettled).length === 0) return [...regressions, ...unproven];
    }
  }

  /** Judges the director with the controller's rules, and then confirms or undoes its trial. */
  async #verify(run, director, trial, isHeld) {
    const [{ time }, { hash }] = [this.#cluster, trial];
    const regressions = await this.#awaitVerdict(run, director, trial, isHeld);
    if (regressions === undefined) return false;
    if (regressions.length > 0) {
      run.refusals++;
      this.#cluster.log(`operator: ${director.name} fails: ${regressions[0].message}`);
      return this.#send(run, director, '/v1/trial/undo', {}).then(() => false);
    }
    await time.sleep(PATH_TEST_MS);
    if (!this.#isAlive(run)) return false;
    trial.confirmation = 'sent';
    if (!(await this.#send(run, director, '/v1/trial/confirm', { hash }))) return false;
    trial.confirmation = 'answered';
    return true;
  }

  #judge({ stored: { config, hash }, baseline }, { name: director, supervisor }, isHeld) {
    const { findings, views } = this.#verifyState(config);
    const unchanged = views.flatMap((view) => (view.state?.config.hash === hash ? [] : view.director));
    const heldInstances = isHeld ? [config.instances[0].name] : [];
    const update = { director, config, unchanged, views, heldInstances };
    return {
      pending: [
        ...findings.filter((own) => own.severity === 'not-verified' && own.director === director),
        ...listUnsettledChecks(director, supervisor.state()),
      ],
      regressions: [...findRegressions(baseline, update, findings), ...findLostRoles(baseline, update)],
      unproven: findUnprovenChecks(baseline, update),
    };
  }

  #verifyState(config) {
    const views = this.#cluster.directors.map(({ name: director, answers, supervisor }) =>
      answers ? { director, state: supervisor.state() } : { director, silence: 'no answer' },
    );
    return { views, findings: verifyState(config, views).filter((finding) => !isNotice(finding)) };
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

/** Whether a normal realserver of the service has ever passed each of its checks. */
function hasPassed({ config, members }, checks) {
  return members.some(({ name, isStandby, weight }) => {
    const own = checks.filter(({ service, realserver }) => service === config.name && realserver === name);
    return !isStandby && weight > 0 && own.length > 0 && own.every(({ latencyMs }) => latencyMs !== null);
  });
}

/** Returns the path of the first value in which two trees differ. */
function findDifference(one, other) {
  const key = Object.keys(other).find((name) => JSON.stringify(one?.[name]) !== JSON.stringify(other[name]));
  return typeof other[key] === 'object' ? `${key}.${findDifference(one?.[key], other[key])}` : key;
}

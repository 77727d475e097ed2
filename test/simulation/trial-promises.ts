/** Checks promise 7 of docs/reference/promises.md. It learns of the trials from the requests that lvsctl sends. */

import { verifyState } from '../../src/controller/judge/verify/state-verification.ts';
import { grade } from '../../src/model/finding.ts';
import type { Cluster } from './cluster.ts';

const TRIAL_LIMIT_MS = 60_000;
/** The supervisor decides at least once a second. */
const REACTION_MS = 2_000;

export class TrialPromises {
  /**
   * The last trial of each director, as `#begin` returns it. `confirmation` is `sent` or `answered`. The entry ends with
   * the next request that changes the director's configuration.
   */
  readonly #trials = new Map();
  readonly #cluster: Cluster;
  readonly #promises;

  constructor(cluster: Cluster, promises) {
    this.#cluster = cluster;
    this.#promises = promises;
  }

  /** @returns a function that takes whether the agent has accepted the request */
  noteRequest(own, path, request) {
    if (path.startsWith('/v1/config')) this.forget(own);
    if (path === '/v1/config/trial') this.#trials.set(own, this.#begin(own, /"hash":"(\w+)"}\n$/.exec(request)[1]));
    const trial = this.#trials.get(own) ?? {};
    if (path === '/v1/trial/renew') trial.aliveMs = this.#cluster.time.nowMs;
    if (path !== '/v1/trial/confirm' || !request.includes(trial.hash)) return undefined;
    trial.confirmation = 'sent';
    return (isAccepted) => isAccepted && Object.assign(trial, { confirmation: 'answered' });
  }

  forget(own) {
    this.#trials.delete(own);
  }

  check() {
    for (const [own, trial] of this.#trials) this.#checkTrial(own, trial);
  }

  #begin(own, hash) {
    const { directors, mistakes, time } = this.#cluster;
    const { checks, trial: running } = own.supervisor.state();
    const isAlike = directors.every((other) => other.answers && other.stored.hash === own.stored.hash);
    const listViews = () => directors.map(({ name, supervisor }) => ({ director: name, state: supervisor.state() }));
    return {
      hash,
      before: own.setup,
      isRepair: mistakes.get(own.stored.hash) === hash && !running,
      wasAble:
        !running && checks.every(({ verdict, lastError, role }) => role || (verdict === 'up' && lastError === null)),
      // A typo that was forced on one director is no reference for the cluster.
      proven:
        running || mistakes.has(own.stored.hash)
          ? []
          : own.setup.services.filter((service) => hasPassed(service, checks)),
      earlierUndo: own.supervisor.components.activeConfig.undone,
      wasClean:
        isAlike && verifyState(own.stored.config, listViews()).every((own) => grade(own, 'verify') === 'ignore'),
      aliveMs: time.nowMs,
      confirmation: own.stored.hash === hash && !running ? 'sent' : undefined,
    };
  }

  #checkTrial(own, trial) {
    const cluster = this.#cluster;
    const hasIt = own.hasConfig(trial.hash);
    if (trial.confirmation === 'answered' && !hasIt)
      this.#promises.break(7, `${own.name} has lost its confirmed configuration`);
    trial.isDisturbed ||= this.#promises.faults.size > 1 || cluster.listingMs > 0;
    if (!trial.isDisturbed && !trial.isJudged) this.#checkVerdict(own, trial);
    if (trial.confirmation === 'answered' && own.stored.hash === trial.hash) this.#checkProvenChecks(own, trial);
    if (!hasIt || trial.confirmation !== undefined || !own.isRunning) return;
    if (
      this.#promises.lasts(`${own.name} has a trial`) > REACTION_MS &&
      cluster.time.nowMs - trial.aliveMs > TRIAL_LIMIT_MS
    )
      this.#promises.break(7, `${own.name} stays on an unconfirmed configuration`);
    if (own.setup.hasCheckTypo) this.#checkRefusals(own, trial);
  }

  /** Judges the end of a trial beside which nothing else has happened. */
  #checkVerdict(own, trial) {
    const { before, hash, confirmation, wasClean } = trial;
    const undone = own.supervisor?.components.activeConfig.undone;
    if (own.stored.hash === hash) trial.after = own.setup;
    const { after } = trial;
    if (after === undefined) return;
    const listWorking = ({ services }) =>
      services.flatMap(({ id, members }) =>
        members
          .filter((member) => member.weight > 0 && this.#cluster.passes(own, member))
          .map(({ address }) => `${address} of ${id}`),
      );
    const listMistyped = (services) =>
      services.flatMap(({ id, members }) =>
        members.flatMap(({ hasTypo, address }) => (hasTypo ? `${address} of ${id}` : [])),
      );
    if (confirmation === 'answered' && wasClean) {
      trial.isJudged = true;
      const lost = listMistyped(after.services.filter(({ config }) => !config.onlyWhenMaster)).find((member) =>
        listWorking(before).includes(member),
      );
      if (lost !== undefined || (after.hasTrackerTypo && !before.hasTrackerTypo && !after.hasWeights))
        this.#promises.break(7, `${own.name} is confirmed with a typo in ${lost ? `a check of ${lost}` : 'a tracker'}`);
    }
    const isUndone = undone?.hash === hash && undone !== trial.earlierUndo;
    if (trial.isRepair && isUndone && ['worse', 'fault', 'takeover'].includes(undone.cause))
      this.#promises.break(7, `${own.name} undoes a repair: ${undone.reason}`);
  }

  /** Also during an outage, checks that have worked must not give way to a typo that would keep the service down. */
  #checkProvenChecks(own, { proven }) {
    for (const { id, config, members } of own.setup.services) {
      const normal = members.filter(({ isStandby, weight }) => !isStandby && weight > 0);
      const isBroken = !config.onlyWhenMaster && normal.length > 0 && normal.every(({ hasTypo }) => hasTypo);
      if (isBroken && proven.some((old) => old.id === id))
        this.#promises.break(7, `${own.name} is confirmed with a typo in the checks of all realservers of ${id}`);
    }
  }

  #checkRefusals(own, { before, wasAble }) {
    const cluster = this.#cluster;
    for (const service of own.setup.services) {
      const text = `${own.name} refuses the clients of ${service.id} because of an unconfirmed configuration`;
      const old = before.services.find(({ id }) => id === service.id);
      const isEmpty = cluster.claims(own, service.vip) && cluster.listServing(own, service).length === 0;
      const hasFailed =
        service.members.every((member) => !cluster.passes(own, member)) &&
        service.members.some(({ hasTypo }) => hasTypo);
      // If ordinary checks failed before the trial, the confirmed ones too need time to notice the recovery.
      const boundMs = REACTION_MS + (wasAble ? 0 : this.#promises.bounds.detectionMs);
      if (isEmpty && hasFailed && old && this.#promises.hasQuorum(own, old) && this.#promises.lasts(text) > boundMs)
        this.#promises.break(7, text);
    }
  }
}

/** Whether a normal realserver of the service has ever passed each of its checks. */
function hasPassed({ config, members }, checks) {
  return members.some(({ name, isStandby, weight }) => {
    const own = checks.filter(({ service, realserver }) => service === config.name && realserver === name);
    return !isStandby && weight > 0 && own.length > 0 && own.every(({ latencyMs }) => latencyMs !== null);
  });
}

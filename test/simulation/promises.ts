/**
 * Checks the promises at the top of docs/failures.md after each tick. It reads the kernels and the network, and asks no
 * agent for its opinion.
 */
import { ARP_TIMEOUT_MS, type Cluster } from './cluster.ts';
import type { Operator } from './operator.ts';

const TRIAL_LIMIT_MS = 60_000;
/** The supervisor decides at least once a second. */
const REACTION_MS = 2_000;

/** The time bounds, with the formulas of the manual. */
export function computeBounds({ instances, services }) {
  const masterDownMs = 4 * (instances[0]?.advertIntervalMs ?? 0);
  // A tracked script with the default settings runs every second, and must fail twice.
  const {
    intervalMs = 1_000,
    timeoutMs = 1_000,
    retries = 1,
    retryDelayMs = 0,
  } = services[0]?.realservers[0].checks[0].timing ?? {};
  const detectionMs = intervalMs + (1 + retries) * timeoutMs + retries * retryDelayMs;
  return {
    agreeMs: 3_000 + 2 * masterDownMs,
    knowMs: detectionMs + 3_000,
    settleMs: Math.max(2 * detectionMs + 10_000, 10_000 + ARP_TIMEOUT_MS) + 2 * masterDownMs,
  };
}

export class Promises {
  readonly bounds;
  /** The first promise that was broken, as `{promise, text, atMs}`. */
  broken;
  readonly #cluster: Cluster;
  readonly #operator: Operator;
  /** When a fault of any kind last began or ended, and when one did that may move a role or a route. */
  #changedMs = 0;
  #excusedMs = 0;
  #lastInnocent;
  /** Since when each condition has been true, by name. */
  #sinceMs = new Map();
  #nextSinceMs = new Map();
  readonly #claimers = new Map();

  constructor(cluster: Cluster, operator: Operator) {
    this.#cluster = cluster;
    this.#operator = operator;
    this.bounds = computeBounds(cluster.stored.config);
  }

  /** @param innocent - `{promise, text}` for a change that must move nothing */
  recordChange(innocent?) {
    const { nowMs } = this.#cluster.time;
    if (innocent === undefined || this.#mayMove()) this.#excusedMs = nowMs;
    this.#lastInnocent = innocent;
    this.#changedMs = nowMs;
  }

  get quietMs() {
    const { time, listedMs } = this.#cluster;
    return time.nowMs - Math.max(this.#changedMs, this.#operator.changedMs, listedMs);
  }

  check() {
    const cluster = this.#cluster;
    if (
      cluster.directors.some((own) => own.kernel !== undefined && Object.keys(own.processes).length === 1) &&
      this.#mayMove()
    )
      this.recordChange();
    for (const vip of cluster.vips.keys()) {
      if (cluster.settings.kind !== 'bgp') this.#checkOneMaster(vip);
      if (cluster.settings.hasClients) this.#checkServed(vip);
      this.#checkMoves(vip);
      if (cluster.settings.hasPools) this.#checkMembers(vip);
    }
    for (const order of this.#operator.orders) if (!order.isEnding) this.#checkOrder(order);
    for (const [own, trial] of this.#operator.rollouts.trials) this.#checkTrial(own, trial);
    [this.#sinceMs, this.#nextSinceMs] = [this.#nextSinceMs, new Map()];
  }

  #checkOneMaster(vip) {
    const { directors } = this.#cluster;
    const masters = directors.filter((own) => own.holds(vip));
    for (const [index, one] of masters.entries())
      for (const other of masters.slice(index + 1))
        if (this.#cluster.exchanges(one, other))
          this.#limit(this.bounds.agreeMs, 1, `${one.name} and ${other.name} are both MASTER of ${vip}`);
    const isFree = (own) => own.isRunning && !this.#operator.hasOrder('hold', own.name);
    if (masters.length === 0 && directors.some(isFree)) this.#limit(this.bounds.settleMs, 1, `${vip} has no MASTER`);
  }

  /** Without peer sync, a director cannot tell its own failure from one that all directors see. */
  #checkServed(vip) {
    const cluster = this.#cluster;
    if (cluster.isServed(vip)) return;
    const claimers = cluster.directors.filter((own) => cluster.claims(own, vip));
    const unable = claimers.filter((own) => cluster.reachesClients(own) && !this.#canServe(own, vip));
    const isFree = ({ name }) => !['hold', 'withdrawal'].some((kind) => this.#operator.hasOrder(kind, name));
    const able = cluster.directors.find(
      (own) =>
        own.isRunning &&
        this.#canServe(own, vip) &&
        isFree(own) &&
        unable.every((other) => this.#cluster.exchanges(own, other)),
    );
    const isFrozen = claimers.some((own) => !own.isRunning);
    const quietMs = cluster.time.nowMs - Math.max(this.#changedMs, this.#operator.changedMs);
    if (able !== undefined && !isFrozen && !this.#isUpToNeighbours(vip, claimers))
      this.#limit(this.bounds.settleMs, 2, `${vip} is not served, although ${able.name} could serve it`, quietMs);
  }

  /** The members follow from what a director can see now, whatever it has seen before. Fail-open is the exception. */
  #checkMembers(vip) {
    const cluster = this.#cluster;
    const { orders } = this.#operator;
    const knowsOrders = (own) => orders.values().every((order) => order.confirmed.has(own) && !order.isEnding);
    for (const own of cluster.directors.filter((director) => director.isRunning && knowsOrders(director))) {
      for (const { port, realservers, standbys, hasRole } of cluster.vips.get(vip)) {
        const usable = realservers.filter(
          (name) => cluster.works(own, name) && !this.#operator.hasOrder('drain', name),
        );
        const normal = usable.filter((name) => !standbys.includes(name));
        const expected = (normal.length > 0 ? normal : usable).sort().join();
        const found = cluster.listWeighted(own, vip, port).sort().join();
        if (found !== expected && (hasRole || expected !== ''))
          this.#limit(this.bounds.settleMs, 8, `${own.name} sends port ${port} to [${found}], not to [${expected}]`);
      }
    }
  }

  /** Whether the ARP caches decide: a MASTER hears no peer, so it cannot know that they point elsewhere. */
  #isUpToNeighbours(vip, claimers) {
    const cluster = this.#cluster;
    if (cluster.settings.kind === 'bgp') return false;
    const able = claimers.filter((own) => this.#canServe(own, vip));
    const isSplit = able.some((one) => able.some((other) => other !== one && !cluster.exchanges(one, other)));
    const isAlone = (one) => cluster.directors.every((other) => other === one || !cluster.exchanges(one, other));
    const usesStopped = cluster.listNextHops(vip).some((hop) => !hop.isRunning);
    return (isSplit && cluster.settings.kind === 'sync-group') || (usesStopped && able.some(isAlone));
  }

  #checkMoves(vip) {
    const cluster = this.#cluster;
    const { knowMs } = this.bounds;
    const claimers = cluster.directors.filter((own) => cluster.claims(own, vip));
    const before = this.#claimers.get(vip) ?? [];
    this.#claimers.set(vip, claimers);
    const isAble = (own) => own.isRunning && this.#canServe(own, vip) && cluster.forwards(own, vip);
    const able = cluster.directors.filter((own) => isAble(own) && this.#lasts(`${own.name} is able ${vip}`) > knowMs);
    const unable = cluster.directors.filter((own) => this.#knowsFailure(own, vip));
    const [gone, added] = [
      before.filter((own) => !claimers.includes(own)),
      claimers.filter((own) => !before.includes(own)),
    ];
    const isBgp = cluster.settings.kind === 'bgp';
    if (isBgp && cluster.settings.withdraws) this.#checkDeadSite(vip, added);
    const informed = isBgp ? unable.filter((own) => this.#hasHeard(own, able)) : [];
    if (gone.length + added.length === 0) return;
    const victim = (isBgp ? before.filter((own) => claimers.includes(own)) : gone).find((own) => able.includes(own));
    const takers = isBgp ? added.filter((own) => informed.includes(own)) : claimers;
    if (victim !== undefined && takers.length > 0 && takers.every((own) => unable.includes(own)))
      this.#break(3, `${takers[0].name} cannot serve ${vip}, but takes it from ${victim.name}`);
    if (this.#mayMove()) return;
    const names = (list) => list.map(({ name }) => name).join(' and ') || 'no director';
    const move = `${vip} moves from ${names(before)} to ${names(claimers)}`;
    const cause = this.quietMs < this.bounds.settleMs ? this.#lastInnocent : undefined;
    this.#break(
      cause?.promise ?? 6,
      `${move} ${cause === undefined ? 'long after the last fault' : `after: ${cause.text}`}`,
    );
  }

  /** With `on_quorum_loss: withdraw`, a new route takes the clients from another site. */
  #checkDeadSite(vip, added) {
    for (const own of this.#cluster.directors) {
      if (this.#hasFailed(own, vip) && added.includes(own))
        this.#break(3, `${own.name} announces ${vip} again, although it cannot serve and should stay withdrawn`);
    }
  }

  /** Whether a director has had the time to hear one of the others. */
  #hasHeard(own, others) {
    return others.some((other) => this.#cluster.exchanges(own, other)) && this.#lasts(`${own.name} hears`) > 2_000;
  }

  #mayMove() {
    const { time, listedMs, network, settings } = this.#cluster;
    // Without clients, only a takeover can show which side of a lasting cut they would reach.
    if (network.disturbances.size > 0 || (network.cuts.size > 0 && !settings.hasClients)) return true;
    return time.nowMs - Math.max(this.#excusedMs, this.#operator.changedMs, listedMs) <= this.bounds.settleMs;
  }

  /** Whether the director cannot serve, and its checks have had the time to notice. */
  #knowsFailure(own, vip) {
    const cluster = this.#cluster;
    if (!own.isRunning) return false;
    const isEmpty = cluster.vips.get(vip).some(({ port }) => cluster.listWeighted(own, vip, port).length === 0);
    const emptyMs = isEmpty ? this.#lasts(`${own.name} has no weights ${vip}`) : 0;
    return this.#hasFailed(own, vip) || emptyMs > 3_000;
  }

  /** Whether the proxy, or all realservers of a service, have refused the director for the detection time. A pause stops the checks. */
  #hasFailed(own, vip) {
    const isDead = ({ realservers }) => !realservers.some((name) => this.#cluster.works(own, name));
    const causes = {
      realservers: this.#cluster.vips.get(vip).some(isDead),
      proxy: this.#cluster.getProxyState(own) !== 'up',
    };
    const lasting = Object.keys(causes).filter(
      (cause) =>
        causes[cause] &&
        own.processes.supervisor?.state !== 'paused' &&
        this.#lasts(`${own.name} fails ${vip} ${cause}`) > this.bounds.knowMs,
    );
    return lasting.length > 0;
  }

  #checkOrder({ kind, subject, confirmed }) {
    const cluster = this.#cluster;
    const [vip] = cluster.vips.keys();
    const isObeyed = {
      drain: (own) => !cluster.listWeighted(own, vip, 80).includes(subject),
      block: (own) => own.kernel.firewall.blocked.some((network) => network.startsWith(subject)),
      withdrawal: (own) => !cluster.claims(own, vip) && !cluster.listNextHops(vip).includes(own),
    }[kind];
    for (const own of cluster.directors) {
      if (isObeyed === undefined || !own.isRunning || isObeyed(own)) continue;
      const text = `${own.name} ignores the confirmed ${kind} of ${subject}`;
      if (confirmed.has(own)) this.#break(5, text);
      else if (kind !== 'withdrawal' && confirmed.values().some((other) => this.#cluster.exchanges(own, other)))
        this.#limit(this.bounds.agreeMs + 5_000, 5, text);
    }
  }

  #checkTrial(own, trial) {
    const cluster = this.#cluster;
    const hasIt = own.hasConfig(trial.hash);
    // Going back is a change of the configuration like any other.
    if (trial.wasSeen && !hasIt) this.recordChange();
    trial.wasSeen = hasIt;
    if (trial.confirmation === 'answered' && !hasIt) this.#break(7, `${own.name} has lost its confirmed configuration`);
    if (!hasIt || trial.confirmation !== undefined || !own.isRunning) return;
    if (this.#lasts(`${own.name} has a trial`) > REACTION_MS && cluster.time.nowMs - trial.aliveMs > TRIAL_LIMIT_MS)
      this.#break(7, `${own.name} stays on an unconfirmed configuration`);
    if (trial.hasTypo && trial.wasAble) this.#checkRefusals(own);
  }

  #checkRefusals(own) {
    const cluster = this.#cluster;
    for (const [vip, [{ port }]] of cluster.vips) {
      const text = `${own.name} refuses the clients of ${vip} because of an unconfirmed configuration`;
      const isEmpty = cluster.claims(own, vip) && cluster.listWeighted(own, vip, port).length === 0;
      if (isEmpty && this.#canServe(own, vip) && this.#lasts(text) > REACTION_MS) this.#break(7, text);
    }
  }

  #canServe(own, vip) {
    const isUsable = (name) => this.#cluster.works(own, name) && !this.#operator.hasOrder('drain', name);
    const hasQuorum = ({ realservers }) => realservers.some(isUsable);
    const hasProxy = this.#cluster.getProxyState(own) === 'up';
    return hasProxy && this.#cluster.reachesClients(own) && this.#cluster.vips.get(vip).every(hasQuorum);
  }

  /** Returns for how long this has been called at every tick with the same name. */
  #lasts(name) {
    const { nowMs } = this.#cluster.time;
    const sinceMs = this.#sinceMs.get(name) ?? nowMs;
    this.#nextSinceMs.set(name, sinceMs);
    return nowMs - sinceMs;
  }

  /** A time bound starts again with each fault. */
  #limit(boundMs, promise, text, quietMs = this.quietMs) {
    if (Math.min(this.#lasts(text), quietMs) > boundMs)
      this.#break(promise, `${text}, for more than ${boundMs / 1_000} s`);
  }

  #break(promise, text) {
    this.broken ??= { promise, text, atMs: this.#cluster.time.nowMs };
  }
}

/**
 * Checks the promises of docs/reference/promises.md after each tick. It reads the kernels and the network, and asks no
 * agent for its opinion. traffic.ts and the files *-promises.ts check the others.
 */
import { selectDirectorConfig } from '../../src/model/config/per-director.ts';
import { ARP_TIMEOUT_MS, type Cluster } from './cluster.ts';
import { CommandPromises } from './command-promises.ts';
import { findName, Orders } from './orders.ts';
import { measureChecks, readConfig } from './services.ts';
import { Traffic } from './traffic.ts';
import { TrialPromises } from './trial-promises.ts';
import { WriterPromises } from './writer-promises.ts';

/** These requests change nothing. */
const READS = /^GET |^POST \/v1\/(probe|checks\/run) /;

/** The time bounds, with the formulas of the manual. */
export function computeBounds(config) {
  const settings = [...config.instances, ...(config.bgp?.announcements ?? [])].flatMap((own) => [
    own,
    ...Object.values(own.perDirector ?? {}),
  ]);
  const findLongest = (read) => Math.max(0, ...settings.map((own) => read(own) ?? 0));
  const masterDownMs = 4 * findLongest((own) => own.advertIntervalMs);
  const processes = settings.flatMap(({ track }) => track.processes ?? []);
  const detectionMs = Math.max(
    measureChecks(config),
    ...processes.flatMap((own) => [own.delayMs + 1_000, own.forkDelayMs + 1_000]),
  );
  const delayMs = findLongest((own) => own.preemptDelayMs) + findLongest((own) => own.startAfter.linkUpMs);
  return {
    detectionMs,
    agreeMs: 3_000 + 2 * masterDownMs,
    knowMs: detectionMs + 3_000,
    settleMs: Math.max(2 * detectionMs + 10_000, 10_000 + ARP_TIMEOUT_MS) + 2 * masterDownMs + delayMs,
  };
}

export class Promises {
  /** The largest of all configurations so far. */
  readonly bounds;
  readonly traffic: Traffic;
  readonly commands: CommandPromises;
  readonly orders: Orders;
  /** The faults that have begun and not ended. */
  readonly faults = new Set();
  /** The first promise that was broken, as `{promise, text, atMs}`. */
  broken;
  readonly #cluster: Cluster;
  readonly #trials: TrialPromises;
  readonly #writers: WriterPromises;
  /** When a fault of any kind last began or ended, and when one did that may move a role or a route. */
  #changedMs = 0;
  #excusedMs = 0;
  #lastInnocent;
  #hashes;
  /** Since when each condition has been true, by name. */
  #sinceMs = new Map();
  #nextSinceMs = new Map();
  readonly #claimers = new Map();
  /** When each director last gave up each VIP while another one kept it. */
  readonly #concededMs = new Map();
  readonly #strictMs = new Map();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.orders = new Orders(cluster);
    this.bounds = computeBounds(cluster.stored.config);
    this.traffic = new Traffic(cluster, this);
    this.traffic.check();
    this.#trials = new TrialPromises(cluster, this);
    this.#writers = new WriterPromises(cluster, this);
    this.commands = new CommandPromises(cluster, this);
    cluster.onRequest = (...request) => this.#noteRequest(...request);
    cluster.onHostChange = (own) => {
      this.#trials.forget(own);
      this.recordChange();
    };
    cluster.onTopology = (config) => {
      for (const [name, ms] of Object.entries(computeBounds(config)))
        this.bounds[name] = Math.max(this.bounds[name], ms);
    };
  }

  #noteRequest(own, request, lvsctl) {
    if (READS.test(request)) return undefined;
    const [, path] = request.split(' ', 2);
    lvsctl.countChange(request);
    this.recordChange();
    const body = path === '/v1/hold' ? JSON.parse(request.split('\r\n\r\n')[1]) : {};
    // A hold that nobody releases lets a director preempt when it expires.
    if (body.forMs) this.#cluster.time.after(body.forMs - 1, () => own.savedHolds.length > 0 && this.recordChange());
    this.commands.noteRequest(own, body.owner ? `${body.owner} ${body.instance ?? null}` : path, lvsctl);
    return this.#trials.noteRequest(own, path, request);
  }

  /** Whether each director could serve each of its services with this configuration, if its hosts were prepared. */
  canServeAll({ config }) {
    return this.#cluster.directors.every((own) => {
      const { services, hasTrackerTypo } = readConfig({
        config: selectDirectorConfig(config, own.name),
        self: own.name,
      });
      const toPrepared = (member) => ({ ...member, isCheckedViaVip: false });
      const isUsable = (member) => member.weight > 0 && this.#cluster.passes(own, toPrepared(member));
      const weigh = ({ members }) => members.filter(isUsable).reduce((sum, { weight }) => sum + weight, 0);
      const hasQuorum = (service) => weigh(service) >= service.config.quorum.weight + service.config.quorum.hysteresis;
      return !hasTrackerTypo && services.every(hasQuorum);
    });
  }

  /** Whether a failure that all directors see has the same effect on each of them, and must move nothing. */
  get areDirectorsAlike() {
    const { directors, topology } = this.#cluster;
    return (
      !directors.some(({ setup }) => setup.hasStrictTracker || setup.withdraws) &&
      !JSON.stringify(topology).includes('per_director')
    );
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
    return time.nowMs - Math.max(this.#changedMs, this.orders.changedMs, listedMs);
  }

  check() {
    const cluster = this.#cluster;
    if (
      cluster.directors.some((own) => own.kernel !== undefined && Object.keys(own.processes).length === 1) &&
      this.#mayMove()
    )
      this.recordChange();
    // The end of a trial is a change of the configuration like any other.
    const hashes = cluster.directors.map(({ stored }) => stored.hash).join();
    if (hashes !== (this.#hashes ?? hashes)) this.recordChange();
    this.#hashes = hashes;
    for (const vip of cluster.vips) {
      if (cluster.settings.kind !== 'bgp') this.#checkOneMaster(vip);
      if (cluster.settings.hasClients) this.#checkServed(vip);
      this.#checkMoves(vip);
    }
    this.traffic.check();
    for (const order of this.orders.all) if (!order.isEnding) this.#checkOrder(order);
    this.#trials.check();
    this.#writers.check();
    this.commands.check();
    [this.#sinceMs, this.#nextSinceMs] = [this.#nextSinceMs, new Map()];
  }

  #checkOneMaster(vip) {
    const { directors } = this.#cluster;
    const masters = directors.filter((own) => own.holds(vip));
    for (const [index, one] of masters.entries())
      for (const other of masters.slice(index + 1))
        if (this.#cluster.exchanges(one, other))
          this.#limit(this.bounds.agreeMs, 1, `${one.name} and ${other.name} are both MASTER of ${vip}`);
    const isFree = (own) => own.isRunning && !this.orders.has('hold', own.name) && !this.#mayBeInFault(own);
    if (masters.length === 0 && directors.some(isFree)) this.#limit(this.bounds.settleMs, 1, `${vip} has no MASTER`);
  }

  /** Without peer sync, a director cannot tell its own failure from one that all directors see. */
  #checkServed(vip) {
    const cluster = this.#cluster;
    if (cluster.isServed(vip) || cluster.directors.some((own) => this.#mayBeInFault(own))) return;
    const claimers = cluster.directors.filter((own) => cluster.claims(own, vip));
    const unable = claimers.filter((own) => cluster.reachesClients(own) && !this.#canServe(own, vip));
    const isFree = (own) => !this.orders.has('hold', own.name) && !own.isWithdrawn;
    const able = cluster.directors.find(
      (own) =>
        own.isRunning &&
        this.#canServe(own, vip) &&
        isFree(own) &&
        this.#isKnownToServe(own, vip) &&
        unable.every((other) => this.#cluster.exchanges(own, other)),
    );
    const isFrozen = claimers.some((own) => !own.isRunning);
    const quietMs = cluster.time.nowMs - Math.max(this.#changedMs, this.orders.changedMs);
    if (able !== undefined && !isFrozen && !this.#isUpToNeighbours(vip, claimers))
      this.#limit(this.bounds.settleMs, 2, `${vip} is not served, although ${able.name} could serve it`, quietMs);
  }

  /** A tracker that causes FAULT or changes the priority decides about the roles, as the topology asks. */
  #mayBeInFault(own) {
    const cluster = this.#cluster;
    if (!own.knowsAddresses) return true;
    const { hasStrictTracker, hasTrackerTypo, services } = own.setup;
    const isWell = ({ members }) => members.every((member) => cluster.passes(own, { ...member, hasRole: false }));
    if (
      hasStrictTracker &&
      (hasTrackerTypo ||
        cluster.getProxyState(own) !== 'up' ||
        !services.every((service) => isWell(service) && this.#weigh(own, service) >= service.config.quorum.weight))
    )
      this.#strictMs.set(own, cluster.time.nowMs);
    return cluster.time.nowMs - this.#strictMs.get(own) < this.bounds.knowMs;
  }

  /** With `only_when_master`, a BACKUP runs no checks. */
  #isKnownToServe(own, vip) {
    return this.#cluster.claims(own, vip) || !own.listServices(vip).some(({ config }) => config.onlyWhenMaster);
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
    const able = cluster.directors.filter((own) => isAble(own) && this.lasts(`${own.name} is able ${vip}`) > knowMs);
    const unable = cluster.directors.filter((own) => this.#knowsFailure(own, vip));
    const [gone, added] = [
      before.filter((own) => !claimers.includes(own)),
      claimers.filter((own) => !before.includes(own)),
    ];
    const isBgp = cluster.settings.kind === 'bgp';
    if (isBgp) this.#checkDeadSite(vip, added);
    const informed = isBgp ? unable.filter((own) => this.#hasHeard(own, able)) : [];
    if (gone.length + added.length === 0) return;
    const victim = (isBgp ? before.filter((own) => claimers.includes(own)) : gone).find((own) => able.includes(own));
    const takers = isBgp ? added.filter((own) => informed.includes(own)) : claimers;
    const isChosen = cluster.directors.filter((own) => this.#mayBeInFault(own)).length > 0;
    if (!isChosen && victim !== undefined && takers.length > 0 && takers.every((own) => unable.includes(own)))
      this.break(3, `${takers[0].name} cannot serve ${vip}, but takes it from ${victim.name}`);
    if (this.#isRetry(vip, gone, added) || this.#mayMove()) return;
    const names = (list) => list.map(({ name }) => name).join(' and ') || 'no director';
    const move = `${vip} moves from ${names(before)} to ${names(claimers)}`;
    const cause = this.quietMs < this.bounds.settleMs ? this.#lastInnocent : undefined;
    this.break(
      cause?.promise ?? 6,
      `${move} ${cause === undefined ? 'long after the last fault' : `after: ${cause.text}`}`,
    );
  }

  /** A preemption that the MASTER has ignored is repeated after five minutes. */
  #isRetry(vip, gone, added) {
    const { time, settings } = this.#cluster;
    if (added.length === 0) for (const { name } of gone) this.#concededMs.set(`${name} ${vip}`, time.nowMs);
    const isDue = ({ name }) => Math.abs(time.nowMs - this.#concededMs.get(`${name} ${vip}`) - 305_000) < 10_000;
    if (!settings.preempts || !added.some(isDue)) return false;
    this.recordChange();
    return true;
  }

  /** With `on_quorum_loss: withdraw`, a new route takes the clients from another site. */
  #checkDeadSite(vip, added) {
    for (const own of this.#cluster.directors) {
      if (this.#hasFailed(own, vip) && own.setup.withdraws && added.includes(own))
        this.break(3, `${own.name} announces ${vip} again, although it cannot serve and should stay withdrawn`);
    }
  }

  /** Whether a director has had the time to hear one of the others. */
  #hasHeard(own, others) {
    return others.some((other) => this.#cluster.exchanges(own, other)) && this.lasts(`${own.name} hears`) > 2_000;
  }

  #mayMove() {
    const { time, listedMs, network, settings } = this.#cluster;
    // Without clients, only a takeover can show which side of a lasting cut they would reach.
    if (network.disturbances.size > 0 || (network.cuts.size > 0 && !settings.hasClients)) return true;
    return time.nowMs - Math.max(this.#excusedMs, this.orders.changedMs, listedMs) <= this.bounds.settleMs;
  }

  /** Whether the director cannot serve, and its checks have had the time to notice. */
  #knowsFailure(own, vip) {
    const cluster = this.#cluster;
    if (!own.isRunning) return false;
    const isEmpty = own
      .listServices(vip)
      .some((service) => !service.config.onlyWhenMaster && cluster.listServing(own, service).length === 0);
    const emptyMs = isEmpty ? this.lasts(`${own.name} has no weights ${vip}`) : 0;
    return this.#hasFailed(own, vip) || emptyMs > 3_000;
  }

  /**
   * Whether the proxy, or all realservers of a service, have refused the director for the detection time. A pause stops
   * the checks. For a service with a role, the time starts again with a new primary, which may only just have failed.
   */
  #hasFailed(own, vip) {
    const isDead = ({ config, members }) =>
      !config.onlyWhenMaster && !members.some((member) => this.#cluster.passes(own, member));
    const dead = own.listServices(vip).filter(isDead);
    const primary = dead.every(({ members }) => members.some(({ hasRole }) => hasRole)) && this.#cluster.primary;
    const causes = {
      realservers: dead.length > 0,
      proxy: this.#cluster.getProxyState(own) !== 'up',
    };
    const lasting = Object.keys(causes).filter(
      (cause) =>
        causes[cause] &&
        own.processes.supervisor?.state !== 'paused' &&
        this.lasts(`${own.name} fails ${vip} ${cause} ${cause === 'realservers' && primary}`) > this.bounds.knowMs,
    );
    return lasting.length > 0;
  }

  #checkOrder(order) {
    const { kind, subject, confirmed } = order;
    const cluster = this.#cluster;
    const [vip] = cluster.vips;
    // A drain ends when its realserver leaves the topology for good.
    order.isVoid ||= kind === 'drain' && cluster.directors.some((own) => !own.isOnTrial && !findName(own, subject));
    if (order.isVoid) return;
    const isObeyed = {
      drain: (own) =>
        !own.setup.services.some((service) =>
          cluster.listServing(own, service).some(({ machine }) => machine === subject),
        ),
      block: (own) => own.kernel.firewall.blocked.some((network) => network.startsWith(subject)),
      withdrawal: (own) => !cluster.claims(own, vip) && !cluster.listNextHops(vip).includes(own),
    }[kind];
    for (const own of cluster.directors) {
      if (isObeyed === undefined || !own.isRunning || isObeyed(own)) continue;
      const text = `${own.name} ignores the confirmed ${kind} of ${subject}`;
      if (confirmed.has(own)) this.break(5, text);
      else if (kind !== 'withdrawal' && confirmed.values().some((other) => this.#cluster.exchanges(own, other)))
        this.#limit(this.bounds.agreeMs + 5_000, 5, text);
    }
  }

  #canServe(own, vip) {
    const { vips, hasTrackerTypo } = own.setup;
    const hasProxy = this.#cluster.getProxyState(own) === 'up' && !hasTrackerTypo;
    const hasQuorums = own.listServices(vip).every((service) => this.hasQuorum(own, service));
    const hasReturnPath =
      this.#cluster.settings.kind !== 'sync-group' || this.#cluster.network.connects(own.name, 'realservers', 'eth2');
    return hasProxy && hasQuorums && hasReturnPath && vips.includes(vip) && this.#cluster.reachesClients(own);
  }

  hasQuorum(own, service) {
    const { weight, hysteresis } = service.config.quorum;
    return this.#weigh(own, service) >= weight + hysteresis;
  }

  /** Returns the total weight of the realservers that could serve. */
  #weigh(own, { members }) {
    const isDrained = ({ machine, name }) => this.orders.has('drain', machine) || own.isDrained(name);
    const isUsable = (member) => this.#cluster.passes(own, member) && !isDrained(member);
    return members.reduce((sum, member) => sum + (isUsable(member) ? member.weight : 0), 0);
  }

  /** Returns for how long this has been called at every tick with the same name. */
  lasts(name) {
    const { nowMs } = this.#cluster.time;
    const sinceMs = this.#sinceMs.get(name) ?? nowMs;
    this.#nextSinceMs.set(name, sinceMs);
    return nowMs - sinceMs;
  }

  /** A time bound starts again with each fault. */
  #limit(boundMs, promise, text, quietMs = this.quietMs) {
    if (Math.min(this.lasts(text), quietMs) > boundMs)
      this.break(promise, `${text}, for more than ${boundMs / 1_000} s`);
  }

  break(promise, text) {
    this.broken ??= { promise, text, atMs: this.#cluster.time.nowMs };
  }
}

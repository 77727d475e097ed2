/** Checks promises 12 to 16 of docs/reference/promises.md, about commands and self-drains. It judges from the clients and the hosts. */
import { EXIT } from '../../src/controller/output/exit-code.ts';
import type { Cluster } from './cluster.ts';
import { findName, OWNER } from './orders.ts';

/** With `--max-fail=1` and `--undo`, `maintain` may run into four health timeouts of 5 minutes each. */
const LONGEST_RUN_MS = 1_500_000;
/** These commands say nothing about the service as a whole. */
const UNVERIFIED = ['drain', 'undrain', 'plan'];

export class CommandPromises {
  /** The runs that have not ended. */
  readonly running = new Set();
  readonly #cluster: Cluster;
  readonly #promises;
  /** A topology can be unable to serve from the start. Such a service counts as not started yet. */
  readonly #hasServed: boolean;
  /** When a fault last began or ended. */
  #faultMs: number | undefined;
  #hasCommand = false;
  #hasSelfDrain = false;
  #failingMs: number | undefined;
  /** The run that has last sent each request to each director. A hold goes by its owner and instance. */
  readonly #senders = new Map();
  readonly #maintained = new Set();
  /**
   * The services that have had a realserver, by director. A new one has no clients before that, and one with
   * `only_when_master` starts anew on each MASTER.
   */
  #started;
  /** Since when each host with a release that has crashed is down. */
  readonly #crashedMs = new Map();

  constructor(cluster: Cluster, promises) {
    this.#cluster = cluster;
    this.#promises = promises;
    this.#hasServed = promises.canServeAll(cluster.stored) && cluster.findFailure() === undefined;
    this.#started = this.#listServices(() => true);
    cluster.onArpLeak = ({ name }) => promises.break(14, `${name} answers ARP for a VIP`);
    cluster.onWork = (host) => {
      this.#crashedMs.delete(host);
      if (host.hasSessions && this.#isFaultless)
        promises.break(14, `the work on ${host.name} ends sessions of clients`);
    };
    cluster.onCrash = (host) => {
      this.#crashedMs.set(host, cluster.time.nowMs);
      this.noteFault();
      promises.recordChange();
    };
  }

  get #isFaultless() {
    return this.#hasServed && this.#faultMs === undefined;
  }

  noteFault() {
    this.#faultMs = this.#cluster.time.nowMs;
    for (const lvsctl of this.running) lvsctl.isDisturbed = true;
  }

  /** A command cannot foresee a self-drain, so the two together count as a fault. */
  noteSelfDrain() {
    this.#hasSelfDrain = true;
    if (this.#hasCommand) this.noteFault();
  }

  /** Call this when an agent treats a realserver as failed. */
  checkNoFault(text) {
    const hasTypo = this.#cluster.directors.some(({ setup }) => setup.hasCheckTypo);
    if (this.#hasSelfDrain && this.#isFaultless && !hasTypo) this.#promises.break(16, `${text}, after its own drain`);
  }

  noteRequest({ name }, path, lvsctl) {
    this.#senders.set(`${name} ${path}`, lvsctl);
  }

  watch(lvsctl) {
    const { time } = this.#cluster;
    const { orders, faults } = this.#promises;
    this.running.add(lvsctl);
    this.#hasCommand = true;
    if (this.#hasSelfDrain) this.noteFault();
    for (const own of this.running) own.isDisturbed ||= this.running.size > 1 || faults.size > 1;
    if (lvsctl.job.ends) orders.forget(...lvsctl.job.ends);
    // `undrain` also ends the drain of a maintenance, as an operator may need in an emergency.
    if (lvsctl.argv[0] === 'undrain' && this.#maintained.has(lvsctl.job.ends?.[1])) this.noteFault();
    for (const [, { name }] of lvsctl.hosts) this.#maintained.add(name);
    const cancel = time.after(LONGEST_RUN_MS, () => this.#break(15, lvsctl, 'does not end'));
    lvsctl.process.onExit(() => {
      cancel();
      this.running.delete(lvsctl);
      if (lvsctl.exitCode === undefined) return;
      if (lvsctl.exitCode === EXIT.unexpected) this.#break(15, lvsctl, 'ends with an unexpected error');
      if (lvsctl.exitCode === EXIT.success) this.#checkSuccess(lvsctl);
      const leftover = this.#findLeftover(lvsctl);
      if (leftover) this.#break(13, lvsctl, `exits with ${lvsctl.exitCode}, and leaves ${leftover} unreported`);
    });
  }

  checkClients() {
    this.#started = this.#listServices((key, hasTargets) => this.#started.has(key) || hasTargets());
    const failure = this.#isFaultless && this.#findFailure();
    if (!failure) return;
    if (this.#hasSelfDrain) this.#promises.break(16, `${failure}, although realservers have only drained themselves`);
    else this.#promises.break(14, `${failure}, although only commands have run`);
  }

  check() {
    this.checkClients();
    this.#failingMs = this.#findFailure() && (this.#failingMs ?? this.#cluster.time.nowMs);
    for (const lvsctl of this.running) lvsctl.wasDone ||= lvsctl.job.isDone?.(lvsctl);
  }

  /** Even a maintenance that is refused returns the hosts whose work an earlier run has finished. */
  checkRefusal(lvsctl) {
    const [name] =
      lvsctl.hosts.find(([name, { work }]) => {
        const isDrained = this.#listDrains(lvsctl).includes(name);
        return isDrained && work.record?.command === lvsctl.job.command && work.record.status === 0;
      }) ?? [];
    if (name !== undefined) this.#break(15, lvsctl, `does not return ${name}, whose work has succeeded`);
  }

  /** A topology without weights has turned its service off. A new writer waits until the peers have left the old one. */
  #findFailure() {
    return this.#cluster.findFailure(
      (own, { id, members, config }) =>
        this.#started.has(`${own.name} ${id}`) &&
        members.some(({ weight }) => weight > 0) &&
        !(own.answers && own.getHealth(config.name)?.writer?.awaits === 'peers'),
    );
  }

  #listServices(isWanted) {
    const keys = this.#cluster.directors.flatMap((own) =>
      own.setup.services.flatMap((service) => {
        const key = `${own.name} ${service.id}`;
        if (service.config.onlyWhenMaster && !this.#cluster.claims(own, service.vip)) return [];
        return isWanted(key, () => this.#cluster.listTargets(own, service).length > 0) ? key : [];
      }),
    );
    return new Set(keys);
  }

  #checkSuccess(lvsctl) {
    const { job, hosts, isDisturbed, wasDone } = lvsctl;
    const failure = this.#findKnownFailure(lvsctl);
    if (failure) this.#break(12, lvsctl, `reports success, but ${failure}`);
    // A fault, another operator or a preemption that it has warned of may have taken the result back since.
    const mayBeUndone = isDisturbed || /warning: \S+ can take .* because it preempts/.test(lvsctl.output);
    if (job.isDone?.(lvsctl) === false && !(mayBeUndone && wasDone))
      this.#break(12, lvsctl, 'reports success, but has not done its work');
    for (const [name, host] of hosts)
      if (host.release?.flaw === 'crashes' && this.#isKnown(this.#crashedMs.get(host) ?? Infinity))
        this.#break(12, lvsctl, `reports success, but the release on ${name} has crashed`);
    if (job.order && !isDisturbed) this.#promises.orders.remember(...job.order);
  }

  /** Returns why clients fail, if the command says that they are served and could know better. */
  #findKnownFailure({ argv: [command], stdout, isDisturbed }) {
    const claimsService = command === 'status' ? JSON.parse(stdout).verification.passed : !UNVERIFIED.includes(command);
    const isOld = this.#isKnown(this.#faultMs ?? -Infinity) && (!isDisturbed || this.#isKnown(this.#failingMs));
    return this.#hasServed && claimsService && !this.#cluster.isBlind && isOld && this.#findFailure();
  }

  /** Whether the health checks have had the time to notice what began then. */
  #isKnown(sinceMs) {
    return this.#cluster.time.nowMs - sinceMs > this.#promises.bounds.knowMs;
  }

  #findLeftover(lvsctl) {
    const { exitCode, output, argv } = lvsctl;
    const isLocked = ({ locks }) =>
      locks.values().some(({ session }) => session.lvsctl === lvsctl && session.wasIntact);
    const locked = this.#cluster.hosts.find(isLocked);
    if (locked) return `a lock on ${locked.name}`;
    const isUnreported = (pattern) => exitCode === EXIT.success || !new RegExp(pattern).test(output);
    // A run that succeeds has returned its own hosts. It may only name others, and those that someone else has drained.
    const [drained] = this.#listDrains(lvsctl).filter((name) => {
      // Another operator may have renamed the host since this run lost its lock.
      const isSame = ([, host]) => this.#cluster.directors.some((own) => findName(own, host.name) === name);
      const hint = new RegExp(`lvsctl undrain (${name}|${lvsctl.hosts.find(isSame)?.[0] ?? name})\\b`);
      const isTakenOver = this.#listOverrides().some((own) => own.realserver === name && own.owner === OWNER);
      return lvsctl.hosts.some(([own]) => own === name) && !isTakenOver ? isUnreported(hint) : !hint.test(output);
    });
    if (drained) return `a drain of ${drained}`;
    const claimsAll = ['apply', 'rollback'].includes(argv[0]) && exitCode === EXIT.success && !lvsctl.isDisturbed;
    for (const own of this.#cluster.directors.filter(({ answers }) => answers)) {
      const hasSent = (path) => this.#senders.get(`${own.name} ${path}`) === lvsctl;
      const isHeld = own.savedHolds.some(
        ({ owner, instance }) => hasSent(`${owner} ${instance}`) || (claimsAll && owner === 'lvsctl apply'),
      );
      if (isHeld && isUnreported(`${own.name}: .*BACKUP`)) return `a hold on ${own.name}`;
      const isWithdrawn = hasSent('/v1/withdraw') && own.isWithdrawn;
      if (isWithdrawn && !output.includes(`lvsctl announce ${own.name}`)) return `a withdrawal of ${own.name}`;
    }
    return undefined;
  }

  /** Lists the realservers that this run of `maintain` has drained or was to return. */
  #listDrains(lvsctl) {
    const { command } = lvsctl.job;
    if (command === undefined || !lvsctl.hadLock) return [];
    return this.#listOverrides().flatMap(({ realserver, reason }) => (reason?.endsWith(command) ? realserver : []));
  }

  #listOverrides() {
    return this.#cluster.directors.flatMap((own) => (own.answers ? own.overrides : []));
  }

  #break(promise, { argv }, text) {
    this.#promises.break(promise, `lvsctl ${argv.join(' ')} ${text}`);
  }
}

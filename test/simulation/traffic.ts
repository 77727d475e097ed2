/**
 * Checks promises 8 to 11 of docs/reference/promises.md, which say where a director sends its clients. It runs after each tick and
 * after each change of a kernel's table. It asks an agent only for its drains, its fail-open and its flap counts.
 */
import type { Cluster } from './cluster.ts';
import { NOBODY } from './site.ts';

/** The table follows a result or an order within this time. */
const REACTION_MS = 600;
const HASHING = ['sh', 'mh', 'dh'];

export class Traffic {
  /** Whether every table is as it should be, or is not judged. */
  isSettled = false;
  readonly #cluster: Cluster;
  readonly #promises;
  /** What is known about each service, by kernel and service. */
  readonly #records = new WeakMap();
  #hasStarted = false;

  constructor(cluster: Cluster, promises) {
    this.#cluster = cluster;
    this.#promises = promises;
    cluster.onTableChange = (own) => {
      this.#checkDirector(own);
      promises.commands.checkClients();
    };
    cluster.onCommand = (own, { environment }) => this.#checkCommand(own, environment);
    cluster.onFlush = (...flush) => this.#checkFlush(...flush);
  }

  check() {
    const records = this.#cluster.directors.flatMap((own) => (own.kernel ? this.#checkDirector(own) : []));
    this.#hasStarted = true;
    this.isSettled = records.every(({ isPending }) => !isPending);
    const steady = records.filter((own) => own.steady !== undefined && HASHING.includes(own.service.config.scheduler));
    for (const [one, ...others] of Map.groupBy(steady, describeHashInputs).values()) {
      const other = others.find((own) => describeOrder(own) !== describeOrder(one));
      if (other !== undefined)
        this.#promises.break(
          8,
          `${one.own.name} hashes ${one.service.id} to ${describeOrder(one)}, and ${other.own.name} to ${describeOrder(other)}`,
        );
    }
  }

  #checkDirector(own) {
    const before = this.#records.get(own.kernel);
    const records = own.setup.services.flatMap((service) => {
      const table = service.kernelKeys.map((key) => own.kernel.ipvs.list(key)?.map(({ destination }) => destination));
      if (table.includes(undefined)) return [];
      const record = before?.get(service.id) ?? { own, changedMs: this.#cluster.time.nowMs, members: new Map() };
      Object.assign(record, { service, table });
      this.#checkService(own, record);
      return record;
    });
    this.#records.set(own.kernel, new Map(records.map((record) => [record.service.id, record])));
    return records;
  }

  #checkService(own, record) {
    const { service, table } = record;
    const { time } = this.#cluster;
    const { detectionMs } = this.#promises.bounds;
    const states = service.members.map((member) => this.#observe(own, record, member));
    const sorry =
      service.sorry &&
      this.#cluster.passes(own, service.sorry) &&
      !states.some(({ member, isDrained }) => isDrained && member.address === service.sorry.address);
    const leaders = this.#listLeaders(own, service);
    this.#trackCauses(own, record, [sorry, ...states.map(({ causes }) => causes).sort(), ...leaders].join());
    if (leaders.length > 0) record.steady = undefined;
    const found = [...new Set(table.map(describeWeights))].join(' or ');
    if (record.steady !== undefined && found !== record.steady)
      this.#promises.break(
        9,
        `${own.name} changes ${service.id} from [${record.steady}] to [${found}] without a cause`,
      );
    const expected = own.answers
      ? listExpected(own, service, states, sorry, this.#findWriter(own, service))
      : undefined;
    const calmMs = time.nowMs - record.changedMs;
    // Fail-open depends on earlier results, but is as steady as they are.
    const isOpen = own.answers && states.some(({ isFailOpen }) => isFailOpen) && states.every(({ isGood }) => !isGood);
    if ((found === expected && calmMs >= detectionMs) || (isOpen && calmMs >= detectionMs + service.config.slowStartMs))
      record.steady = found;
    record.isPending = expected !== undefined && found !== expected;
    const { failBack, slowStartMs } = service.config;
    const boundMs = this.#promises.bounds.settleMs + (failBack?.afterMs ?? 0) + slowStartMs;
    if (record.isPending && calmMs > boundMs)
      this.#promises.break(
        8,
        `${own.name} sends ${service.id} to [${found}], not to [${expected}], for more than ${boundMs / 1_000} s`,
      );
    // A realserver that is also the sorry server has one entry for both.
    for (const state of states.filter(({ member }) => member.address !== service.sorry?.address)) {
      this.#checkGain(own, service, state);
      this.#checkKnown(own, service, state);
    }
  }

  /** A director without clients joins the fail-back of one that uses the standbys, so that one's results count too. */
  #listLeaders(own, { id, vip, config }) {
    const cluster = this.#cluster;
    // The writer depends on all directors, and writer-promises.ts checks that it stays.
    if (config.oneWriter)
      return cluster.directors.map((other) =>
        [
          cluster.claims(other, vip),
          cluster.exchanges(own, other),
          this.#findWriter(other, { id, vip, config }),
        ].join(),
      );
    if (config.failBack === undefined || cluster.claims(own, vip)) return [];
    return cluster.directors.flatMap((other) => {
      const service = cluster.claims(other, vip) && other.setup.services.find((its) => its.id === id);
      if (!service || !cluster.listServing(other, service).some(({ isStandby }) => isStandby)) return [];
      return service.members.map((member) => cluster.passes(other, member) && !other.isDrained(member.name));
    });
  }

  /** Returns the machine that a director must use if it can: that of a peer with clients, or else its own. */
  #findWriter(own, { id, vip, config }) {
    const cluster = this.#cluster;
    const peers = cluster.directors.filter((other) => other !== own && cluster.exchanges(own, other));
    const leaders = config.oneWriter ? [...peers.filter((other) => cluster.claims(other, vip)), own, ...peers] : [];
    const [writer] = leaders.flatMap((other) => {
      const sharing = other.setup.databases.find((services) => services.some((its) => its.id === id)) ?? [];
      return sharing.flatMap((service) => cluster.listServing(other, service));
    });
    return writer?.machine;
  }

  /** Notes when the last cause for a change of the weights arose. */
  #trackCauses(own, record, inputs) {
    const [{ nowMs }, { meaning }] = [this.#cluster.time, record.service];
    // A stopped agent reacts later to what has just happened.
    if (inputs === record.inputs && meaning === record.meaning && (own.answers || record.steady !== undefined)) return;
    // Nothing is under way in a cluster that has just started.
    const changedMs = this.#hasStarted ? nowMs : nowMs - this.#promises.bounds.detectionMs;
    Object.assign(record, { inputs, meaning, changedMs, steady: undefined });
  }

  /** Updates what is known about a realserver. */
  #observe(own, { service, table, members, inputs }, member) {
    const cluster = this.#cluster;
    const { nowMs } = cluster.time;
    const weight = Math.max(0, ...table.flat().map((found) => (found.address === member.address ? found.weight : 0)));
    const state = members.get(member.address) ?? { weight: inputs === undefined ? weight : 0, troubleMs: -Infinity };
    members.set(member.address, state);
    const [works, hasRole] = [cluster.works(own, member.machine), cluster.hasRole(member)];
    const isGood = cluster.passes(own, member);
    const isDrained =
      own.isDrained(member.name, service.config.name) ||
      own.findSelfDrain(service.config.name, member.name)?.isNeeded === false;
    if (!works || !hasRole) state.troubleMs = nowMs;
    state.failingMs = isGood ? undefined : (state.failingMs ?? nowMs);
    if (!isGood) state.failedMs = nowMs;
    if (weight > 0) state.servedMs = nowMs;
    return Object.assign(state, {
      member,
      isGood,
      causes: [member.address, isGood, isDrained, works, hasRole].join(),
      isDrained,
      isFailOpen: own.getHealth(service.config.name)?.failOpen.open?.held.has(member.label) === true,
      hasGained: state.weight === 0 && weight > 0,
      weight,
    });
  }

  #checkGain(own, { id }, state) {
    const { member, weight, hasGained, isFailOpen, isGood } = state;
    // A realserver that serves when it gets a role check is presumed to have the role.
    state.isPresumed ||= weight > 0 && !member.hasRole;
    if (isGood) state.isResetEarly = false;
    if (!hasGained) return;
    const text = `${own.name} sends ${id} to ${member.machine}`;
    const mayHaveRole = state.isPresumed || this.#cluster.hasRole(member) || own.kernel.roleHolders.has(member.machine);
    if (!mayHaveRole) this.#promises.break(10, `${text}, which has never had the role`);
    if (isFailOpen && state.isResetEarly)
      this.#promises.break(11, `${text} in fail-open, but has just reset its sessions`);
  }

  #checkKnown(own, service, state) {
    const { member, weight, isFailOpen, isDrained } = state;
    const { nowMs } = this.#cluster.time;
    const text = `${own.name} sends ${service.id} to ${member.machine}`;
    const results = member.probes.flatMap((key) => own.kernel.probes.get(key) ?? []);
    // After a restart, only the table shows that a realserver is down.
    for (const { isDown, outOf } of results)
      if (isFailOpen) outOf.delete(service.id);
      else if (isDown && weight === 0) outOf.add(service.id);
    const isDown = results.some((result) => result.isDown || result.outOf.has(service.id));
    const isWrong = weight > 0 && own.answers && (isDrained || (isDown && !isFailOpen));
    state.wrongMs = isWrong ? (state.wrongMs ?? nowMs) : undefined;
    if (nowMs - state.wrongMs > REACTION_MS)
      this.#promises.break(
        10,
        `${text}, although it knows that it is ${isDrained ? 'drained' : 'down or without the role'}`,
      );
  }

  /** A notify command often fences a realserver, so it must not run for the failure of another one. */
  #checkCommand(own, { LVS_TYPE, LVS_STATE, LVS_SERVICE, LVS_REALSERVER } = {}) {
    if (LVS_TYPE !== 'REALSERVER' || LVS_STATE !== 'DOWN') return;
    const record = this.#checkDirector(own).find(({ service }) => service.config.name === LVS_SERVICE);
    const member = record?.service.members.find(({ name }) => name === LVS_REALSERVER);
    if (member !== undefined)
      this.#promises.commands.checkNoFault(`${own.name} runs notify.down for ${member.machine}`);
    // A `file` check has no address, and a mistyped ping has a wrong one.
    if (member !== undefined && ![member.address, '', NOBODY].some((address) => own.kernel.failed.has(address)))
      this.#promises.break(9, `${own.name} runs notify.down for ${member.machine}, which has passed every check`);
  }

  #checkFlush(own, key, { address, forward }) {
    const record = this.#checkDirector(own).find(({ service }) => service.kernelKeys.includes(key));
    const state = record?.service.members.some((member) => member.address === address) && record.members.get(address);
    if (!state || key.startsWith('udp') || hasOtherWriter(own, record.service, address)) return;
    const { config, id, members, sorry } = record.service;
    const { member, isDrained, servedMs = 0, troubleMs, failedMs = -Infinity, failingMs } = state;
    if (!member.hasRole && !member.isStandby)
      this.#promises.commands.checkNoFault(`${own.name} resets the sessions of ${id} on ${member.machine}`);
    const sinceMs = servedMs - this.#promises.bounds.settleMs;
    const isFailBack = member.isStandby && !isDrained && config.failBack?.connections === 'reset' && !member.hasTypo;
    if (troubleMs >= sinceMs || forward !== config.mode || isFailBack || address === sorry?.address) return;
    // While the sorry server serves, the realservers leave the table after `drain.timeout`.
    if (own.getHealth(config.name).isSorryActive && config.onFail.action !== 'reset') return;
    const text = `${own.name} resets the sessions of ${id} on ${member.machine}, which works`;
    if (failedMs < sinceMs) this.#promises.break(11, text);
    else if (member.hasTypo && own.isOnTrial && !own.hadTypo)
      this.#promises.break(11, `${text}, for a check that is on trial`);
    // The check is probably at fault if it has failed everywhere at once.
    state.isResetEarly = members.every(({ address }) => record.members.get(address).failingMs <= failingMs);
  }
}

/** writer-promises.ts checks that the writer moves only for a cause. */
function hasOtherWriter(own, { config }, address) {
  const writer = own.getHealth(config.name)?.writer;
  return writer !== undefined && (writer.selected ?? writer.choice.writer ?? address) !== address;
}

/** Returns the weights that follow from what a director can see now, or undefined if they depend on earlier results. */
function listExpected(own, service, states, isSorryGood, writer) {
  const { config, scale, sorry } = service;
  if (own.getHealth(config.name)?.failOpen.open !== null || states.some(({ member }) => own.isDamped(member)))
    return undefined;
  const { weight: needed, hysteresis } = config.quorum;
  const usable = states
    .filter(({ member, isGood, isDrained }) => isGood && !isDrained && member.weight > 0)
    .map(({ member }) => member);
  const sum = (members) => members.reduce((total, { weight }) => total + weight, 0);
  if (isSorryGood && sum(usable) < needed + hysteresis) {
    const isCertain = sum(usable) < Math.max(1, needed - hysteresis) && !own.isDamped(sorry);
    return isCertain ? describeWeights([sorry]) : undefined;
  }
  if (config.oneWriter) {
    // A director leaves a writer that it cannot use to the peers that can.
    if (writer !== undefined && !usable.some(({ machine }) => machine === writer)) return undefined;
    const chosen = usable.filter(({ machine }) => machine === (writer ?? usable[0].machine));
    return describeWeights(chosen.map(({ address, weight }) => ({ address, weight: weight * scale })));
  }
  const normal = usable.filter(({ isStandby }) => !isStandby);
  const serving = sum(normal) >= needed ? normal : usable;
  return describeWeights(serving.map(({ address, weight }) => ({ address, weight: weight * scale })));
}

function describeWeights(destinations) {
  return destinations
    .flatMap(({ address, weight }) => (weight > 0 ? `${address}=${weight}` : []))
    .sort()
    .join(' ');
}

const listAddresses = ({ service }) => service.members.map(({ address }) => address);
const describeHashInputs = (record) => [record.meaning, record.steady, ...listAddresses(record)].join();

function describeOrder({ table: [destinations] }) {
  return `[${destinations.flatMap(({ address, weight }) => (weight > 0 ? address : [])).join(' ')}]`;
}

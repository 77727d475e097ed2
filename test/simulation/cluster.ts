/** A simulated site: directors, realservers, a router and clients. It knows what really works, without asking an agent. */

import { buildDesiredHosts } from '../../src/controller/host/desired/compute-desired-state.ts';
import { sha256Hex } from '../../src/controller/load/load-cluster.ts';
import {
  BIRD_LEASE_PROTOCOL,
  LAST_RESORT_INTERFACE,
  LEASE_INTERFACE,
  toBirdProtocol,
} from '../../src/model/config/bgp.ts';
import { MAX_PEER_CLOCK_SKEW_MS } from '../../src/model/config/peer-sync-settings.ts';
import { RELEASE_NAMES } from '../controller/cluster/simulated-machine.ts';
import { Director } from './director.ts';
import { editTopology, findValidConfig } from './edits.ts';
import { Network, toSegment } from './network.ts';
import { createRandom } from './random.ts';
import { RealserverHost } from './realserver-host.ts';
import { listGroups } from './services.ts';
import { CLIENT, GATEWAY, hasTypo, MACHINES, REPORTED_WEIGHT, toMachine } from './site.ts';
import { buildTopology, DEFAULT_SETTINGS, loadConfig } from './topology.ts';
import { VirtualTime } from './virtual-time.ts';

export const TICK_MS = 500;
/** How long a neighbour keeps the MAC of a director that does not answer. It never forgets one that is still there. */
export const ARP_TIMEOUT_MS = 10_000;
const EPOCH_MS = 1_800_000_000_000;
const LARGE_TABLE_LISTING_MS = 35_000;

export class Cluster {
  readonly time = new VirtualTime();
  readonly clock = { now: () => this.time.nowMs, wall: () => Math.floor(EPOCH_MS + this.time.nowMs) };
  readonly settings;
  readonly network: Network;
  readonly directors: Director[];
  readonly machines = new Map(Object.keys(MACHINES).map((name) => [name, new RealserverHost(this, name)]));
  /** The releases of `maintain` by name, each as `{flaw, lifeS, reboots}`. */
  readonly releases = new Map();
  /** The hash of each configuration with a typo, and that of its correction. */
  readonly mistakes = new Map();
  isProvisioned = false;
  /** The first VIP of each instance or announcement that has clients. The others move with it. */
  readonly vips: string[];
  readonly lines = [];
  /** Each function says whether a realserver refuses a director. */
  readonly outages = new Set();
  /** Each list has realservers, or addresses of them, that work, but fail their ordinary checks. */
  readonly brokenPages = new Set();
  /** Each function gives the fault of a director's proxy, `dead` or `frozen`, if it has one. */
  readonly proxyFaults = new Set();
  /** The newest entry names the realserver that has the role. */
  readonly primaries = new Set();
  /** Each entry names a realserver that also answers that it has the role. */
  readonly claimants = new Set();
  /** The newest topology that an operator has begun to install, and its configuration. */
  topology;
  stored;
  /** What the edits of the topology have done, one line each. */
  readonly edits = [];
  /** How long a kernel takes to list its connections, and when one last did that. */
  readonly listingMs: number;
  listedMs = -Infinity;
  onTick = () => {};
  onTableChange = (_director) => {};
  onFlush = (_director, _service, _destination) => {};
  onTopology = (_config) => {};
  onCommand = (_director, _program) => {};
  /** Gets each request of lvsctl to an agent. It may return a function that is told whether the agent has accepted it. */
  onRequest = (_director, _request, _lvsctl) => undefined;
  /** lvsctl has stopped or started a program. It gets the director whose configuration may have been replaced. */
  onHostChange = (_director?) => {};
  onWork = (_host) => {};
  onCrash = (_host) => {};
  onArpLeak = (_host) => {};
  readonly random;
  readonly #answeredMs = new Map();

  constructor(settings = {}, seed = 1) {
    this.settings = { ...DEFAULT_SETTINGS, ...settings };
    this.random = createRandom(seed).next;
    this.listingMs = this.settings.hasLargeTable ? LARGE_TABLE_LISTING_MS : 0;
    const { topology, edits, primary } = this.settings;
    const { tree, texts } = topology
      ? { tree: topology, texts: [] }
      : editTopology(buildTopology(this.settings), edits);
    this.setTopology(tree, texts);
    this.primaries.add({ name: primary });
    this.network = new Network(this.time, this.random);
    this.directors = this.network.directors;
    for (const _ of this.stored.config.directors)
      this.directors.push(new Director(this, this.directors.length + 1, this.stored));
    this.vips = listGroups(this.stored.config).map(({ vip }) => vip);
    this.#tick();
  }

  setTopology(topology, edits = []) {
    const stored = loadConfig(topology, (this.stored?.generation ?? 0) + 1);
    Object.assign(this, { topology, stored });
    this.edits.push(...edits.map((text) => `topology ${stored.generation}: ${text}`));
    this.onTopology(stored.config);
  }

  /** Does what the first `apply` has done beside the agents. Only a story with commands needs that. */
  provision() {
    if (this.isProvisioned) return;
    this.isProvisioned = true;
    const [config, { hash }] = [findValidConfig(this.topology), this.stored];
    const shared = { digest: sha256Hex, configHash: hash, exchange: null, pins: [], releases: { x64: RELEASE_NAMES } };
    for (const wanted of buildDesiredHosts(config)) {
      const fallbackAddress = config.realservers.find(({ name }) => name === wanted.host)?.rips[0];
      this.findHost({ name: wanted.host, fallbackAddress }).provision(wanted, shared);
    }
  }

  get hosts() {
    return [...this.directors.map(({ host }) => host), ...this.machines.values()];
  }

  /** Returns the host that SSH reaches with these settings. */
  findHost({ name, fallbackAddress }) {
    return this.machines.get(toMachine(fallbackAddress)) ?? this.directors.find((own) => own.name === name).host;
  }

  get primary() {
    return [...this.primaries].at(-1).name;
  }

  log(text) {
    this.lines.push(`${(this.time.nowMs / 1_000).toFixed(3).padStart(8)} ${text.trimEnd()}`);
  }

  run(seconds) {
    return this.time.run(seconds * 1_000);
  }

  /** The supervisor is the larger program, so it starts later. */
  boot(director, supervisorDelayMs = 300) {
    director.powerOn();
    const { kernel } = director;
    director.start('vrrp');
    this.time.after(
      supervisorDelayMs + this.random() * 200,
      () => director.kernel === kernel && director.start('supervisor'),
    );
  }

  async probe(director, { check, address, path, timing }, sleep) {
    if (check.kind === 'file')
      return hasTypo(check) ? { ok: false, latencyMs: 0, error: 'no file' } : { ok: true, latencyMs: 0 };
    // The agent trusts a `via: vip` probe only if IPVS has an entry for it.
    if (path) director.kernel.ipvs.countProbe(check.target.mark);
    const isReachable = this.network.connects(director.name, 'realservers', 'eth2');
    if (!isReachable) await sleep(timing.timeoutMs);
    const machine = toMachine(path?.address ?? address);
    const member = { machine, address, hasRole: check.role, isChecked: !check.role, hasTypo: hasTypo(check) };
    if (path) Object.assign(member, { isCheckedViaVip: true, path: [path.mode, address] });
    if (!isReachable) return { ok: false, latencyMs: 1, error: 'no answer' };
    if (!this.passes(director, member))
      return { ok: false, latencyMs: 1, error: 'connection refused', ...this.#describeRefusal(director, machine) };
    if (check.role) director.kernel?.roleHolders.add(machine);
    if (check.drainingStatus && this.machines.get(machine)?.selfDrain.answersStatus)
      return { ok: true, latencyMs: 1, isDraining: true };
    return { ok: true, latencyMs: 1, ...(check.setsWeight && { weight: REPORTED_WEIGHT }) };
  }

  /** A machine that works gives an answer. */
  #describeRefusal(director, machine) {
    return this.works(director, machine) && { isDenial: true };
  }

  async askRealserver(director, address, question, sleep) {
    const machine = this.machines.get(toMachine(address));
    if (machine?.isUp && this.network.connects(director.name, 'realservers', 'eth2'))
      return machine.selfDrain.reply(director.name, question);
    await sleep(3_000);
    return { problem: 'no answer' };
  }

  /** Whether all checks of a service's member would pass now. */
  passes(director, member) {
    const { machine, address, isChecked, hasRole, hasTypo } = member;
    if (hasTypo || !this.hasRole(member) || ((isChecked || hasRole) && !this.works(director, machine))) return false;
    if (member.isCheckedViaVip && !this.answers(member)) return false;
    for (const broken of this.brokenPages)
      if (isChecked && (broken.includes(machine) || broken.includes(address))) return false;
    return true;
  }

  /** Whether the member's machine is set up for the requests that IPVS forwards. */
  answers({ machine, path }) {
    return this.machines.get(machine)?.answers(...path) ?? true;
  }

  /** Whether the member has the role, or needs none. */
  hasRole({ hasRole, machine }) {
    return !hasRole || machine === this.primary || this.claimants.values().some(({ name }) => name === machine);
  }

  askBird(director, command) {
    const { peers } = this.topology.bgp;
    if (command === 'show bfd sessions')
      return this.reachesClients(director) ? Object.values(peers).map(({ address }) => `${address} eth1 Up 12:00`) : [];
    const state = this.reachesClients(director) ? 'up 12:00:00.000 Established' : 'start 12:00:00.000 Active';
    if (command === 'show protocols')
      return Object.keys(peers).map((peer) => `${toBirdProtocol(peer)} BGP --- ${state}`);
    const leases = Object.keys(director.kernel.announcementNetwork.on(LEASE_INTERFACE));
    return leases.map(
      (vip) => `${vip}/${vip.includes(':') ? 128 : 32} unicast [${BIRD_LEASE_PROTOCOL} 12:00:00.000] * (240)`,
    );
  }

  reachesClients({ kernel, name }) {
    return kernel !== undefined && this.network.connects(name, 'router', 'eth1');
  }

  /** Only another director can show that the clients do not arrive. */
  get isBlind() {
    const [first, second] = this.directors.filter(({ answers }) => answers);
    return first !== undefined && second === undefined && !this.reachesClients(first);
  }

  /** Whether two directors accept each other's peer sync messages. */
  exchanges(one, other) {
    const hasSameTime = Math.abs(one.clockErrorMs - other.clockErrorMs) < MAX_PEER_CLOCK_SKEW_MS;
    const isConnected = this.network.connects(one.name, other.name, 'eth1', 'peer-sync');
    return [one, other].every((own) => own.isRunning && own.knowsAddresses) && hasSameTime && isConnected;
  }

  works({ name, host }, realserver) {
    const machine = this.machines.get(realserver);
    if (host.isBroken || machine?.isServing === false || machine?.selfDrain.isAway) return false;
    for (const refuses of this.outages) if (refuses(name, realserver)) return false;
    return realserver !== undefined && this.network.connects(name, 'realservers', 'eth2');
  }

  getProxyState({ name, host }) {
    if (host?.isBroken && !this.settings.hasServices) return 'dead';
    const faults = this.settings.hasProxy ? [...this.proxyFaults] : [];
    return faults.map((getFault) => getFault(name)).find(Boolean) ?? 'up';
  }

  /** Whether the director has the VIP as MASTER, or announces it. */
  claims(director, vip) {
    if (this.settings.kind !== 'bgp') return director.holds(vip);
    return vip in (director.kernel?.announcementNetwork.on(LEASE_INTERFACE) ?? {});
  }

  /** Returns the directors to which the router sends the VIP's packets. */
  listNextHops(vip) {
    if (this.settings.kind !== 'bgp') return [this.network.arp.get(vip) ?? []].flat();
    const list = (device) =>
      this.directors.filter((own) => this.reachesClients(own) && vip in own.kernel.announcementNetwork.on(device));
    const announcing = list(LEASE_INTERFACE);
    return announcing.length > 0 ? announcing : list(LAST_RESORT_INTERFACE);
  }

  /** Returns the realservers to which a director's kernel sends new connections of the services on a port. */
  listWeighted(director, port) {
    const services = director.setup.services.filter(({ config }) => config.listen[0].port === port);
    return services.flatMap((service) => this.listServing(director, service)).map(({ machine }) => machine);
  }

  /** Returns the members of a service that get new connections. */
  listServing({ kernel }, { kernelKeys, members }) {
    const destinations = kernel?.ipvs.list(kernelKeys[0]) ?? [];
    return members.filter(({ address }) =>
      destinations.some(({ destination }) => destination.address === address && destination.weight > 0),
    );
  }

  /** Adds the realservers that have left the configuration, but still get new connections. */
  listTargets(director, service) {
    const { kernelKeys, members, sorry, config } = service;
    const former = (director.kernel?.ipvs.list(kernelKeys[0]) ?? []).flatMap(
      ({ destination: { address, weight, forward } }) =>
        weight === 0 || [...members, sorry].some((own) => own?.address === address) || !toMachine(address)
          ? []
          : { machine: toMachine(address), path: [forward, config.listen[0].address] },
    );
    return [...this.listServing(director, service), ...former];
  }

  /** Whether the director's proxy answers, and each service of the VIP has a working realserver in its table. */
  forwards(director, vip, counts = () => true) {
    const isUsable = (member) => this.hasRole(member) && this.works(director, member.machine);
    const hasRealservers = director
      .listServices(vip)
      .every((own) => !counts(director, own) || this.listTargets(director, own).some(isUsable));
    return hasRealservers && this.getProxyState(director) === 'up';
  }

  isServed(vip, counts?) {
    const hops = this.listNextHops(vip);
    const hasReturnPath = (hop) =>
      this.settings.kind !== 'sync-group' || (this.network.arp.get(GATEWAY) === hop && hop.accepts(GATEWAY));
    const serves = (hop) =>
      this.reachesClients(hop) && hop.accepts(vip) && this.forwards(hop, vip, counts) && hasReturnPath(hop);
    return hops.length > 0 && hops.every(serves);
  }

  /**
   * Returns why some clients fail, or undefined if all are served.
   * @param counts - whether a service needs a realserver on a director
   */
  findFailure(counts?) {
    for (const vip of this.vips) {
      if (!this.isServed(vip, counts)) return `${vip} is not served`;
      for (const hop of this.listNextHops(vip))
        for (const service of hop.listServices(vip)) {
          const isWell = (own) => this.works(hop, own.machine) && this.hasRole(own) && this.answers(own);
          const failing = this.listTargets(hop, service).find((own) => !isWell(own));
          if (failing) return `the clients that ${hop.name} sends to ${failing.machine} on ${service.id} fail`;
        }
    }
    return undefined;
  }

  /** Opens a connection as a client does. */
  tryConnect(address, port) {
    const isOwn = ({ config }) => config.listen.some((own) => own.address === address && own.port === port);
    const isAccepted = this.vips.some((vip) =>
      this.listNextHops(vip).some((hop) => {
        const service = hop.kernel && this.reachesClients(hop) && hop.accepts(vip) && hop.listServices(vip).find(isOwn);
        return (
          service && this.listTargets(hop, service).some((own) => this.works(hop, own.machine) && this.answers(own))
        );
      }),
    );
    return { error: isAccepted ? null : 'timed out after 2 s', isRefused: false };
  }

  #tick() {
    this.time.after(TICK_MS, () => this.#tick());
    for (const { vips } of this.stored.config.instances) this.#resolve(vips[0].address);
    if (this.settings.hasClients) for (const vip of this.vips) this.#sendRequests(vip);
    for (const { kernel } of this.directors) kernel?.ipvs.endSessions(this.time.nowMs);
    this.onTick();
  }

  #resolve(vip) {
    const [{ network, time }, segment] = [this, toSegment(vip)];
    const neighbour = segment === 'eth1' ? 'router' : 'realservers';
    const isThere = ({ kernel, name }) => kernel !== undefined && network.connects(name, neighbour, segment);
    const known = network.arp.get(vip);
    if (known !== undefined && isThere(known)) this.#answeredMs.set(vip, time.nowMs);
    if (time.nowMs - this.#answeredMs.get(vip) < ARP_TIMEOUT_MS) return;
    network.arp.set(
      vip,
      this.directors.find((director) => isThere(director) && director.holds(vip)),
    );
  }

  #sendRequests(vip) {
    const gateway = this.network.arp.get(GATEWAY);
    if (gateway && this.network.passes('realservers', gateway.name, 'eth2'))
      gateway.receive('eth2', MACHINES.web1[0], CLIENT);
    for (const hop of this.listNextHops(vip).filter(({ name }) => this.network.passes('router', name, 'eth1'))) {
      hop.receive('eth1', CLIENT, vip);
      if (!hop.accepts(vip)) continue;
      for (const service of hop.listServices(vip)) {
        for (const key of service.kernelKeys) hop.kernel.ipvs.countPacket(key);
        for (const { machine } of this.listTargets(hop, service)) this.machines.get(machine).clientMs = this.time.nowMs;
      }
    }
  }
}

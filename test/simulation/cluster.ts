/** A simulated site: directors, realservers, a router and clients. It knows what really works, without asking an agent. */
import {
  BIRD_LEASE_PROTOCOL,
  LAST_RESORT_INTERFACE,
  LEASE_INTERFACE,
  toBirdProtocol,
} from '../../src/model/config/bgp.ts';
import { MAX_PEER_CLOCK_SKEW_MS } from '../../src/model/config/peer-sync-settings.ts';
import { Director } from './director.ts';
import { editTopology } from './edits.ts';
import { Network, toSegment } from './network.ts';
import { createRandom } from './random.ts';
import { listGroups } from './services.ts';
import { GATEWAY, hasTypo, MACHINES, REPORTED_WEIGHT, toMachine } from './site.ts';
import { buildTopology, DEFAULT_SETTINGS, loadConfig } from './topology.ts';
import { VirtualTime } from './virtual-time.ts';

export const TICK_MS = 500;
/** How long a neighbour keeps the MAC of a director that does not answer. It never forgets one that is still there. */
export const ARP_TIMEOUT_MS = 10_000;
const CLIENT = '198.51.100.7';
const LARGE_TABLE_LISTING_MS = 35_000;

export class Cluster {
  readonly time = new VirtualTime();
  readonly settings;
  readonly network: Network;
  readonly directors: Director[];
  /** The first VIP of each instance or announcement that has clients. The others move with it. */
  readonly vips: string[];
  readonly lines = [];
  /** Each function says whether a realserver refuses a director. */
  readonly outages = new Set();
  /** Each list has realservers that work, but fail their ordinary checks. */
  readonly brokenPages = new Set();
  /** Each function gives the fault of a director's proxy, `dead` or `frozen`, if it has one. */
  readonly proxyFaults = new Set();
  /** The newest entry names the realserver that has the role. */
  readonly primaries = new Set([{ name: 'api1' }]);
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
  readonly random;
  readonly #answeredMs = new Map();

  constructor(settings = {}, seed = 1) {
    this.settings = { ...DEFAULT_SETTINGS, ...settings };
    this.random = createRandom(seed).next;
    this.listingMs = this.settings.hasLargeTable ? LARGE_TABLE_LISTING_MS : 0;
    const { tree, texts } = editTopology(buildTopology(this.settings), this.settings.edits);
    this.setTopology(tree, loadConfig(tree), texts);
    this.network = new Network(this.time, this.random);
    this.directors = this.network.directors;
    for (const _ of this.stored.config.directors)
      this.directors.push(new Director(this, this.directors.length + 1, this.stored));
    this.vips = listGroups(this.stored.config).map(({ vip }) => vip);
    this.#tick();
  }

  setTopology(topology, stored, edits) {
    Object.assign(this, { topology, stored });
    this.edits.push(...edits.map((text) => `generation ${stored.generation}: ${text}`));
    this.onTopology(stored.config);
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
    const member = { machine, hasRole: check.role, isChecked: !check.role, hasTypo: hasTypo(check) };
    if (!isReachable || !this.passes(director, member))
      return { ok: false, latencyMs: 1, error: isReachable ? 'connection refused' : 'no answer' };
    if (check.role) director.kernel?.roleHolders.add(machine);
    return { ok: true, latencyMs: 1, ...(check.setsWeight && { weight: REPORTED_WEIGHT }) };
  }

  /** Whether all checks of a service's member would pass now. */
  passes(director, member) {
    const { machine, isChecked, hasRole, hasTypo } = member;
    if (hasTypo || !this.hasRole(member) || ((isChecked || hasRole) && !this.works(director, machine))) return false;
    for (const broken of this.brokenPages) if (isChecked && broken.includes(machine)) return false;
    return true;
  }

  /** Whether the member has the role, or needs none. */
  hasRole({ hasRole, machine }) {
    return !hasRole || machine === this.primary;
  }

  askBird(director, command) {
    if (command === 'show bfd sessions') return [];
    const state = this.reachesClients(director) ? 'up 12:00:00.000 Established' : 'start 12:00:00.000 Active';
    if (command === 'show protocols')
      return Object.keys(this.topology.bgp.peers).map((peer) => `${toBirdProtocol(peer)} BGP --- ${state}`);
    const leases = Object.keys(director.kernel.announcementNetwork.on(LEASE_INTERFACE));
    return leases.map(
      (vip) => `${vip}/${vip.includes(':') ? 128 : 32} unicast [${BIRD_LEASE_PROTOCOL} 12:00:00.000] * (240)`,
    );
  }

  reachesClients({ kernel, name }) {
    return kernel !== undefined && this.network.connects(name, 'router', 'eth1');
  }

  /** Whether two directors accept each other's peer sync messages. */
  exchanges(one, other) {
    const hasSameTime = Math.abs(one.clockErrorMs - other.clockErrorMs) < MAX_PEER_CLOCK_SKEW_MS;
    const isConnected = this.network.connects(one.name, other.name, 'eth1', 'peer-sync');
    return one.isRunning && other.isRunning && hasSameTime && isConnected;
  }

  works({ name }, realserver) {
    for (const refuses of this.outages) if (refuses(name, realserver)) return false;
    return realserver !== undefined && this.network.connects(name, 'realservers', 'eth2');
  }

  getProxyState({ name }) {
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

  /** Returns the realservers to which a director's kernel sends new connections of the service on a port. */
  listWeighted(director, port) {
    const service = director.setup.services.find(({ id }) => id === `port ${port}`);
    return this.listServing(director, service).map(({ machine }) => machine);
  }

  /** Returns the members of a service that get new connections. */
  listServing({ kernel }, { kernelKeys, members }) {
    const destinations = kernel?.ipvs.list(kernelKeys[0]) ?? [];
    return members.filter(({ address }) =>
      destinations.some(({ destination }) => destination.address === address && destination.weight > 0),
    );
  }

  /** Whether the director's proxy answers, and each service of the VIP has a working realserver in its table. */
  forwards(director, vip) {
    const isUsable = (member) => this.hasRole(member) && this.works(director, member.machine);
    const hasRealservers = director.listServices(vip).every((own) => this.listServing(director, own).some(isUsable));
    return hasRealservers && this.getProxyState(director) === 'up';
  }

  isServed(vip) {
    const hops = this.listNextHops(vip);
    const hasReturnPath = (hop) =>
      this.settings.kind !== 'sync-group' || (this.network.arp.get(GATEWAY) === hop && hop.accepts(GATEWAY));
    const serves = (hop) =>
      this.reachesClients(hop) && hop.accepts(vip) && this.forwards(hop, vip) && hasReturnPath(hop);
    return hops.length > 0 && hops.every(serves);
  }

  #tick() {
    this.time.after(TICK_MS, () => this.#tick());
    for (const { vips } of this.stored.config.instances) this.#resolve(vips[0].address);
    if (this.settings.hasClients) for (const vip of this.vips) this.#sendRequests(vip);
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
      for (const { kernelKeys } of hop.listServices(vip))
        for (const key of kernelKeys) hop.kernel.ipvs.countPacket(key);
    }
  }
}

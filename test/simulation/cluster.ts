/** A simulated site: directors, realservers, a router and clients. It knows what really works, without asking an agent. */
import {
  BIRD_LEASE_PROTOCOL,
  LAST_RESORT_INTERFACE,
  LEASE_INTERFACE,
  toBirdProtocol,
} from '../../src/model/config/bgp.ts';
import { MAX_PEER_CLOCK_SKEW_MS } from '../../src/model/config/peer-sync-settings.ts';
import { Director } from './director.ts';
import { Network, toSegment } from './network.ts';
import {
  CLOSED_PORT,
  DEFAULT_SETTINGS,
  GATEWAY,
  loadConfig,
  REALSERVERS,
  ROLE_PORT,
  ROUTED_VIP,
  SECOND_VIP,
  VIP,
} from './topology.ts';
import { VirtualTime } from './virtual-time.ts';

export const TICK_MS = 500;
/** How long a neighbour keeps the MAC of a director that does not answer. It never forgets one that is still there. */
export const ARP_TIMEOUT_MS = 10_000;
const LARGE_TABLE_LISTING_MS = 35_000;

export class Cluster {
  readonly time = new VirtualTime();
  readonly settings;
  readonly network: Network;
  readonly directors: Director[];
  /** The services of each VIP that clients use, each as `{port, realservers, standbys, hasRole}`. A replica is not listed. */
  readonly vips = new Map();
  readonly lines = [];
  /** Each function says whether a realserver refuses a director. */
  readonly outages = new Set();
  /** Each function gives the fault of a director's proxy, `dead` or `frozen`, if it has one. */
  readonly proxyFaults = new Set();
  /** The newest entry names the realserver that has the role. */
  readonly primaries = new Set([{ name: 'api1' }]);
  /** The newest configuration that an operator has begun to install. */
  stored;
  /** How long a kernel takes to list its connections, and when one last did that. */
  readonly listingMs: number;
  listedMs = -Infinity;
  onTick = () => {};
  #seed: number;
  readonly #answeredMs = new Map();

  constructor(settings = {}, seed = 1) {
    this.settings = { ...DEFAULT_SETTINGS, ...settings };
    this.#seed = seed;
    this.listingMs = this.settings.hasLargeTable ? LARGE_TABLE_LISTING_MS : 0;
    this.stored = loadConfig(this.settings);
    this.network = new Network(this.time, this.random);
    this.directors = this.network.directors;
    for (const _ of this.stored.config.directors)
      this.directors.push(new Director(this, this.directors.length + 1, this.stored));
    for (const { listen, realservers } of this.stored.config.services) {
      const [{ address, port }] = listen;
      const names = realservers.map(({ name }) => name);
      const hasRole = realservers[0].checks.some(({ role }) => role);
      const listEligible = () => names.filter((name) => !hasRole || name === this.primary);
      const service = {
        port,
        hasRole,
        standbys: realservers.flatMap(({ name, standby }) => (standby ? name : [])),
        get realservers() {
          return listEligible();
        },
      };
      this.vips.set(address, [...(this.vips.get(address) ?? []), service]);
    }
    if (!this.settings.hasServices)
      for (const vip of { bgp: [ROUTED_VIP], 'two-instances': [VIP, SECOND_VIP] }[this.settings.kind] ?? [VIP])
        this.vips.set(vip, []);
    this.#tick();
  }

  /** The generator of Park and Miller. */
  readonly random = () => {
    this.#seed = (Math.abs(this.#seed) * 48_271 + 1) % 2_147_483_647;
    return this.#seed / 2_147_483_647;
  };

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

  async probe(director, { address, port, timing }, sleep) {
    const isReachable = this.network.connects(director.name, 'realservers', 'eth2');
    if (!isReachable) await sleep(timing.timeoutMs);
    const isAnswered = port === ROLE_PORT ? toRealserver(address) === this.primary : port !== CLOSED_PORT;
    const isOpen = isAnswered && this.works(director, toRealserver(address));
    if (isReachable && isOpen) return { ok: true, latencyMs: 1 };
    return { ok: false, latencyMs: 1, error: isReachable ? 'connection refused' : 'no answer' };
  }

  askBird(director, command) {
    if (command === 'show bfd sessions') return [];
    const state = this.reachesClients(director) ? 'up 12:00:00.000 Established' : 'start 12:00:00.000 Active';
    if (command === 'show protocols') return [`${toBirdProtocol('router')} BGP --- ${state}`];
    const leases = Object.keys(director.kernel.announcementNetwork.on(LEASE_INTERFACE));
    return leases.map((vip) => `${vip}/32 unicast [${BIRD_LEASE_PROTOCOL} 12:00:00.000] * (240)`);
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
    return this.network.connects(name, 'realservers', 'eth2');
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

  /** Returns the realservers to which a director's kernel sends new connections. */
  listWeighted({ kernel }, vip, port) {
    const entry = kernel?.ipvs.entries.find(({ service: { id } }) => id.address === vip && id.port === port);
    const destinations = entry?.destinations.map(({ destination }) => destination) ?? [];
    return destinations.filter(({ weight }) => weight > 0).map(({ address }) => toRealserver(address));
  }

  /** Whether the director's proxy answers, and each service of the VIP has a working realserver in its table. */
  forwards(director, vip) {
    const hasRealservers = this.vips
      .get(vip)
      .every(({ port, realservers }) =>
        this.listWeighted(director, vip, port).some((name) => realservers.includes(name) && this.works(director, name)),
      );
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
    if (this.settings.hasClients) for (const vip of this.vips.keys()) this.#sendRequests(vip);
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
    const [service] = this.vips.get(vip);
    for (const hop of this.listNextHops(vip).filter(({ name }) => this.network.passes('router', name, 'eth1'))) {
      hop.receivedFrames.eth1++;
      if (service !== undefined && hop.accepts(vip)) hop.kernel.ipvs.countPacket(`tcp ${vip}:${service.port}`);
    }
  }
}

function toRealserver(address) {
  return Object.keys(REALSERVERS).find((name) => REALSERVERS[name] === address);
}

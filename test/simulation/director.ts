/** One simulated machine: its disk, its fake kernel, and the two real programs of the agent. */

import { dirname } from 'node:path';
import { PassThrough } from 'node:stream';
import { memfs } from 'memfs';
import { routeRequest } from '../../src/agent/api/routes.ts';
import { Journal } from '../../src/agent/runtime/journal.ts';
import { Supervisor } from '../../src/agent/supervisor/supervisor.ts';
import { startVrrpProcess } from '../../src/agent/vrrp/process/main.ts';
import { OverloadGuard } from '../../src/agent/vrrp/process/overload-guard.ts';
import { AGENT_PATHS } from '../../src/controller/host/desired/agent-units.ts';
import { selectDirectorConfig } from '../../src/model/config/per-director.ts';
import { FakeHost } from '../agent/fake-host.ts';
import { FakeAddresses } from '../agent/kernel/fakes/fake-addresses.ts';
import { FakeAnnouncementNetwork } from '../agent/kernel/fakes/fake-announcement-network.ts';
import { FakeClosedConnections } from '../agent/kernel/fakes/fake-closed-connections.ts';
import { FakeConnectionTable } from '../agent/kernel/fakes/fake-connection-table.ts';
import { FakeConntrack } from '../agent/kernel/fakes/fake-conntrack.ts';
import { FakeFirewall } from '../agent/kernel/fakes/fake-firewall.ts';
import { FakeMacvlans } from '../agent/kernel/fakes/fake-macvlans.ts';
import { FakeServiceManager } from '../agent/kernel/fakes/fake-service-manager.ts';
import { FakeSysctls } from '../agent/kernel/fakes/fake-sysctls.ts';
import { KEY, keyText } from '../agent/peer-sync/directors-fixture.ts';
import { RELEASE_NAMES } from '../controller/cluster/simulated-machine.ts';
import { DirectorHost } from './director-host.ts';
import { IpvsWithSessions } from './kernel.ts';
import { createStreams, toSegment } from './network.ts';
import { readConfig } from './services.ts';
import { hasTypo, VIP } from './site.ts';
import { Process } from './virtual-time.ts';

const { config: CONFIG, handover: HANDOVER, exchangeKey: KEY_FILE } = AGENT_PATHS;
const [STATE_FOLDER, RUNTIME_FOLDER] = [CONFIG, HANDOVER].map((path) => dirname(path));
const NO_FILE = Object.assign(new Error('ENOENT: no such file'), { code: 'ENOENT' });
/** The monotonic clock starts again at each boot, and the agent starts this much later. */
const UPTIME_MS = 20_000;
/** A slow kernel lists one page of its connection table in this time. */
const PAGE_MS = 5_000;

const readAddress = ({ directors }, self) =>
  directors.find(({ name }) => name === self).dips.find(({ address }) => address.startsWith('10.9.0.')).address;

export class Director {
  readonly name: string;
  readonly mac: Uint8Array;
  readonly macText: string;
  readonly fs;
  readonly host: DirectorHost;
  readonly hostAccess = new FakeHost();
  /** The IPv4 address of eth1. */
  address: string;
  /** The running process of `supervisor` and of `vrrp`. */
  readonly processes = {};
  /** undefined without power. */
  kernel;
  /** undefined until the supervisor has started. */
  supervisor: Supervisor | undefined;
  /** The unicast packets that each watched interface has received since the agent last asked. */
  readonly samples = new Map();
  clockErrorMs = 0;
  isDiskFull = false;
  readonly #cluster;
  readonly #number: number;
  #bootMs = 0;
  #ids = 0;
  /** The supervisor that was started last, and the last configuration that one had. */
  #latest: Supervisor | undefined;
  #stored;
  #stopVrrp;
  #serveSupervisor;

  constructor(cluster, number: number, stored) {
    this.#cluster = cluster;
    this.#number = number;
    this.name = `lb${number}`;
    this.mac = Uint8Array.of(2, 0, 0, 0, 0, number);
    this.macText = `02:00:00:00:00:0${number}`;
    this.address = readAddress(stored.config, this.name);
    const files = { [CONFIG]: JSON.stringify({ ...stored, self: this.name }), [KEY_FILE]: keyText(KEY) };
    this.#stored = { ...stored, self: this.name, config: selectDirectorConfig(stored.config, this.name) };
    this.fs = memfs(files).fs;
    const { openSync, readFileSync } = this.fs;
    // The agent reads its key files every second, which would take a tenth of an episode's time.
    this.fs.readFileSync = (path, ...options) => {
      if (!path.startsWith(KEY_FILE)) return readFileSync(path, ...options);
      if (path === KEY_FILE) return keyText(KEY);
      throw NO_FILE;
    };
    this.fs.openSync = (path, flags, mode) => {
      if (!this.isDiskFull || flags === 'r' || path.startsWith('/run/')) return openSync(path, flags, mode);
      throw Object.assign(new Error('ENOSPC: no space left on device'), { code: 'ENOSPC' });
    };
    this.host = new DirectorHost(cluster, this);
  }

  readonly clock = {
    now: () => this.#cluster.time.nowMs - this.#bootMs + UPTIME_MS,
    wall: () => this.#cluster.clock.wall() + this.clockErrorMs,
  };

  powerOn() {
    this.#bootMs = this.#cluster.time.nowMs;
    this.fs.rmSync('/run', { recursive: true, force: true });
    this.fs.mkdirSync(RUNTIME_FOLDER, { recursive: true });
    const addresses = new FakeAddresses(this.clock);
    addresses.setLink({ index: 1, name: 'lo' });
    for (const [index, name] of ['eth1', 'eth2'].entries()) {
      addresses.setLink({ index: index + 2, name, mac: this.macText });
      const address = index === 0 ? this.address : `10.9.1.${this.#number}`;
      addresses.add({ interface: name, address, prefixLength: 24, scope: 'global', validSeconds: null });
      const address6 = `${index === 0 ? 'fd09' : 'fd09:1'}::${this.#number}`;
      addresses.add({ interface: name, address: address6, prefixLength: 64, scope: 'global', validSeconds: null });
    }
    const sysctls = new FakeSysctls();
    const ipvs = new IpvsWithSessions(sysctls);
    ipvs.onChange = () => this.kernel?.ipvs === ipvs && this.#cluster.onTableChange(this);
    ipvs.onFlush = (...flush) => this.kernel?.ipvs === ipvs && this.#cluster.onFlush(this, ...flush);
    this.kernel = {
      addresses,
      ipvs,
      firewall: new FakeFirewall(),
      sysctls,
      closed: new FakeClosedConnections(),
      connectionTable: new FakeConnectionTable(),
      conntrack: new FakeConntrack(),
      announcementNetwork: new FakeAnnouncementNetwork(this.clock),
      /** The results that the agent has been given since the boot: by probe, the machines that have had the role, and the addresses that have failed. */
      probes: new Map(),
      roleHolders: new Set(),
      failed: new Set(),
    };
  }

  powerOff() {
    for (const program of ['supervisor', 'vrrp']) this.kill(program);
    this.kernel = undefined;
    this.host.losePower();
  }

  /** Gives eth1 another IPv4 address. */
  renumber(address) {
    const target = { interface: 'eth1', prefixLength: 24 };
    this.kernel?.addresses.remove({ ...target, address: this.address });
    this.kernel?.addresses.add({ ...target, address, scope: 'global', validSeconds: null });
    this.address = address;
  }

  kill(program) {
    this.processes[program]?.kill();
    delete this.processes[program];
  }

  /** Does nothing without power, or if the program is running. */
  start(program) {
    if (this.kernel === undefined || this.processes[program] !== undefined) return;
    const process = new Process(this.#cluster.time, this.clock);
    const { clock, afterInput } = process;
    const system = { ...this.kernel, ...this.#cluster.network.attach(this, process), clock, afterInput, fs: this.fs };
    this.processes[program] = process;
    if (program === 'vrrp') this.#startVrrp(process, system);
    else void this.#startSupervisor(process, system);
  }

  /** Sends SIGTERM. With `isPermanent`, the program hands its roles over. */
  async stop(program, isPermanent = false) {
    const process = this.processes[program];
    if (process?.state !== 'running' || process.isStopping) return;
    process.isStopping = true;
    if (isPermanent) this.fs.mkdirSync(HANDOVER, { recursive: true });
    const { supervisor } = this;
    if (program === 'supervisor') this.supervisor = undefined;
    const stopped = program === 'vrrp' ? this.#stopVrrp(isPermanent) : supervisor?.stop();
    await Promise.race([stopped, new Promise((resolve) => process.onExit(resolve))]);
    if (this.processes[program] === process) this.kill(program);
  }

  /** Whether both programs are at work. */
  get isRunning() {
    return this.answers && this.processes.vrrp?.state === 'running' && !this.processes.vrrp.isStopping;
  }

  /** Whether the API answers. */
  get answers() {
    return this.supervisor !== undefined && this.processes.supervisor.state === 'running';
  }

  /** The configuration that runs, or that ran last. */
  get stored() {
    this.#stored = this.#latest?.stored ?? this.#stored;
    return this.#stored;
  }

  get setup() {
    return readConfig(this.stored);
  }

  listServices(vip) {
    return this.setup.byVip.get(vip) ?? [];
  }

  /** The name that the instance of {@link VIP} has here. */
  get instance() {
    return this.stored.config.instances.find(({ vips }) => vips[0].address === VIP)?.name;
  }

  get isOnTrial() {
    return this.#latest?.components.activeConfig.trial != null;
  }

  /** Whether the configuration to which a trial would return has a typo. */
  get hadTypo() {
    return this.#cluster.mistakes.has(this.#latest.components.activeConfig.trial.confirmed.hash);
  }

  /** Whether its configuration has all directors at their addresses. */
  get knowsAddresses() {
    return this.#cluster.directors.every(({ name, address }) => readAddress(this.stored.config, name) === address);
  }

  /** The holds on its disk, which include those that have no effect at the moment. */
  get savedHolds() {
    return this.fs.existsSync(AGENT_PATHS.holds) ? JSON.parse(this.fs.readFileSync(AGENT_PATHS.holds, 'utf8')) : [];
  }

  get overrides() {
    return this.#latest?.components.overrides.all ?? [];
  }

  get isWithdrawn() {
    return (
      this.#cluster.settings.kind === 'bgp' && this.answers && this.supervisor.state().bgp?.withdrawal !== undefined
    );
  }

  isDrained(name, service?) {
    const isOfService = (own) => service === undefined || (own.service ?? service) === service;
    return this.overrides.some((own) => own.realserver === name && isOfService(own));
  }

  /** Returns what the agent knows about a realserver's own drain. */
  findSelfDrain(service, name) {
    const { states = [] } = this.#latest?.components.checks.selfDrains ?? {};
    return states.find((own) => own.service === service && own.realserver === name);
  }

  getHealth(service) {
    return this.#latest?.components.checks.policies.getHealth(service);
  }

  /** Whether a realserver has failed so often that it needs longer to come up. */
  isDamped({ probes }) {
    return probes.some((key) => {
      const state = this.#latest.components.checks.prober.getState(key);
      return state?.verdict === 'down' && state.falls > 1;
    });
  }

  /** Whether the configuration on disk has this hash. */
  hasConfig(hash) {
    return this.fs.readFileSync(CONFIG, 'utf8').includes(`"${hash}"`);
  }

  /** Whether the kernel answers ARP for the address. */
  holds(address) {
    return this.#findAddresses(address).some(({ ifindex }) => ifindex !== 1);
  }

  /** Whether the kernel accepts packets for the VIP, also as a lame duck or by a local route. */
  accepts(vip) {
    return this.#findAddresses(vip).length > 0 || this.kernel?.announcementNetwork.accepted.includes(vip) === true;
  }

  /** @returns the reply's JSON */
  async request(path, body = {}, method = 'POST') {
    return (await routeRequest(this.supervisor, { method, url: new URL(path, 'http://agent'), body })).json;
  }

  #findAddresses(wanted) {
    return this.kernel?.addresses.addresses().filter(({ address }) => address === wanted) ?? [];
  }

  #startVrrp(process, system) {
    const listen = (serve) => {
      this.#serveSupervisor = serve;
      return { close() {} };
    };
    process.onExit(() => system.addresses.close());
    this.fs.rmSync(HANDOVER, { recursive: true, force: true });
    this.#stopVrrp = startVrrpProcess(
      { config: CONFIG, socket: AGENT_PATHS.vrrpSocket, protections: `${STATE_FOLDER}/hmac.json` },
      {
        ...system,
        listen,
        macvlans: new FakeMacvlans(system.addresses),
        routes: { add: () => 'present', removeOthers: () => [] },
        log: (_level, message, fields) => this.#cluster.log(`${this.name} vrrp: ${message} ${JSON.stringify(fields)}`),
        release: RELEASE_NAMES.hash,
      },
      new FakeServiceManager(),
      new OverloadGuard({ measureLoad: () => 0 }),
    );
  }

  async #startSupervisor(process, system) {
    const cluster = this.#cluster;
    const sleep = (delayMs) => new Promise((resolve) => process.after(delayMs, resolve));
    const { connectionTable } = system;
    this.samples.clear();
    const listPages = async function* () {
      for (let leftMs = cluster.listingMs; leftMs > 0; leftMs -= PAGE_MS) {
        await sleep(PAGE_MS);
        cluster.listedMs = cluster.time.nowMs;
        yield [];
      }
      yield* connectionTable.listPages();
    };
    const supervisor = new Supervisor({
      ...system,
      connectionTable: { ...connectionTable, listPages },
      journal: new Journal((line) => cluster.log(`${this.name} agent: ${line}`), this.clock.wall),
      random: cluster.random,
      createUuid: () => `id-${++this.#ids}`,
      clientTraffic: {
        sample: (segment) => {
          const [sample, next] = [this.samples.get(segment), { sources: new Set(), destinations: new Set() }];
          this.samples.set(segment, next);
          return sample ?? next;
        },
        retain: (segments) =>
          this.samples.keys().forEach((own) => void (segments.has(own) || this.samples.delete(own))),
        hasConnections: ([vip]) =>
          cluster.settings.hasClients && this.holds(vip) && cluster.getProxyState(this) !== 'dead',
      },
      readLoadCounters: () => ({ cores: [], drops: [], connectionBuckets: null, conntrack: null }),
      hasNeighbours: (segment) => cluster.network.connects(this.name, 'router', segment),
      surveyArp: async () => [],
      resolveMacs: async (addresses) => {
        const answering = cluster.directors.filter(
          (own) => own.kernel && cluster.network.connects(this.name, own.name, 'eth2'),
        );
        return new Map(
          answering
            .map((own) => [`10.9.1.${own.name.slice(2)}`, own.macText])
            .filter(([dip]) => addresses.includes(dip)),
        );
      },
      listConnections: async () => [],
      host: this.hostAccess,
      findLocalInterfaces: (vips) => new Map(vips.filter((vip) => this.holds(vip)).map((vip) => [vip, toSegment(vip)])),
      connectVrrp: () => this.#connectVrrp(process),
      createProbe: (spec) => {
        const before = system.probes.get(spec.key);
        const results = {
          process,
          outOf: new Set(before?.process === process ? [] : before?.outOf),
          failures: 0,
          isDown: false,
        };
        system.probes.set(spec.key, results);
        return async () => {
          const result = await cluster.probe(this, spec, sleep);
          const failures = result.ok ? 0 : results.failures + 1;
          if (result.ok) results.outOf.clear();
          else system.failed.add(spec.path?.address ?? spec.address);
          Object.assign(results, { failures, isDown: failures > spec.timing.retries });
          return result;
        };
      },
      askRealserver: (...question) => cluster.askRealserver(this, ...question, sleep),
      runProgram: async (program) => {
        const result = cluster.onCommand(this, program);
        await sleep(10);
        return result ?? { problem: undefined, exitCode: 0, output: '' };
      },
      createChannels: () => [],
      bird: { ask: async (command) => cluster.askBird(this, command), close() {} },
      processTable: {
        listProcessIds: async () => ['proxy', 'helper'],
        readProcessWords: async (id) => (cluster.getProxyState(this) === 'dead' ? [] : [id]),
      },
      runScript: async ({ run, timeoutMs }) => {
        const state = hasTypo(run) ? 'frozen' : cluster.getProxyState(this);
        await sleep(state === 'frozen' ? timeoutMs : 10);
        return state === 'up' ? undefined : `the proxy is ${state}`;
      },
      release: { hash: RELEASE_NAMES.hash, version: 'development' },
      configPath: CONFIG,
      stateFolder: STATE_FOLDER,
      runtimeFolder: RUNTIME_FOLDER,
      sysctlFile: '/sysctl.conf',
      handoverMark: HANDOVER,
    });
    process.onExit(() => {
      this.supervisor = undefined;
    });
    this.#latest = supervisor;
    await supervisor.start();
    for (const [key, results] of system.probes) if (results.process !== process) system.probes.delete(key);
    if (process.state !== 'dead') this.supervisor = supervisor;
  }

  receive(segment, source, destination) {
    if (source === undefined) return;
    this.samples.get(segment)?.sources.add(source);
    this.samples.get(segment)?.destinations.add(destination);
  }

  #connectVrrp(process) {
    const [{ vrrp }, serve] = [this.processes, this.#serveSupervisor];
    if (vrrp === undefined) return new PassThrough().destroy();
    const [client, server] = createStreams(this.#cluster.time, [process, vrrp]);
    vrrp.afterInput(() => serve(server));
    process.afterInput(() => client.emit('connect'));
    return client;
  }
}

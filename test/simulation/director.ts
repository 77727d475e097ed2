/** One simulated machine: its disk, its fake kernel, and the two real programs of the agent. */
import { PassThrough } from 'node:stream';
import { memfs } from 'memfs';
import { routeRequest } from '../../src/agent/api/routes.ts';
import { Journal } from '../../src/agent/runtime/journal.ts';
import { Supervisor } from '../../src/agent/supervisor.ts';
import { startVrrpProcess } from '../../src/agent/vrrp/process/main.ts';
import { OverloadGuard } from '../../src/agent/vrrp/process/overload-guard.ts';
import { FakeAddresses } from '../agent/kernel/fakes/fake-addresses.ts';
import { FakeAnnouncementNetwork } from '../agent/kernel/fakes/fake-announcement-network.ts';
import { FakeClosedConnections } from '../agent/kernel/fakes/fake-closed-connections.ts';
import { FakeConnectionTable } from '../agent/kernel/fakes/fake-connection-table.ts';
import { FakeFirewall } from '../agent/kernel/fakes/fake-firewall.ts';
import { FakeIpvs } from '../agent/kernel/fakes/fake-ipvs.ts';
import { FakeMacvlans } from '../agent/kernel/fakes/fake-macvlans.ts';
import { FakeServiceManager } from '../agent/kernel/fakes/fake-service-manager.ts';
import { FakeSysctls } from '../agent/kernel/fakes/fake-sysctls.ts';
import { KEY, keyText } from '../agent/peer-sync/directors-fixture.ts';
import { createStreams, toSegment } from './network.ts';
import { Process } from './virtual-time.ts';

const [CONFIG, HANDOVER] = ['/state/config.json', '/run/handover'];
const EPOCH_MS = 1_800_000_000_000;
/** The monotonic clock starts again at each boot, and the agent starts this much later. */
const UPTIME_MS = 20_000;
/** A slow kernel lists one page of its connection table in this time. */
const PAGE_MS = 5_000;

export class Director {
  readonly name: string;
  readonly mac: Uint8Array;
  readonly macText: string;
  readonly fs;
  /** The running process of `supervisor` and of `vrrp`. */
  readonly processes = {};
  /** undefined without power. */
  kernel;
  /** undefined until the supervisor has started. */
  supervisor: Supervisor | undefined;
  readonly receivedFrames = { eth1: 0, eth2: 0 };
  clockErrorMs = 0;
  isDiskFull = false;
  readonly #cluster;
  readonly #number: number;
  #bootMs = 0;
  #ids = 0;
  #stopVrrp;
  #serveSupervisor;

  constructor(cluster, number: number, stored) {
    this.#cluster = cluster;
    this.#number = number;
    this.name = `lb${number}`;
    this.mac = Uint8Array.of(2, 0, 0, 0, 0, number);
    this.macText = `02:00:00:00:00:0${number}`;
    const files = { [CONFIG]: JSON.stringify({ ...stored, self: this.name }), '/state/exchange.key': keyText(KEY) };
    this.fs = memfs(files).fs;
    const { openSync } = this.fs;
    this.fs.openSync = (path, flags, mode) => {
      if (!this.isDiskFull || flags === 'r' || path.startsWith('/run/')) return openSync(path, flags, mode);
      throw Object.assign(new Error('ENOSPC: no space left on device'), { code: 'ENOSPC' });
    };
  }

  readonly clock = {
    now: () => this.#cluster.time.nowMs - this.#bootMs + UPTIME_MS,
    wall: () => Math.floor(EPOCH_MS + this.#cluster.time.nowMs + this.clockErrorMs),
  };

  powerOn() {
    this.#bootMs = this.#cluster.time.nowMs;
    this.fs.rmSync('/run', { recursive: true, force: true });
    this.fs.mkdirSync('/run');
    const addresses = new FakeAddresses(this.clock);
    addresses.setLink({ index: 1, name: 'lo' });
    for (const [index, name] of ['eth1', 'eth2'].entries()) {
      addresses.setLink({ index: index + 2, name, mac: this.macText });
      const address = `10.9.${index}.${this.#number}`;
      addresses.add({ interface: name, address, prefixLength: 24, scope: 'global', validSeconds: null });
    }
    this.kernel = {
      addresses,
      ipvs: new FakeIpvs(),
      firewall: new FakeFirewall(),
      sysctls: new FakeSysctls(),
      closed: new FakeClosedConnections(),
      connectionTable: new FakeConnectionTable(),
      announcementNetwork: new FakeAnnouncementNetwork(this.clock),
    };
  }

  powerOff() {
    for (const program of ['supervisor', 'vrrp']) this.kill(program);
    this.kernel = undefined;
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
      { config: CONFIG, socket: '/run/vrrp.sock', protections: '/state/hmac.json' },
      {
        ...system,
        listen,
        macvlans: new FakeMacvlans(system.addresses),
        routes: { add: () => 'present', removeOthers: () => [] },
        log: (_level, message, fields) => this.#cluster.log(`${this.name} vrrp: ${message} ${JSON.stringify(fields)}`),
        release: 'aa',
      },
      new FakeServiceManager(),
      new OverloadGuard({ measureLoad: () => 0 }),
    );
  }

  async #startSupervisor(process, system) {
    const cluster = this.#cluster;
    const sleep = (delayMs) => new Promise((resolve) => process.after(delayMs, resolve));
    const { connectionTable } = system;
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
      countReceivedFrames: (segment) => this.receivedFrames[segment],
      hasNeighbours: (segment) => cluster.network.connects(this.name, 'router', segment),
      resolveMacs: async () => new Map(),
      listConnections: async () => [],
      findLocalInterfaces: (vips) => new Map(vips.filter((vip) => this.holds(vip)).map((vip) => [vip, toSegment(vip)])),
      connectVrrp: () => this.#connectVrrp(process),
      createProbe: (spec) => () => cluster.probe(this, spec, sleep),
      createChannels: () => [],
      bird: { ask: async (command) => cluster.askBird(this, command), close() {} },
      processTable: {
        listProcessIds: async () => ['1'],
        readProcessWords: async () => (cluster.getProxyState(this) === 'dead' ? [] : ['proxy']),
      },
      runScript: async ({ timeoutMs }) => {
        const state = cluster.getProxyState(this);
        await sleep(state === 'frozen' ? timeoutMs : 10);
        return state === 'up' ? undefined : `the proxy is ${state}`;
      },
      release: { hash: 'aa', version: 'development' },
      configPath: CONFIG,
      stateFolder: '/state',
      runtimeFolder: '/run',
      sysctlFile: '/sysctl.conf',
      handoverMark: HANDOVER,
    });
    process.onExit(() => {
      this.supervisor = undefined;
    });
    await supervisor.start();
    if (process.state !== 'dead') this.supervisor = supervisor;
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

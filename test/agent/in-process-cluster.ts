/** Runs whole agents, each a real supervisor and a real VRRP process, on virtual time and without any I/O. */
import { duplexPair } from 'node:stream';
import { setImmediate as settle } from 'node:timers/promises';
import { memfs } from 'memfs';
import { routeRequest } from '../../src/agent/api/routes.ts';
import { Journal } from '../../src/agent/runtime/journal.ts';
import { Supervisor } from '../../src/agent/supervisor.ts';
import { startVrrpProcess } from '../../src/agent/vrrp/process/main.ts';
import { OverloadGuard } from '../../src/agent/vrrp/process/overload-guard.ts';
import { FakeAnnouncementNetwork } from './kernel/fakes/fake-announcement-network.ts';
import { FakeClosedConnections } from './kernel/fakes/fake-closed-connections.ts';
import { FakeConnectionTable } from './kernel/fakes/fake-connection-table.ts';
import { FakeDatagrams } from './kernel/fakes/fake-datagrams.ts';
import { FakeFirewall } from './kernel/fakes/fake-firewall.ts';
import { FakeIpvs } from './kernel/fakes/fake-ipvs.ts';
import { FakeServiceManager } from './kernel/fakes/fake-service-manager.ts';
import { FakeSysctls } from './kernel/fakes/fake-sysctls.ts';
import { KEY, keyText } from './peer-sync/directors-fixture.ts';
import { storedConfig } from './stored-config-fixture.ts';
import { Segment } from './vrrp/process/simulated-segment.ts';

const CONFIG = '/state/config.json';

export class InProcessCluster {
  readonly segment = new Segment();
  readonly clock = this.segment.clock;
  readonly datagrams = new FakeDatagrams();
  /** The resync listener at each address. */
  readonly listeners = new Map();

  constructor() {
    // No datagram arrives while its sender is still running.
    const deliver = this.datagrams.deliver.bind(this.datagrams);
    this.datagrams.deliver = (...datagram) => this.clock.setTimer(this.clock.now() + 1, () => deliver(...datagram));
  }

  async boot(topology: string, self: string) {
    const agent = new InProcessAgent(this, storedConfig(topology, { self }));
    await agent.startSupervisor();
    return agent;
  }

  async run(seconds: number) {
    const endMs = this.clock.now() + seconds * 1_000;
    while (this.clock.now() < endMs) {
      await settle();
      this.clock.advanceTo(Math.min(this.clock.nextAtMs() ?? endMs, endMs));
    }
    await settle();
  }
}

class InProcessAgent {
  readonly ipvs = new FakeIpvs();
  readonly firewall = new FakeFirewall();
  readonly connectionTable = new FakeConnectionTable();
  readonly announcementNetwork = new FakeAnnouncementNetwork();
  readonly lines = [];
  readonly fs;
  /** The ARP frames that it has sent. */
  readonly frames;
  reachesRealservers = true;
  supervisor: Supervisor;
  readonly #cluster: InProcessCluster;
  #serveSupervisor;
  #ids = 0;

  constructor(cluster: InProcessCluster, stored) {
    const { address } = stored.config.directors.find(({ name }) => name === stored.self).dips[0];
    this.#cluster = cluster;
    this.fs = memfs({ [CONFIG]: JSON.stringify(stored), '/state/exchange.key': keyText(KEY) }).fs;
    const listen = (serve) => {
      this.#serveSupervisor = serve;
      return { close() {} };
    };
    const loop = cluster.segment.createDependencies(stored.self, cluster.segment.kernel(address), this.lines);
    this.frames = loop.frames.frames;
    startVrrpProcess(
      { config: CONFIG, socket: '/run/vrrp.sock', protections: '/state/hmac.json' },
      { ...loop, afterInput: this.#afterInput, fs: this.fs, listen },
      new FakeServiceManager(),
      new OverloadGuard({ measureLoad: () => 0 }),
    );
  }

  startSupervisor() {
    const { clock, datagrams, listeners } = this.#cluster;
    const { fs, ipvs, firewall, connectionTable, announcementNetwork } = this;
    this.supervisor = new Supervisor({
      clock,
      afterInput: this.#afterInput,
      fs,
      journal: new Journal(
        (line) => this.lines.push(line),
        () => clock.wall(),
      ),
      random: () => 0.5,
      createUuid: () => `id-${++this.#ids}`,
      ipvs,
      firewall,
      connectionTable,
      announcementNetwork,
      datagrams,
      sysctls: new FakeSysctls(),
      closed: new FakeClosedConnections(),
      hasNeighbours: () => true,
      connectVrrp: () => connect(this.#serveSupervisor),
      resyncTransport: createResyncTransport(listeners),
      createProbe: () => async () =>
        this.reachesRealservers ? { ok: true, latencyMs: 1 } : { ok: false, latencyMs: 1, error: 'no route' },
      createChannels: () => [],
      bird: { close() {} },
      processTable: {},
      release: { hash: 'aa', version: 'development' },
      configPath: CONFIG,
      stateFolder: '/state',
      runtimeFolder: '/run',
      sysctlFile: '/sysctl.conf',
      handoverMark: '/run/handover',
    });
    return this.supervisor.start();
  }

  get state() {
    return this.supervisor.state();
  }

  post(path: string, body = {}) {
    return routeRequest(this.supervisor, { method: 'POST', url: new URL(path, 'http://agent'), body });
  }

  readonly #afterInput = (work) => this.#cluster.clock.setTimer(this.#cluster.clock.now(), work);
}

function connect(accept) {
  const [client, server] = duplexPair();
  client.on('close', () => server.destroy());
  server.on('close', () => client.destroy());
  queueMicrotask(() => {
    client.emit('connect');
    accept(server);
  });
  return client;
}

function createResyncTransport(listeners) {
  return {
    async connect(from, to) {
      const listener = listeners.get(to);
      if (!listener?.isListening) throw new Error('connection refused');
      return connect((stream) => listener.onStream(stream, from));
    },
    createListener: ({ onStream }) => ({
      onStream,
      problem: null,
      bind(address) {
        this.isListening = address !== undefined;
        if (this.isListening) listeners.set(address, this);
      },
    }),
  };
}

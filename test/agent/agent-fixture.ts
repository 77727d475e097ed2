/**
 * Runs an agent with a fake kernel, a real control socket, real probes, realservers on loopback and a fake VRRP
 * process.
 */

import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer as createHttpServer, type Server as HttpServer, request as httpRequest } from 'node:http';
import { createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemDatagrams } from '../../src/agent/kernel/peer-udp-sockets.ts';
import { runAgent } from '../../src/agent/main.ts';
import type { FromVrrp, ToVrrp } from '../../src/agent/vrrp/protocol/supervisor-messages.ts';
import { destinationKey, serviceKey } from '../../src/agent/wire/ipvs.ts';
import { agentState } from '../../src/model/status/agent-state.ts';
import { FakeAnnouncementNetwork } from './kernel/fakes/fake-announcement-network.ts';
import { FakeClosedConnections } from './kernel/fakes/fake-closed-connections.ts';
import { FakeConnectionTable } from './kernel/fakes/fake-connection-table.ts';
import { FakeFirewall } from './kernel/fakes/fake-firewall.ts';
import { FakeIpvs } from './kernel/fakes/fake-ipvs.ts';
import { FakeProbeSockets } from './kernel/fakes/fake-probe-sockets.ts';
import { FakeServiceManager } from './kernel/fakes/fake-service-manager.ts';
import { FakeSysctls } from './kernel/fakes/fake-sysctls.ts';
import { FakeTcpConnector } from './kernel/fakes/fake-tcp-connector.ts';

export interface FixtureResponse {
  readonly status: number;
  // biome-ignore lint/suspicious/noExplicitAny: tests look into whatever came back
  readonly json: any;
}

export class AgentFixture {
  readonly folder = mkdtempSync(join(tmpdir(), 'lvs-agent-'));
  readonly ipvs = new FakeIpvs();
  readonly firewall = new FakeFirewall();
  /** The MAC address of each neighbour that answers. */
  readonly macs = new Map();
  readonly sysctls = new FakeSysctls();
  readonly sysctlFile = join(this.folder, 'sysctl.conf');
  readonly closed = new FakeClosedConnections();
  /** The IPVS connection table. null stands for one that is too large to read. */
  connections = null;
  readonly connectionTable = new FakeConnectionTable();
  readonly announcementNetwork = new FakeAnnouncementNetwork();
  readonly manager = new FakeServiceManager();
  /** Can be replaced before the agent starts. */
  streams = new FakeTcpConnector();
  readonly lines: string[] = [];
  readonly socket = join(this.folder, 'control.sock');
  readonly vrrpSocket = join(this.folder, 'vrrp.sock');
  readonly configPath = join(this.folder, 'config.json');
  #stop: (() => Promise<void>) | undefined;
  #realservers: HttpServer[] = [];
  vrrp: FakeVrrp | undefined;

  async start(): Promise<void> {
    const paths = {
      config: this.configPath,
      socket: this.socket,
      vrrpSocket: this.vrrpSocket,
      handover: join(this.folder, 'handover'),
      sysctlFile: this.sysctlFile,
    };
    const { ipvs, firewall, sysctls, closed, manager, streams } = this;
    const system = {
      ipvs,
      firewall,
      watchMarkRules: (onDeletion: () => void) => firewall.watch(onDeletion),
      resolveMacs: async () => this.macs,
      sysctls,
      closed,
      listConnections: async () => this.connections,
      connectionTable: this.connectionTable,
      countReceivedFrames: () => null,
      hasNeighbours: () => true,
      announcementNetwork: this.announcementNetwork,
      manager,
      datagrams: systemDatagrams,
      peerSockets: new FakeProbeSockets(),
      streams,
    };
    this.#stop = await runAgent(paths, system, (line) => this.lines.push(line));
  }

  async stop(): Promise<void> {
    await this.#stop?.();
    this.#stop = undefined;
  }

  async restart(): Promise<void> {
    await this.stop();
    await this.start();
  }

  async end(): Promise<void> {
    await this.stop();
    await this.vrrp?.close();
    for (const server of this.#realservers) {
      server.closeAllConnections();
      server.close();
    }
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** Starts a web server at 127.0.0.(20 + number). Tests can change its behaviour while it runs. */
  async realserver(number: number): Promise<Realserver> {
    const realserver: Realserver = { port: 0, behaviour: 'serve', requests: 0 };
    const server = createHttpServer((_request, response) => {
      realserver.requests++;
      if (realserver.behaviour === 'serve') response.end('ok\n');
      if (realserver.behaviour === 'fail') response.writeHead(502).end();
    });
    this.#realservers.push(server);
    server.listen(0, `127.0.0.${20 + number}`);
    await once(server, 'listening');
    const address = server.address();
    realserver.port = typeof address === 'object' && address !== null ? address.port : 0;
    return realserver;
  }

  async startVrrp(): Promise<FakeVrrp> {
    this.vrrp = new FakeVrrp(this.vrrpSocket);
    await this.vrrp.ready;
    return this.vrrp;
  }

  async request(method: string, path: string, body?: unknown): Promise<FixtureResponse> {
    const { status, text } = await this.#send(method, path, body);
    return { status, json: text === '' ? null : JSON.parse(text) };
  }

  /** Returns the complete response body. */
  async text(path: string): Promise<string> {
    return (await this.#send('GET', path)).text;
  }

  #send(method: string, path: string, body?: unknown): Promise<{ status: number; text: string }> {
    return new Promise((resolve, reject) => {
      const request = httpRequest({ socketPath: this.socket, method, path, agent: false }, (response) => {
        let text = '';
        response.setEncoding('utf8').on('data', (part: string) => {
          text += part;
        });
        response.on('end', () => resolve({ status: response.statusCode ?? 0, text }));
      });
      request.on('error', reject);
      request.end(typeof body === 'string' || body === undefined ? body : JSON.stringify(body));
    });
  }

  /** Returns the events, one JSON line each. */
  async events(): Promise<string[]> {
    return new Promise((resolve, reject) => {
      const request = httpRequest({ socketPath: this.socket, path: '/v1/events', agent: false }, (response) => {
        let text = '';
        response.setEncoding('utf8').on('data', (part: string) => {
          text += part;
        });
        response.on('end', () => resolve(text.trimEnd().split('\n')));
      });
      request.on('error', reject);
      request.end();
    });
  }

  async state() {
    return agentState.parse((await this.request('GET', '/v1/state')).json);
  }

  /** Returns a service's kernel weights, oldest first, in the form `127.0.0.21:80=1 …`. */
  async weights(key = 'tcp 10.77.1.100:80'): Promise<string> {
    const entry = (await this.ipvs.read()).find(({ service }) => serviceKey(service.id) === key);
    if (entry === undefined) return 'none';
    return entry.destinations
      .toReversed()
      .map(({ destination }) => `${destinationKey(destination)}=${destination.weight}`)
      .join(' ');
  }
}

export interface Realserver {
  port: number;
  behaviour: 'serve' | 'fail' | 'hang';
  requests: number;
}

/** Plays the VRRP process's side of the connection to the supervisor. */
export class FakeVrrp {
  readonly received: ToVrrp[] = [];
  readonly ready: Promise<unknown>;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  /** The error with which it rejects a configuration, or null to accept it. */
  refusal: string | null = null;

  constructor(path: string) {
    this.#server = createServer((socket) => {
      this.#sockets.add(socket);
      socket.on('close', () => this.#sockets.delete(socket));
      socket.on('error', () => {});
      let rest = '';
      socket.setEncoding('utf8').on('data', (text: string) => {
        const lines = (rest + text).split('\n');
        rest = lines.pop() ?? '';
        for (const line of lines) this.#receive(JSON.parse(line) as ToVrrp);
      });
    }).listen(path);
    this.ready = once(this.#server, 'listening');
  }

  #receive(message: ToVrrp): void {
    this.received.push(message);
    if (message.type === 'config') this.send({ type: 'configured', error: this.refusal });
    if (message.type === 'record') {
      const error = message.on ? null : 'no recording is running';
      this.send({ type: 'recording', path: message.on ? '/x/1.jsonl' : null, bytes: 7, error });
    }
  }

  send(message: FromVrrp): void {
    for (const socket of this.#sockets) socket.write(`${JSON.stringify(message)}\n`);
  }

  sendText(text: string): void {
    for (const socket of this.#sockets) socket.write(text);
  }

  get connections(): number {
    return this.#sockets.size;
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await new Promise((resolve) => this.#server.close(resolve));
  }
}

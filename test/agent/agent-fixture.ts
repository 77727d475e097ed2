/**
 * Runs an agent in real time, with a real control socket, real scripts and realservers on loopback. The kernel and the
 * VRRP process are fakes. A test that needs no other program uses virtual-agent.ts.
 */

import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer as createHttpServer, request as httpRequest } from 'node:http';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemDatagrams } from '../../src/agent/kernel/peer-udp-sockets.ts';
import { runAgent } from '../../src/agent/main.ts';
import { FakeHost } from './fake-host.ts';
import { FakeKernelAgent, type Realserver } from './fake-kernel-agent.ts';
import { FakeVrrp } from './fake-vrrp.ts';
import { FakeProbeSockets } from './kernel/fakes/fake-probe-sockets.ts';
import { FakeServiceManager } from './kernel/fakes/fake-service-manager.ts';
import { FakeTcpConnector } from './kernel/fakes/fake-tcp-connector.ts';

export class AgentFixture extends FakeKernelAgent {
  readonly folder = mkdtempSync(join(tmpdir(), 'lvs-agent-'));
  readonly manager = new FakeServiceManager();
  readonly socket = join(this.folder, 'control.sock');
  readonly vrrpSocket = join(this.folder, 'vrrp.sock');
  readonly configPath = join(this.folder, 'config.json');
  #stop: (() => Promise<void>) | undefined;
  readonly #servers = [];

  async start(): Promise<void> {
    const paths = {
      config: this.configPath,
      socket: this.socket,
      vrrpSocket: this.vrrpSocket,
      handover: join(this.folder, 'handover'),
      sysctlFile: join(this.folder, 'sysctl.conf'),
    };
    const system = {
      ...this.kernel,
      host: new FakeHost(),
      watchMarkRules: (onDeletion: () => void) => this.firewall.watch(onDeletion),
      manager: this.manager,
      datagrams: systemDatagrams,
      peerSockets: new FakeProbeSockets(),
      streams: new FakeTcpConnector(),
    };
    this.#stop = await runAgent(paths, system, (line) => this.lines.push(line));
  }

  async stop(): Promise<void> {
    await this.#stop?.();
    this.#stop = undefined;
  }

  async end(): Promise<void> {
    await this.stop();
    this.vrrp?.close();
    for (const server of this.#servers) server.close().closeAllConnections?.();
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** Starts a web server at 127.0.0.(20 + number). */
  async realserver(number: number): Promise<Realserver> {
    const realserver: Realserver = { port: 0, behaviour: 'serve', requests: 0 };
    const server = createHttpServer((_request, response) => {
      realserver.requests++;
      if (realserver.behaviour === 'serve') response.end('ok\n');
      if (realserver.behaviour === 'fail') response.writeHead(502).end();
    });
    this.#servers.push(server);
    await once(server.listen(0, `127.0.0.${20 + number}`), 'listening');
    realserver.port = server.address().port;
    return realserver;
  }

  async startVrrp(): Promise<FakeVrrp> {
    this.vrrp = new FakeVrrp();
    const server = createServer((socket) => this.vrrp.accept(socket));
    this.#servers.push(server);
    await once(server.listen(this.vrrpSocket), 'listening');
    return this.vrrp;
  }

  /** Returns the events, one JSON line each. */
  async events(): Promise<string[]> {
    return (await this.text('/v1/events')).trimEnd().split('\n');
  }

  protected send(method: string, path: string, body?: unknown): Promise<{ status: number; text: string }> {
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
}

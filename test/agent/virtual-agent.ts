/**
 * Runs a supervisor and its real probes in virtual time (../virtual-clock.ts). Its disk and its network are in memory,
 * so no result depends on the speed of the machine.
 */

import { randomUUID } from 'node:crypto';
import { duplexPair, PassThrough } from 'node:stream';
import { memfs } from 'memfs';
import { onTestFinished } from 'vitest';
import { readProcessUsage } from '../../src/agent/api/cpu-and-memory-usage.ts';
import { routeRequest } from '../../src/agent/api/routes.ts';
import { toHttpError } from '../../src/agent/api/server.ts';
import { createProbeFactory } from '../../src/agent/checks/probes/probe-factory.ts';
import { systemClock as clock } from '../../src/agent/kernel/clock.ts';
import { Journal } from '../../src/agent/runtime/journal.ts';
import { Supervisor } from '../../src/agent/supervisor/supervisor.ts';
import { runThrough, startVirtualClock } from '../virtual-clock.ts';
import { FakeHost } from './fake-host.ts';
import { FakeKernelAgent, type Realserver } from './fake-kernel-agent.ts';
import { FakeVrrp } from './fake-vrrp.ts';
import { FakeDatagrams } from './kernel/fakes/fake-datagrams.ts';
import { FakeWebServers } from './kernel/fakes/fake-web-servers.ts';
import { KEY, keyText } from './peer-sync/directors-fixture.ts';
import { webTopology } from './stored-config-fixture.ts';

const NO_RESYNC = {
  createListener: () => ({ problem: null, isListening: false, bind() {} }),
  connect: () => Promise.reject(new Error('no peer offers a resync')),
};

export class VirtualAgent extends FakeKernelAgent {
  readonly folder = '/state';
  readonly configPath = '/state/config.json';
  readonly host = new FakeHost();
  readonly sysctlFile = '/state/sysctl.conf';
  readonly fs = memfs({ '/state': null }).fs;
  readonly web: FakeWebServers;
  readonly datagrams: FakeDatagrams;
  /** What the agent would have sent and run. */
  readonly alerts = [];
  readonly commands = [];
  #supervisor: Supervisor | undefined;

  /** Create it in a test or in `beforeEach`. It shares the network of `neighbour`, and stops when the test ends. */
  constructor(neighbour?: VirtualAgent) {
    super();
    this.web = neighbour?.web ?? new FakeWebServers();
    this.datagrams = neighbour?.datagrams ?? new FakeDatagrams();
    startVirtualClock();
    onTestFinished(() => this.stop());
  }

  async start(): Promise<void> {
    const send = async (alerts) => ({ answer: `${this.alerts.push(...alerts)} received` });
    const supervisor = new Supervisor({
      ...this.kernel,
      clock,
      afterInput: (work) => setTimeout(work),
      fs: this.fs,
      journal: new Journal((line) => this.lines.push(line), clock.wall),
      random: () => 0.5,
      createUuid: randomUUID,
      datagrams: this.datagrams,
      resyncTransport: NO_RESYNC,
      connectVrrp: () => this.#connectVrrp(),
      bird: { close() {} },
      createChannels: () => [{ name: 'webhook', target: 'test', batchDelayMs: 0, pauseMs: 0, maxBatchSize: 1, send }],
      createProbe: createProbeFactory({ streams: this.web }),
      runProgram: async (program) => {
        this.commands.push(program);
        return { exitCode: 0, output: '' };
      },
      runScript: async (script) => void this.commands.push(script),
      host: this.host,
      findLocalInterfaces: () => new Map(),
      processTable: {},
      readProcessUsage,
      release: { hash: 'aa', version: 'development' },
      configPath: this.configPath,
      stateFolder: this.folder,
      runtimeFolder: this.folder,
      sysctlFile: this.sysctlFile,
      handoverMark: `${this.folder}/handover`,
    });
    await runThrough(supervisor.start());
    this.#supervisor = supervisor;
  }

  async stop(): Promise<void> {
    const supervisor = this.#supervisor;
    this.#supervisor = undefined;
    if (supervisor !== undefined) await runThrough(supervisor.stop());
  }

  /** Starts a web server at 127.0.0.(20 + number). */
  realserver(number: number): Realserver {
    return this.web.start(`127.0.0.${20 + number}`);
  }

  /** Unlike `lines`, the events include those that the VRRP process has logged. */
  get events() {
    return this.#supervisor.system.journal.since(0);
  }

  startVrrp(): FakeVrrp {
    this.vrrp = new FakeVrrp();
    return this.vrrp;
  }

  protected async send(method: string, path: string, body?: unknown) {
    if (this.#supervisor === undefined) throw new Error('the agent is not running');
    const request = { method, url: new URL(path, 'http://agent'), body: body && JSON.parse(JSON.stringify(body)) };
    const answer = routeRequest(this.#supervisor, request).then(
      ({ json, text = JSON.stringify(json) }) => ({ status: 200, text }),
      (error) => ({ status: toHttpError(error).status, text: JSON.stringify(toHttpError(error).body) }),
    );
    return method === 'GET' ? answer : runThrough(answer);
  }

  #connectVrrp() {
    if (this.vrrp === undefined || this.vrrp.isClosed) return new PassThrough().destroy();
    const [client, server] = duplexPair();
    client.on('close', () => server.destroy());
    server.on('close', () => client.destroy());
    this.vrrp.accept(server);
    queueMicrotask(() => client.emit('connect'));
    return client;
  }
}

/** Starts two unconfigured agents that can sync, and the two realservers of the topology. */
export async function startTwoAgents() {
  const lb1 = new VirtualAgent();
  const lb2 = new VirtualAgent(lb1);
  for (const agent of [lb1, lb2]) {
    agent.fs.writeFileSync(`${agent.folder}/exchange.key`, keyText(KEY));
    agent.startVrrp();
    await agent.start();
  }
  return { lb1, lb2, topology: webTopology({ ports: [lb1.realserver(1).port, lb1.realserver(2).port] }) };
}

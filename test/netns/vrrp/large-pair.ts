/** Two directors with hundreds of VRRP instances, in network namespaces that four links connect. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createConnection } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { VrrpClient } from '../../../src/agent/failover/vrrp-client.ts';
import { systemClock } from '../../../src/agent/kernel/clock.ts';
import { VRRP_NODE_OPTIONS } from '../../../src/controller/host/desired/agent-units.ts';
import { loadTopology } from '../../../src/model/config/load-topology.ts';
import { signalProcess } from '../../signal-process.ts';

const PROGRAM = resolve(import.meta.dirname, '../../../dist/vrrp.mjs');
const LINKS = [0, 1, 2, 3];
const HOSTS = { a: 11, b: 12 };
export type Host = keyof typeof HOSTS;
/** Matches a VIP in the output of `ip address`. */
export const VIP = / (10\.8\d\.1\.\d+|fd8\d::1:\d+)\//;

export interface PairOptions {
  readonly instances: number;
  readonly family?: 4 | 6;
  /** Returns more keys for an instance, in YAML's flow style. */
  readonly keys?: (index: number) => string;
  /** More top-level keys of the topology. */
  readonly more?: string;
}

export class LargePair {
  readonly folder = mkdtempSync(join(tmpdir(), 'vrrp-pair-'));
  readonly logs = { a: '', b: '' };
  readonly #options: PairOptions;
  readonly #clients: VrrpClient[] = [];

  constructor(options: PairOptions) {
    this.#options = options;
    const { config, problems } = loadTopology(this.#renderTopology(), '/topology.yaml');
    if (!config) throw new Error(JSON.stringify(problems.slice(0, 3)));
    for (const self of ['a', 'b'] as const) {
      writeFileSync(this.path(self, 'json'), JSON.stringify({ generation: 1, hash: 'x', self, config }));
      execFileSync('ip', ['netns', 'add', this.#getNamespace(self)]);
    }
    for (const link of LINKS)
      this.ip('a', `link add e${link} type veth peer name e${link} netns ${this.#getNamespace('b')}`);
    for (const [host, number] of Object.entries(HOSTS) as [Host, number][])
      for (const link of LINKS) {
        this.ip(host, `address add 10.8${link}.0.${number}/16 dev e${link}`);
        this.ip(host, `address add fd8${link}::${number}/64 dev e${link} nodad`);
        this.ip(host, `address add fe80::${number}/64 dev e${link} nodad`);
        this.ip(host, `link set e${link} addrgenmode none up`);
      }
  }

  path(host: Host, ending: string): string {
    return join(this.folder, `${host}.${ending}`);
  }

  ip(host: Host, line: string): string {
    return execFileSync('ip', ['-n', this.#getNamespace(host), ...line.split(' ')], { encoding: 'utf8' });
  }

  /** Starts a program at normal priority. */
  spawn(host: Host, command: readonly string[]): ChildProcess {
    return spawn('ip', ['netns', 'exec', this.#getNamespace(host), ...command]);
  }

  /** Starts our VRRP process, and connects the supervisor's client to it. */
  startOurs(host: Host): VrrpClient {
    const files = { config: 'json', socket: 'sock', handover: 'handover', protections: 'hmac', clocks: 'clocks' };
    const args = Object.entries(files).flatMap(([option, ending]) => [`--${option}`, this.path(host, ending)]);
    this.#startLogged(host, [process.execPath, ...VRRP_NODE_OPTIONS, PROGRAM, ...args]);
    const ignore = () => undefined;
    const client: VrrpClient = new VrrpClient({
      connectVrrp: () => createConnection(this.path(host, 'sock')),
      clock: systemClock,
      onConnect: () => client.send({ type: 'ready' }),
      onRelay: ({ instance }) => client.send({ type: 'relay-ready', instance }),
      onTransition: ignore,
      onFirstReport: ignore,
      onHandOver: ignore,
      onLowerPriority: ignore,
      onReport: ignore,
      onAlive: ignore,
    });
    client.start();
    this.#clients.push(client);
    return client;
  }

  startKeepalived(host: Host): void {
    const instances = this.#listInstances().map(
      ({ name, link, vrid, vip }) =>
        `vrrp_instance ${name} {\n interface e${link}\n virtual_router_id ${vrid}\n priority ${host === 'a' ? 110 : 100}\n nopreempt\n virtual_ipaddress {\n ${vip}\n }\n}\n`,
    );
    // Without max_auto_priority, keepalived gives itself real-time priority when a timer is late.
    const text = `global_defs {\n vrrp_version 3\n max_auto_priority -1\n}\n${instances.join('')}`;
    writeFileSync(this.path(host, 'conf'), text);
    const pidFiles = ['-p', this.path(host, 'pid'), '-r', this.path(host, 'vrrp-pid')];
    this.#startLogged(host, ['keepalived', '-nlP', '-f', this.path(host, 'conf'), ...pidFiles]);
  }

  /** Counts the VIPs on the interfaces other than the loopback. */
  countVips(host: Host): number {
    const lines = this.ip(host, '-o address').split('\n');
    return lines.filter((line) => VIP.test(line) && !/^\d+: lo /.test(line)).length;
  }

  /** Counts the changes of state that either program has logged. */
  countTransitions(): number {
    return `${this.logs.a}${this.logs.b}`.match(/ is (MASTER|BACKUP|FAULT) |Entering \w+ STATE/g)?.length ?? 0;
  }

  listProcessIds(host: Host): number[] {
    const output = execFileSync('ip', ['netns', 'pids', this.#getNamespace(host)], { encoding: 'utf8' });
    return output.split('\n').filter(Boolean).map(Number);
  }

  /** Returns the number of packets that the namespace of a process has received. */
  static countReceived(pid: number): number {
    const rows = readFileSync(`/proc/${pid}/net/dev`, 'utf8').matchAll(/^ *e\d: *\d+ +(\d+)/gm);
    return [...rows].reduce((sum, [, packets]) => sum + Number(packets), 0);
  }

  /** Stops the processes first, so that neither of keepalived's two can react to the other's end. */
  static crash(pids: readonly number[]): void {
    for (const signal of ['SIGSTOP', 'SIGKILL'])
      for (const pid of pids)
        try {
          signalProcess(pid, signal);
        } catch {
          // The process has already ended.
        }
  }

  close(): void {
    for (const client of this.#clients) client.stop();
    for (const host of ['a', 'b'] as const) {
      LargePair.crash(this.listProcessIds(host));
      execFileSync('ip', ['netns', 'del', this.#getNamespace(host)]);
    }
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 3 });
  }

  #getNamespace(host: Host): string {
    return `pair-${this.folder.slice(-6)}-${host}`;
  }

  #startLogged(host: Host, command: readonly string[]): void {
    const { stdout, stderr } = this.spawn(host, command);
    for (const stream of [stdout, stderr])
      stream?.on('data', (text) => {
        this.logs[host] += text;
      });
  }

  #listInstances() {
    return Array.from({ length: this.#options.instances }, (_, index) => {
      const [link, vrid] = [index % LINKS.length, 1 + Math.floor(index / LINKS.length)];
      const vip = this.#options.family === 6 ? `fd8${link}::1:${vrid}` : `10.8${link}.1.${vrid}`;
      return { name: `v${index}`, link, vrid, vip };
    });
  }

  #renderTopology(): string {
    const { keys, more = '' } = this.#options;
    const directors = Object.entries(HOSTS).map(([host, number]) => {
      const dips = LINKS.map((link) => `e${link}: [10.8${link}.0.${number}, "fd8${link}::${number}"]`);
      return `  ${host}: { dip: { ${dips.join(', ')} } }\n`;
    });
    const instances = this.#listInstances().map(
      ({ name, link, vrid, vip }, index) =>
        `  ${name}: { vrid: ${vrid}, interface: e${link}, vips: ["${vip}"], prefer: [a, b], ${keys?.(index) ?? ''} }\n`,
    );
    return `cluster: large\ndirectors:\n${directors.join('')}vrrp:\n${instances.join('')}${more}\n`;
  }
}

/** Runs our VRRP process on a host of the test LAN. The test takes the supervisor's end of the link. */

import type { ChildProcess } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { createConnection, type Socket } from 'node:net';
import { join, resolve } from 'node:path';
import type { FromVrrp, InstanceReport, ToVrrp } from '../../../src/agent/vrrp/protocol/supervisor-messages.ts';
import { VRRP_NODE_OPTIONS } from '../../../src/controller/host/desired/agent-units.ts';
import type { Config } from '../../../src/model/config/config.ts';
import { waitUntil } from '../../wait.ts';
import { HIGH_PRIORITY, type VrrpLan } from './lan.ts';

const PROCESS = resolve(import.meta.dirname, '../../../dist/vrrp.mjs');
const TWIN = resolve(import.meta.dirname, '../../../dist/native', process.arch, 'twin');

export class VrrpAgent {
  readonly lines: string[] = [];
  readonly transitions: Extract<FromVrrp, { type: 'transition' }>[] = [];
  /** Whether to answer `relay` with `relay-ready` immediately, like a supervisor with nothing to relay. */
  answersRelays = true;
  /** Replies to `record` messages. */
  readonly recordings: Extract<FromVrrp, { type: 'recording' }>[] = [];
  readonly #lan: VrrpLan;
  readonly #host: string;
  readonly #socketPath: string;
  readonly #handoverPath: string;
  readonly #configPath: string;
  #child: ChildProcess | undefined;
  #socket: Socket | undefined;
  #report: Extract<FromVrrp, { type: 'report' }> | undefined;

  constructor(lan: VrrpLan, host: string, config: Config) {
    this.#lan = lan;
    this.#host = host;
    this.#socketPath = join(lan.dir, `${host}.sock`);
    this.#handoverPath = join(lan.dir, `${host}.handover`);
    this.#configPath = join(lan.dir, `${host}.json`);
    this.writeConfig(config);
  }

  writeConfig(config: Config): void {
    writeFileSync(this.#configPath, JSON.stringify({ generation: 1, hash: 'x', self: this.#host, config }));
  }

  removeConfig(): void {
    rmSync(this.#configPath);
  }

  /** Starts a single process, or an active and a standby process under `twin`, as the systemd unit does. */
  start(mode: 'alone' | 'with standby' = 'alone', ...extraArgs: readonly string[]): this {
    const at = (end: string): string => join(this.#lan.dir, `${this.#host}.${end}`);
    const files = ['--config', this.#configPath, '--socket', this.#socketPath, '--handover', this.#handoverPath];
    const state = ['--protections', at('hmac'), '--clocks', at('clocks')];
    const program = [process.execPath, ...VRRP_NODE_OPTIONS, PROCESS, ...files, ...state, ...extraArgs];
    const command = mode === 'alone' ? program : [TWIN, ...program, '--in-turn'];
    const child = this.#lan.spawn(this.#host, [...HIGH_PRIORITY, ...command]);
    child.stdout?.on('data', (text: Buffer) => this.lines.push(...text.toString().trimEnd().split('\n')));
    child.stderr?.on('data', (text: Buffer) => this.lines.push(...text.toString().trimEnd().split('\n')));
    this.#child = child;
    return this;
  }

  /** Connects as the supervisor does. */
  async connect(): Promise<this> {
    let isTrying = false;
    this.#report = undefined;
    await waitUntil(`the VRRP process on ${this.#host} sends a report`, () => {
      if (!isTrying)
        this.#tryConnect(() => {
          isTrying = false;
        });
      isTrying = true;
      return this.#report !== undefined;
    });
    return this;
  }

  send(message: ToVrrp): void {
    this.#socket?.write(`${JSON.stringify(message)}\n`);
  }

  instance(name = 'public'): InstanceReport | undefined {
    return this.#report?.instances.find((instance) => instance.name === name);
  }

  get latenessMs(): { readonly last: number; readonly worst: number } | undefined {
    return this.#report?.latenessMs;
  }

  async waitForState(state: InstanceReport['state'], name = 'public', withinMs = 15_000): Promise<InstanceReport> {
    return waitUntil(
      () =>
        `${this.#host} reaches ${state}; last report: ${JSON.stringify(this.instance(name))}\n${this.lines.join('\n')}`,
      () => {
        const report = this.instance(name);
        return report?.state === state && report;
      },
      withinMs,
    );
  }

  /** Lists the PIDs of the processes under `twin`, the active one first. A standby process has no listening socket. */
  listProcessIds(): readonly number[] {
    const children = this.#lan.exec(this.#host, 'pgrep', '-P', String(this.#child?.pid)).trim().split('\n');
    const isActive = (pid: string): boolean => this.#lan.exec(this.#host, 'ss', '-xlpH').includes(`pid=${pid},`);
    return children.toSorted((a, b) => Number(isActive(b)) - Number(isActive(a))).map(Number);
  }

  signal(name: NodeJS.Signals): Promise<void> {
    const child = this.#child;
    const ended = new Promise<void>((done) => child?.on('exit', () => done()));
    child?.kill(name);
    return ['SIGSTOP', 'SIGCONT', 'SIGHUP'].includes(name) ? Promise.resolve() : ended;
  }

  /** Stops the process as `systemctl stop` does: writes the hand-over marker file, then sends SIGTERM. */
  stopPermanently(): Promise<void> {
    writeFileSync(this.#handoverPath, '');
    return this.signal('SIGTERM');
  }

  #tryConnect(onEnd: () => void): void {
    const socket = createConnection(this.#socketPath);
    let rest = '';
    socket.setEncoding('utf8');
    socket.on('error', () => undefined);
    socket.on('close', onEnd);
    socket.on('data', (text: string) => {
      const lines = (rest + text).split('\n');
      rest = lines.pop() ?? '';
      for (const line of lines) this.#handleMessage(JSON.parse(line) as FromVrrp);
    });
    this.#socket = socket;
  }

  #handleMessage(message: FromVrrp): void {
    if (message.type === 'report') this.#report = message;
    if (message.type === 'transition') this.transitions.push(message);
    if (message.type === 'relay' && this.answersRelays) this.send({ type: 'relay-ready', instance: message.instance });
    if (message.type === 'recording') this.recordings.push(message);
  }
}

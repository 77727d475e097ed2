/** The supervisor's client for the VRRP process. It connects, reconnects after a failure, and exchanges JSON lines. */
import type { Duplex } from 'node:stream';
import type { Clock } from '../kernel/clock.ts';
import { createLineReader } from '../runtime/line-reader.ts';
import { applyChanges } from '../vrrp/protocol/report-changes.ts';
import type { FromVrrp, FullReport, InstanceReport, ToVrrp } from '../vrrp/protocol/supervisor-messages.ts';

const RECONNECT_DELAY_MS = 500;
/** The VRRP process counts as dead after this long without a message. It normally sends a report every second. */
const LIVENESS_TIMEOUT_MS = 3_000;
/** The interval of a timer whose lateness shows how long the supervisor itself was too busy to read messages. */
const PULSE_MS = 1_000;
/** The VRRP process normally replies within one iteration of its event loop, or after it has flushed a recording. */
const REPLY_TIMEOUT_MS = 3_000;

type Message<Type> = Extract<FromVrrp, { type: Type }>;

export interface VrrpClientOptions {
  /** Starts a connection to the VRRP process. The stream emits `connect` when it is open. */
  readonly connectVrrp: () => Duplex;
  readonly clock: Clock;
  readonly onConnect: () => void;
  readonly onTransition: (transition: Message<'transition'>) => void;
  /** Called with the first report on a new connection. Later changes arrive through {@link onTransition}. */
  readonly onFirstReport: (instances: readonly InstanceReport[]) => void;
  readonly onRelay: (relay: Message<'relay'>) => void;
  readonly onHandOver: (handOver: Message<'hand-over'>) => void;
  readonly onLowerPriority: (event: Message<'lower-priority'>) => void;
  readonly onReport: (instances: readonly InstanceReport[]) => void;
  readonly onAlive: (alive: boolean) => void;
}

export type Recording = Message<'recording'>;

export class VrrpClient {
  isConnected = false;
  /** It is kept after the VRRP process dies. */
  report: FullReport | undefined;
  /** Why the VRRP process has rejected the active configuration. */
  configError: string | null = null;
  reported: { readonly atMs: number; readonly wallMs: number } | null = null;
  readonly #options: VrrpClientOptions;
  /** The last published message of each type on this connection, as JSON. */
  readonly #published = new Map<ToVrrp['type'], string>();
  #socket: Duplex | undefined;
  #hasFirstReport = false;
  #wasAlive = false;
  #connectedMs = 0;
  #lastReceivedMs = Number.NEGATIVE_INFINITY;
  #cancelTimer: () => void = () => {};
  #nextPulseMs = Number.POSITIVE_INFINITY;
  #cancelPulse: () => void = () => {};
  #isStopped = false;
  /** Resolves the call that waits for a reply, by the type of that reply. */
  readonly #waiting = new Map<FromVrrp['type'], (reply: FromVrrp | null) => void>();

  constructor(options: VrrpClientOptions) {
    this.#options = options;
  }

  start(): void {
    this.#connect();
    this.#pulse();
  }

  #pulse(): void {
    const { clock } = this.#options;
    const busyMs = Math.max(0, clock.now() - this.#nextPulseMs);
    this.#lastReceivedMs = Math.min(clock.now(), this.#lastReceivedMs + busyMs);
    this.#connectedMs = Math.min(clock.now(), this.#connectedMs + busyMs);
    this.#nextPulseMs = clock.now() + PULSE_MS;
    this.#cancelPulse = clock.setTimer(this.#nextPulseMs, () => this.#pulse());
  }

  /** The time without the supervisor's own delay, which must not count as silence of the VRRP process. */
  get #listenedUntilMs(): number {
    return Math.min(this.#options.clock.now(), this.#nextPulseMs);
  }

  get isAlive(): boolean {
    return this.isConnected && this.#listenedUntilMs - this.#lastReceivedMs < LIVENESS_TIMEOUT_MS;
  }

  get instances(): readonly InstanceReport[] {
    return this.report?.instances ?? [];
  }

  /** Sends a message that replaces the last one of its type, if it differs. Publish it again after `onConnect`. */
  publish(message: ToVrrp): void {
    const text = JSON.stringify(message);
    if (text !== this.#published.get(message.type) && this.send(message)) this.#published.set(message.type, text);
  }

  /** @returns false if the client is not connected */
  send(message: ToVrrp): boolean {
    if (!this.isConnected) return false;
    this.#socket?.write(`${JSON.stringify(message)}\n`);
    return true;
  }

  /** Returns why the saved configuration was rejected. No reply is no error, because the process reads it at its start. */
  async configure(): Promise<string | null> {
    return (await this.#ask({ type: 'config', config: {} }, 'configured'))?.error ?? null;
  }

  /** Starts or stops recording the VRRP events to a file. An older release does not reply. */
  record(on: boolean): Promise<Recording | null> {
    return this.#ask({ type: 'record', on }, 'recording');
  }

  #ask<Type extends FromVrrp['type']>(message: ToVrrp, type: Type): Promise<Message<Type> | null> {
    this.#waiting.get(type)?.(null);
    if (!this.send(message)) return Promise.resolve(null);
    const { clock } = this.#options;
    return new Promise((resolve) => {
      const cancel = clock.setTimer(clock.now() + REPLY_TIMEOUT_MS, () => this.#waiting.get(type)?.(null));
      this.#waiting.set(type, (reply) => {
        this.#waiting.delete(type);
        cancel();
        resolve(reply as Message<Type> | null);
      });
    });
  }

  /** Drops the connection if the VRRP process has stopped sending messages. Call this periodically. */
  checkLiveness(): void {
    const silentMs = this.#listenedUntilMs - Math.max(this.#lastReceivedMs, this.#connectedMs);
    if (this.isConnected && silentMs >= LIVENESS_TIMEOUT_MS) this.#socket?.destroy();
    this.#reportLiveness();
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelPulse();
    this.#cancelTimer();
    this.#socket?.destroy();
  }

  #connect(): void {
    const socket = this.#options.connectVrrp();
    this.#socket = socket;
    socket.setEncoding('utf8');
    socket.on('connect', () => {
      this.isConnected = true;
      this.#hasFirstReport = false;
      this.#connectedMs = this.#options.clock.now();
      this.#lastReceivedMs = Number.NEGATIVE_INFINITY;
      this.#published.clear();
      this.#options.onConnect();
    });
    socket.on('data', createLineReader({ onLine: (line) => this.#receive(line), onTooLong: () => socket.destroy() }));
    // Ignore errors, because every error is followed by a 'close' event, whose handler reconnects.
    socket.on('error', () => {});
    socket.on('close', () => this.#onClose());
  }

  #onClose(): void {
    this.isConnected = false;
    for (const resolve of this.#waiting.values()) resolve(null);
    if (this.#isStopped) return;
    this.#reportLiveness();
    const { clock } = this.#options;
    this.#cancelTimer = clock.setTimer(clock.now() + RECONNECT_DELAY_MS, () => this.#connect());
  }

  #receive(line: string): void {
    const message = parseLine(line);
    if (message === undefined) return;
    this.#lastReceivedMs = this.#options.clock.now();
    if (message.type === 'report') this.#handleReport(message);
    if (message.type === 'changes' && this.report !== undefined) this.#handleReport(applyChanges(this.report, message));
    if (message.type === 'configured') this.configError = message.error;
    this.#waiting.get(message.type)?.(message);
    if (message.type === 'transition') this.#options.onTransition(message);
    if (message.type === 'relay') this.#options.onRelay(message);
    if (message.type === 'hand-over') this.#options.onHandOver(message);
    if (message.type === 'lower-priority') this.#options.onLowerPriority(message);
    this.#reportLiveness();
  }

  #handleReport(report: FullReport): void {
    const { clock } = this.#options;
    this.report = report;
    this.reported = { atMs: clock.now(), wallMs: clock.wall() };
    if (report.offersChanges) this.send({ type: 'send-changes' });
    this.#options.onReport(report.instances);
    if (this.#hasFirstReport) return;
    this.#hasFirstReport = true;
    this.#options.onFirstReport(report.instances);
  }

  #reportLiveness(): void {
    if (this.isAlive === this.#wasAlive) return;
    this.#wasAlive = !this.#wasAlive;
    this.#options.onAlive(this.#wasAlive);
  }
}

/** A VRRP process of another release can send types that this one does not know, and so does not handle. */
function parseLine(line: string): FromVrrp | undefined {
  try {
    const value: unknown = JSON.parse(line);
    return typeof value === 'object' && value !== null && 'type' in value ? (value as FromVrrp) : undefined;
  } catch {
    return undefined;
  }
}

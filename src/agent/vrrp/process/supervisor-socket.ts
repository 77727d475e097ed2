/**
 * The Unix socket (mode 0600) on which the VRRP process exchanges newline-delimited JSON with the supervisor. The
 * messages are defined in supervisor-messages.ts.
 */

import { chmodSync, mkdirSync, rmSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { dirname } from 'node:path';
import type { Duplex } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import * as z from 'zod/mini';
import { timeSchema } from '../../../model/config/field-schemas.ts';
import { createLineReader } from '../../runtime/line-reader.ts';
import { ReportEncoder } from '../protocol/report-changes.ts';
import type { FromVrrp, FullReport, ToVrrp } from '../protocol/supervisor-messages.ts';
import type { Hold } from '../protocol/takeover-hold.ts';
import type { TrackerState } from '../protocol/tracked-state.ts';
import type { Log } from './journal-log.ts';

/**
 * The maximum amount of unsent data for one connection. If a supervisor stops reading and exceeds this limit, it is
 * disconnected. A full report has about 500 bytes for each instance.
 */
const MAX_BACKLOG_BYTES = 8 * 1024 * 1024;
/** The wait is short, because the next process must start before the peers' master_down timers expire. */
const CLOSE_TIMEOUT_MS = 200;
/** A supervisor before 0.12.0 sends the whole configuration, with all services, after this text. */
const CONFIG_MESSAGE_START = '{"type":"config","config":{';

export interface LinkHandlers {
  onMessage(message: Exclude<ToVrrp, { type: 'send-changes' }>, reply: (message: FromVrrp) => void): void;
  /**
   * Returns the current state.
   * @param names - the instances to include; all by default
   */
  report(names?: Iterable<string>): FullReport;
}

export type Listen = (serve: (socket: Duplex) => void) => Pick<Server, 'close'>;

/** Listens on `path`, replacing a socket file left by a previous process. */
export function listenOn(path: string, log: Log): Listen {
  return (serve) => {
    mkdirSync(dirname(path), { recursive: true, mode: 0o755 });
    rmSync(path, { force: true });
    const mask = process.umask(0o177);
    const server = createServer(serve);
    server.on('error', (error) => log('error', 'error on the socket to the agent', { path, error: error.message }));
    server.listen(path, () => chmodSync(path, 0o600));
    process.umask(mask);
    return server;
  };
}

export class LinkServer {
  readonly #server: ReturnType<Listen>;
  /** The connections. One that has asked for changes has an encoder. */
  readonly #clients = new Map<Duplex, ReportEncoder | undefined>();
  readonly #handlers: LinkHandlers;
  readonly #log: Log;

  constructor(listen: Listen, handlers: LinkHandlers, log: Log) {
    this.#handlers = handlers;
    this.#log = log;
    this.#server = listen((socket) => this.#serve(socket));
  }

  get hasClients(): boolean {
    return this.#clients.size > 0;
  }

  /**
   * Sends the messages to every client, followed by a report. They go in one write, so that the supervisor acts on the
   * messages with the new state.
   * @param names - the instances that may have changed; all by default
   */
  broadcast(messages: readonly FromVrrp[], names?: Iterable<string>): void {
    for (const [client, encoder] of this.#clients)
      this.#write(client, [...messages, encoder?.encode(this.#handlers.report(names)) ?? this.#handlers.report()]);
  }

  /** Sends a full report to every client. This is needed when the list of instances has changed. */
  broadcastFullReport(): void {
    for (const client of this.#clients.keys()) this.#sendFullReport(client);
  }

  /** Resolves when the clients have received all messages, or after a short time. */
  async close(): Promise<void> {
    this.#server.close();
    const clients = [...this.#clients.keys()];
    const sent = clients.map((client) => new Promise<void>((resolve) => client.end(resolve)));
    await Promise.race([Promise.all(sent), sleep(CLOSE_TIMEOUT_MS, undefined, { ref: false })]);
    for (const client of clients) client.destroy();
  }

  #serve(socket: Duplex): void {
    this.#clients.set(socket, undefined);
    socket.setEncoding('utf8');
    const lines = createLineReader({
      onLine: (line) => this.#receive(socket, line),
      onTooLong: () => socket.destroy(),
      replace: (start) => (start.startsWith(CONFIG_MESSAGE_START) ? `${CONFIG_MESSAGE_START}}}` : undefined),
    });
    socket.on('data', lines);
    socket.on('error', () => undefined); // A 'close' event follows.
    socket.on('close', () => this.#clients.delete(socket));
    this.#write(socket, [{ ...this.#handlers.report(), offersChanges: true }]);
  }

  #receive(socket: Duplex, line: string): void {
    const message = parseMessage(line);
    if (message === undefined)
      this.#log('warning', 'ignored an invalid or unknown message from the agent', { length: line.length });
    else if (message.type === 'send-changes') {
      this.#clients.set(socket, new ReportEncoder());
      this.#sendFullReport(socket);
    } else this.#handlers.onMessage(message, (reply) => this.#write(socket, [reply]));
  }

  #sendFullReport(socket: Duplex): void {
    const report = this.#handlers.report();
    this.#clients.get(socket)?.reset(report);
    this.#write(socket, [report]);
  }

  #write(socket: Duplex, messages: readonly FromVrrp[]): void {
    if (socket.writableLength > MAX_BACKLOG_BYTES) socket.destroy();
    else socket.write(Buffer.from(messages.map((message) => `${JSON.stringify(message)}\n`).join('')));
  }
}

const holdsSchema: z.ZodMiniType<readonly Hold[]> = z.array(
  z.object({
    instance: z.nullable(z.string()),
    reason: z.string(),
    untilMs: z.nullable(timeSchema),
    endsAlone: z.boolean(),
    isFault: z.exactOptional(z.literal(true)),
    silentSinceMs: z.exactOptional(timeSchema),
  }),
);

const yieldSchema = z.object({ instance: z.string(), cause: z.optional(z.string()) });

/**
 * Parses one line from the supervisor. Returns undefined if the line is malformed or has an unknown type (for example,
 * from another release).
 */
export function parseMessage(line: string): ToVrrp | undefined {
  let value: unknown;
  try {
    value = JSON.parse(line);
  } catch {
    return undefined;
  }
  return isRecord(value) ? toMessage(value) : undefined;
}

function toMessage(value: Record<string, unknown>): ToVrrp | undefined {
  switch (value['type']) {
    case 'ready':
    case 'protections':
    case 'send-changes':
      return { type: value['type'] };
    case 'holds':
      return z.validate(holdsSchema, value['holds']) ? (value as unknown as ToVrrp) : undefined;
    case 'restraints':
      return isRestraints(value['restraints']) ? (value as unknown as ToVrrp) : undefined;
    case 'yield':
    case 'concede':
      return z.validate(yieldSchema, value) ? (value as unknown as ToVrrp) : undefined;
    case 'relay-ready':
    case 'end-lame-duck':
    case 'announce':
    case 'reclaim':
      return typeof value['instance'] === 'string' ? { type: value['type'], instance: value['instance'] } : undefined;
    case 'record':
      return typeof value['on'] === 'boolean' ? { type: 'record', on: value['on'] } : undefined;
    case 'tracking': {
      const { scripts, services, files = {} } = value;
      return [scripts, services, files].every(isTrackerStateMap) ? (value as unknown as ToVrrp) : undefined;
    }
    case 'config':
      return isRecord(value['config']) ? (value as unknown as ToVrrp) : undefined;
    default:
      return undefined;
  }
}

const TRACKER_STATES: readonly unknown[] = ['up', 'down', 'unknown'] satisfies TrackerState[];

function isTrackerStateMap(value: unknown): boolean {
  return isRecord(value) && Object.values(value).every((state) => TRACKER_STATES.includes(state));
}

function isRestraints(value: unknown): boolean {
  return isRecord(value) && Object.values(value).every(isRecord);
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

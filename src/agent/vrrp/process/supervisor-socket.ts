/**
 * The Unix socket (mode 0600) on which the VRRP process exchanges newline-delimited JSON with the supervisor. The
 * messages are defined in supervisor-messages.ts.
 */

import { chmodSync, mkdirSync, rmSync } from 'node:fs';
import { createServer, type Server, type Socket } from 'node:net';
import { dirname } from 'node:path';
import * as z from 'zod/mini';
import { timeSchema } from '../../../model/config/field-schemas.ts';
import type { FromVrrp, ToVrrp } from '../protocol/supervisor-messages.ts';
import type { Hold } from '../protocol/takeover-hold.ts';
import type { TrackerState } from '../protocol/tracked-state.ts';
import type { Log } from './journal-log.ts';

/**
 * The maximum length of one message. It is large because a whole configuration is sent as one line, and 1,000 services
 * take about 1 MB.
 */
const MAX_LINE_LENGTH = 16 * 1024 * 1024;
/**
 * The maximum amount of unsent data for one connection. If a supervisor stops reading and exceeds this limit, it is
 * disconnected.
 */
const MAX_BACKLOG_BYTES = 1024 * 1024;

export interface LinkHandlers {
  onMessage(message: ToVrrp, reply: (message: FromVrrp) => void): void;
  /** Returns the first message to send on a new connection. */
  greeting(): FromVrrp;
}

export class LinkServer {
  readonly #server: Server;
  readonly #clients = new Set<Socket>();
  readonly #handlers: LinkHandlers;
  readonly #log: Log;

  /** Listens on `path`, replacing a socket file left by a previous process. */
  constructor(path: string, handlers: LinkHandlers, log: Log) {
    this.#handlers = handlers;
    this.#log = log;
    mkdirSync(dirname(path), { recursive: true, mode: 0o755 });
    rmSync(path, { force: true });
    const mask = process.umask(0o177);
    this.#server = createServer((socket) => this.#serve(socket));
    this.#server.on('error', (error) =>
      this.#log('error', 'error on the socket to the agent', { path, error: error.message }),
    );
    this.#server.listen(path, () => chmodSync(path, 0o600));
    process.umask(mask);
  }

  /**
   * Sends a message to every connected client.
   * @returns whether any client is connected
   */
  broadcast(message: FromVrrp): boolean {
    for (const client of this.#clients) this.#write(client, message);
    return this.#clients.size > 0;
  }

  close(): void {
    for (const client of this.#clients) client.destroy();
    this.#server.close();
  }

  #serve(socket: Socket): void {
    this.#clients.add(socket);
    socket.setEncoding('utf8');
    const lines = createLineReader(
      (line) => this.#receive(socket, line),
      () => socket.destroy(),
    );
    socket.on('data', lines);
    socket.on('error', () => undefined); // A 'close' event follows.
    socket.on('close', () => this.#clients.delete(socket));
    this.#write(socket, this.#handlers.greeting());
  }

  #receive(socket: Socket, line: string): void {
    const message = parseMessage(line);
    if (message === undefined)
      this.#log('warning', 'ignored an invalid or unknown message from the agent', { length: line.length });
    else this.#handlers.onMessage(message, (reply) => this.#write(socket, reply));
  }

  #write(socket: Socket, message: FromVrrp): void {
    if (socket.writableLength > MAX_BACKLOG_BYTES) socket.destroy();
    else socket.write(`${JSON.stringify(message)}\n`);
  }
}

/** Assembles lines from chunks in linear time. */
function createLineReader(onLine: (line: string) => void, onTooLong: () => void): (text: string) => void {
  let pieces: string[] = [];
  let length = 0;
  return (text) => {
    const [first = '', ...more] = text.split('\n');
    pieces.push(first);
    length += first.length;
    for (const start of more) {
      onLine(pieces.join(''));
      pieces = [start];
      length = start.length;
    }
    if (length > MAX_LINE_LENGTH) onTooLong();
  };
}

const holdsSchema: z.ZodMiniType<readonly Hold[]> = z.array(
  z.object({
    instance: z.nullable(z.string()),
    reason: z.string(),
    untilMs: z.nullable(timeSchema),
    endsAlone: z.boolean(),
    isFault: z.exactOptional(z.literal(true)),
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
  if (!isRecord(value)) return undefined;
  switch (value['type']) {
    case 'ready':
      return { type: 'ready' };
    case 'protections':
      return { type: 'protections' };
    case 'holds':
      return z.validate(holdsSchema, value['holds']) ? (value as unknown as ToVrrp) : undefined;
    case 'yield':
      return z.validate(yieldSchema, value) ? (value as unknown as ToVrrp) : undefined;
    case 'relay-ready':
    case 'end-lame-duck':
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

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Carries the requests and replies of a resync. Each side has at most one unread message. */

import type { Duplex } from 'node:stream';
import * as z from 'zod/mini';
import { toSingleLine } from '../../model/single-line-text.ts';
import type { Clock } from '../kernel/clock.ts';
import { findProblem } from '../runtime/json-validator.ts';
import { createLineReader } from '../runtime/line-reader.ts';
import { failureSchema } from './messages.ts';

/** Longer than the time for which a large configuration keeps an agent busy. */
export const REPLY_TIMEOUT_MS = 15_000;
const MAX_CAUSE_LENGTH = 300;

export class Channel {
  readonly #clock: Clock;
  readonly #socket: Duplex;
  #line: string | undefined;
  #error: Error | undefined;
  #wake = (): void => {};

  constructor(clock: Clock, socket: Duplex) {
    this.#clock = clock;
    this.#socket = socket;
    const onLine = (line: string): void => {
      if (this.#line !== undefined) this.close('it sent an unexpected message');
      this.#line = line;
      this.#wake();
    };
    socket.setEncoding('utf8');
    socket.on('data', createLineReader({ onLine, onTooLong: () => this.close('its message is too long') }));
    socket.on('error', ({ message }) => this.close(message));
    socket.on('close', () => this.close('it closed the connection'));
  }

  get isClosed(): boolean {
    return this.#error !== undefined;
  }

  send(message: object): void {
    if (this.#error === undefined) this.#socket.write(`${JSON.stringify(message)}\n`);
  }

  /** @throws Error if the channel is closed, or the message is late or invalid */
  async receive<Message>(schema: z.ZodMiniType<Message>, timeoutMs = REPLY_TIMEOUT_MS): Promise<Message> {
    const endMs = this.#clock.now() + timeoutMs;
    const cancel = this.#clock.setTimer(endMs, () => this.close(`it sent nothing for ${timeoutMs / 1000} s`));
    while (this.#line === undefined && this.#error === undefined)
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    cancel();
    if (this.#error !== undefined) throw this.#error;
    const message = parseJson(this.#line ?? '');
    this.#line = undefined;
    if (z.validate(failureSchema, message))
      throw new Error(`it cannot list the table: ${toSingleLine(message.cause.slice(0, MAX_CAUSE_LENGTH))}`);
    if (findProblem(schema, message, 'message') !== undefined) throw new Error('it sent an invalid message');
    return message as Message;
  }

  close(cause = 'the connection was closed'): void {
    this.#error ??= new Error(cause);
    this.#socket.destroy();
    this.#wake();
  }
}

function parseJson(line: string): unknown {
  try {
    return JSON.parse(line);
  } catch {
    return undefined;
  }
}

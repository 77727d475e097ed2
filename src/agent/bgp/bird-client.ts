/** Asks BIRD questions over its control socket. */
import { statSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { dirname } from 'node:path';
import { type BirdReply, parseReply } from '../wire/bird-replies.ts';

export const BIRD_SOCKET = '/run/bird/bird.ctl';
const TIMEOUT_MS = 3_000;

export class BirdClient {
  readonly #path: string;
  #socket: Socket | undefined;

  constructor(path: string) {
    this.#path = path;
  }

  /**
   * Sends one command. Calls must not overlap.
   * @throws Error if BIRD does not answer
   */
  async ask(command: string): Promise<BirdReply> {
    try {
      if (this.#socket === undefined || this.#socket.destroyed) {
        this.#socket = connectAsGroup(this.#path);
        await readReply(this.#socket);
      }
      const reply = readReply(this.#socket);
      this.#socket.write(`${command}\n`);
      return await reply;
    } catch (error) {
      this.close();
      throw error;
    }
  }

  close(): void {
    this.#socket?.destroy();
  }
}

/**
 * The socket belongs to BIRD's user and group, and the agent lacks CAP_DAC_OVERRIDE. With BIRD's RPM packages, only
 * that group may enter the folder. On Debian, the folder can belong to root. connect(2) is called at once.
 */
function connectAsGroup(path: string): Socket {
  const own = process.getegid?.() ?? 0;
  try {
    for (const step of [dirname(path), path]) process.setegid?.(statSync(step).gid);
    return connect(path)
      .setEncoding('utf8')
      .on('error', () => {});
  } finally {
    process.setegid?.(own);
  }
}

function readReply(socket: Socket): Promise<BirdReply> {
  const { promise, resolve, reject } = Promise.withResolvers<BirdReply>();
  let text = '';
  const onData = (more: string): void => {
    text += more;
    const reply = parseReply(text);
    if (reply !== undefined) resolve(reply);
  };
  const onClose = (): void => reject(socket.errored ?? new Error('BIRD has closed the connection'));
  const timer = setTimeout(() => reject(new Error(`no answer within ${TIMEOUT_MS / 1000} s`)), TIMEOUT_MS);
  socket.on('data', onData).on('close', onClose);
  return promise.finally(() => {
    clearTimeout(timer);
    socket.off('data', onData).off('close', onClose);
  });
}

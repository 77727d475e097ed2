/** A long-running download. The content is discarded and only its bytes are counted. */
import type { Socket } from 'node:net';
import { nowMs } from './clock.ts';
import { dial, type FailureCause, getFailureCause, type Target } from './connect-to-target.ts';
import { formatRequest } from './http.ts';
import type { ConnectionHandle, LongLivedConnection } from './long-lived-connection-interface.ts';

export interface DownloadPlan {
  readonly target: Target;
  readonly downloadPath: string;
  /** The download counts as broken if no data arrives for this long. */
  readonly patienceMs: number;
  /**
   * The maximum read rate in bytes per second. The limit forces the server to send slowly. If omitted, the rate is
   * unlimited.
   */
  readonly bytesASecond?: number;
}

export class Download implements ConnectionHandle {
  readonly #onCut: (held: LongLivedConnection) => void;
  readonly #socket: Socket;
  readonly #bytesASecond: number;
  #held: LongLivedConnection = { kind: 'download', openedMs: nowMs(), received: 0 };
  #head = '';
  /** File size in bytes, known after the header has arrived. */
  #size: number | undefined;
  #onProgress: (() => void) | undefined;

  /**
   * Creates a download.
   * @param onCut - called if the download breaks
   */
  constructor(
    { target, downloadPath, patienceMs, bytesASecond = Number.POSITIVE_INFINITY }: DownloadPlan,
    onCut: (held: LongLivedConnection) => void,
  ) {
    this.#onCut = onCut;
    this.#bytesASecond = bytesASecond;
    this.#socket = dial(target, () => this.#socket.write(formatRequest(target.address, downloadPath, 'keep-alive')));
    this.#socket.setTimeout(patienceMs, () => this.#markCut('stalled'));
    this.#socket.on('error', (error) => this.#markCut(getFailureCause(error)));
    this.#socket.on('close', () => this.#markCut('closed'));
    this.#socket.on('data', (chunk) => this.#read(chunk));
  }

  getState(): LongLivedConnection {
    return this.#held;
  }

  verify(): Promise<void> {
    if (this.#held.cut !== undefined || this.#isComplete()) return Promise.resolve();
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#onProgress = resolve;
    return promise;
  }

  close(): void {
    this.#socket.removeAllListeners('close').destroy();
  }

  #read(chunk: string | Buffer): void {
    const size = this.#size === undefined ? this.#readHead(chunk.toString('latin1')) : chunk.length;
    this.#held = { ...this.#held, received: this.#held.received + size };
    if (this.#isComplete()) this.close();
    else this.#throttle();
    this.#onProgress?.();
  }

  #throttle(): void {
    const { openedMs, received } = this.#held;
    const aheadMs = (received / this.#bytesASecond) * 1000 - (nowMs() - openedMs);
    if (aheadMs < 1) return;
    this.#socket.pause();
    setTimeout(() => this.#socket.resume(), aheadMs);
  }

  /**
   * Adds received text to the HTTP response header. Once the header is complete, returns the number of body bytes that
   * arrived after it. Until then, returns 0.
   */
  #readHead(text: string): number {
    this.#head += text;
    const end = this.#head.indexOf('\r\n\r\n');
    if (end === -1) return 0;
    const server = /^x-host: *(\S+)\r?$/im.exec(this.#head)?.[1];
    if (server !== undefined) this.#held = { ...this.#held, server };
    this.#size = Number(/^content-length: *(\d+)\r?$/im.exec(this.#head)?.[1] ?? 0);
    if (!this.#head.startsWith('HTTP/1.1 200 ')) this.#markCut(this.#head.slice(9, 12));
    return this.#head.length - end - 4;
  }

  #isComplete(): boolean {
    return this.#size !== undefined && this.#held.received >= this.#size;
  }

  #markCut(cause: FailureCause): void {
    if (this.#held.cut !== undefined || this.#isComplete()) return;
    this.#held = { ...this.#held, cut: { cause, atMs: nowMs() } };
    this.close();
    this.#onCut(this.#held);
    this.#onProgress?.();
  }
}

/** Plays the VRRP process's side of the connection to the supervisor. */
import type { Duplex } from 'node:stream';
import type { FromVrrp, ToVrrp } from '../../src/agent/vrrp/protocol/supervisor-messages.ts';

export class FakeVrrp {
  readonly received: ToVrrp[] = [];
  readonly #sockets = new Set<Duplex>();
  /** The error with which it rejects a configuration, or null to accept it. */
  refusal: string | null = null;
  isClosed = false;

  accept(socket: Duplex): void {
    this.#sockets.add(socket);
    socket.on('close', () => this.#sockets.delete(socket));
    socket.on('error', () => {});
    let rest = '';
    socket.setEncoding('utf8').on('data', (text: string) => {
      const lines = (rest + text).split('\n');
      rest = lines.pop() ?? '';
      for (const line of lines) this.#receive(JSON.parse(line) as ToVrrp);
    });
  }

  #receive(message: ToVrrp): void {
    this.received.push(message);
    if (message.type === 'config') this.send({ type: 'configured', error: this.refusal });
    if (message.type === 'record') {
      const error = message.on ? null : 'no recording is running';
      this.send({ type: 'recording', path: message.on ? '/x/1.jsonl' : null, bytes: 7, error });
    }
  }

  send(message: FromVrrp): void {
    this.sendText(`${JSON.stringify(message)}\n`);
  }

  /** A stream in memory would otherwise deliver a reply before the supervisor waits for it. */
  sendText(text: string): void {
    for (const socket of this.#sockets) queueMicrotask(() => socket.write(text));
  }

  get connections(): number {
    return this.#sockets.size;
  }

  close(): void {
    this.isClosed = true;
    for (const socket of this.#sockets) socket.destroy();
  }
}

/** A fake {@link TcpConnector} built on Node's sockets. A callback decides where marked connections go. */
import { connect } from 'node:net';
import type {
  ConnectOnlyHandlers,
  PendingConnection,
  RawConnectionHandlers,
  SocketHandlers,
  TcpConnector,
  TcpTarget,
} from '../../../../src/agent/kernel/tcp-connector.ts';

export interface FakeEndpoint {
  readonly host: string;
  readonly port: number;
}

export class FakeTcpConnector implements TcpConnector {
  readonly targets: TcpTarget[] = [];
  readonly #route: (target: TcpTarget) => FakeEndpoint | string;

  /**
   * @param route - returns the real endpoint, or an error code to fail before sending; defaults to the target itself
   */
  constructor(route: (target: TcpTarget) => FakeEndpoint | string = ({ address, port }) => ({ host: address, port })) {
    this.#route = route;
  }

  connectOnly(target: TcpTarget, { onConnected, onError }: ConnectOnlyHandlers): PendingConnection {
    const onOpen: SocketHandlers['onOpen'] = (socket) => {
      socket.on('error', () => {}).resetAndDestroy();
      onConnected();
    };
    return this.open(target, { onOpen, onError });
  }

  openRaw(target: TcpTarget, { onOpen, onError }: RawConnectionHandlers): PendingConnection {
    let end = (): void => {};
    const onSocket: SocketHandlers['onOpen'] = (socket) => {
      socket.on('error', () => {});
      end = () => void socket.removeAllListeners('data').resetAndDestroy();
      onOpen(socket);
    };
    const pending = this.open(target, { onOpen: onSocket, onError });
    return {
      close: () => {
        pending.close();
        end();
      },
    };
  }

  open(target: TcpTarget, { onOpen, onError }: SocketHandlers): PendingConnection {
    const isMarked = target.mark !== null;
    if (isMarked) this.targets.push(target);
    const end = isMarked ? this.#route(target) : { host: target.address, port: target.port };
    if (typeof end === 'string') {
      onError(end, true);
      return { close: () => {} };
    }
    const localAddress = isMarked ? undefined : target.from?.address;
    const socket = connect({ ...end, ...(localAddress ? { localAddress } : {}) });
    const fail = ({ code = '' }: NodeJS.ErrnoException): void => onError(code, false);
    socket.once('error', fail);
    socket.once('connect', () => {
      socket.off('error', fail);
      onOpen(socket);
    });
    return { close: () => void (socket.connecting && socket.destroy()) };
  }
}

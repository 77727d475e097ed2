/** A fake {@link TcpConnector} built on Node's sockets. */
import { connect } from 'node:net';
import type {
  ConnectOnlyHandlers,
  PendingConnection,
  RawConnectionHandlers,
  SocketHandlers,
  TcpConnector,
  TcpTarget,
} from '../../../../src/agent/kernel/tcp-connector.ts';

export class FakeTcpConnector implements TcpConnector {
  /** The targets with a firewall mark, which Node's sockets cannot set. */
  readonly targets: TcpTarget[] = [];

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
    if (target.mark !== null) this.targets.push(target);
    const socket = connect({
      host: target.address,
      port: target.port,
      localAddress: target.from?.address ?? undefined,
    });
    const fail = ({ code = '' }: NodeJS.ErrnoException): void => onError(code, false);
    socket.once('error', fail);
    socket.once('connect', () => {
      socket.off('error', fail);
      onOpen(socket);
    });
    return { close: () => void (socket.connecting && socket.destroy()) };
  }
}

/** UDP sockets for messages between the agents of a cluster. */
import { createSocket } from 'node:dgram';
import { type Address, getFamily, parseAddress } from '../../model/address.ts';

export interface DatagramHandlers {
  onOpen(): void;
  onDatagram(bytes: Uint8Array, source: Address): void;
  /** Called when opening the socket or sending a datagram fails. If opening failed, the socket is closed. */
  onError(problem: string, isClosed: boolean): void;
}

export interface DatagramSocket {
  /** Sends a datagram to the given address. Failures are reported through {@link DatagramHandlers.onError}. */
  send(bytes: Uint8Array, to: Address): void;
  close(): void;
}

export interface Datagrams {
  /**
   * Opens a UDP socket that is bound to `address` and `port` and accepts datagrams from any source port. Never throws.
   */
  open(at: { readonly address: Address; readonly port: number }, handlers: DatagramHandlers): DatagramSocket;
}

export const systemDatagrams: Datagrams = {
  open({ address, port }, { onOpen, onDatagram, onError }) {
    const socket = createSocket(getFamily(address) === 4 ? { type: 'udp4' } : { type: 'udp6', ipv6Only: true });
    let isClosed = false;
    const close = (): void => {
      if (isClosed) return;
      isClosed = true;
      socket.close();
    };
    socket.on('error', ({ message }) => {
      if (isClosed) return;
      close();
      onError(message, true);
    });
    socket.on('listening', onOpen);
    socket.on('message', (bytes, { address: from }) => {
      const source = parseAddress(from);
      if (source !== undefined) onDatagram(bytes, source);
    });
    socket.bind({ address, port, exclusive: true });
    return {
      send: (bytes, to) => {
        if (isClosed) return;
        socket.send(bytes, port, to, (error) => {
          if (error !== null && !isClosed) onError(error.message, false);
        });
      },
      close,
    };
  },
};

/**
 * Resets the clients of TCP connections that IPVS has forgotten. A client accepts only a reset with its exact sequence
 * number, which the director does not know. But it answers a SYN on an open connection with an ACK (RFC 5961, section
 * 4), and the director's own TCP answers that ACK with the right reset. If IPVS still forwards the connection, the ACK
 * goes to the realserver and does no harm.
 */
import { connect } from 'node:net';
import { setImmediate as nextTurn, setTimeout as pause } from 'node:timers/promises';
import type { SyncedConnection } from '../wire/ipvs-sync.ts';

const SOCKETS_AT_ONCE = 100;
/** Linux sends at most one such ACK in 500 ms (tcp_invalid_ratelimit), and another director may just have asked. */
const REPEAT_AFTER_MS = 600;

/** Never rejects. A client that cannot be reached in this way is reset at its next packet. */
export async function provokeResets(connections: readonly SyncedConnection[]): Promise<void> {
  await sendSyns(connections);
  await pause(REPEAT_AFTER_MS, undefined, { ref: false });
  await sendSyns(connections);
}

async function sendSyns(connections: readonly SyncedConnection[]): Promise<void> {
  for (let sent = 0; sent < connections.length; sent += SOCKETS_AT_ONCE) {
    const sockets = connections
      .slice(sent, sent + SOCKETS_AT_ONCE)
      .map(({ client, clientPort, virtual, virtualPort }) =>
        // Binding fails on a director that does not have the VIP, or whose own program listens on the port.
        connect({ host: client, port: clientPort, localAddress: virtual, localPort: virtualPort }).on(
          'error',
          () => {},
        ),
      );
    await nextTurn();
    for (const socket of sockets) socket.destroy();
  }
}

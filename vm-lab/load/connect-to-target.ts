/** Connects to the target of the load generator, and maps connection errors to short causes that can be counted. */
import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';

export interface Target {
  readonly address: string;
  readonly port: number;
  readonly tls: boolean;
  readonly path: string;
  /** The source address of the connections. If omitted, the kernel chooses the address. */
  readonly from?: string;
  /** The range of source ports, which are used one after another. If omitted, the kernel chooses the ports. */
  readonly ports?: { readonly first: number; readonly count: number };
}

let connectionCount = 0;

/**
 * Opens a connection and calls `ready` when it is writable. Sets TCP_NODELAY, because a request is one small packet.
 */
export function dial(target: Target, ready: () => void): Socket {
  const options = {
    host: target.address,
    port: target.port,
    noDelay: true,
    ...(target.from === undefined ? {} : { localAddress: target.from }),
    ...(target.ports === undefined ? {} : { localPort: target.ports.first + (connectionCount++ % target.ports.count) }),
  };
  return target.tls ? connectTls({ ...options, rejectUnauthorized: false }, ready) : connect(options, ready);
}

export type FailureCause =
  'timeout' | 'refused' | 'reset' | 'unreachable' | 'closed' | 'stalled' | `status ${number}` | (string & {});

const CAUSES: Readonly<Record<string, FailureCause>> = {
  ECONNREFUSED: 'refused',
  ECONNRESET: 'reset',
  EPIPE: 'reset',
  EHOSTUNREACH: 'unreachable',
  ENETUNREACH: 'unreachable',
  ETIMEDOUT: 'timeout',
};

export function getFailureCause(error: Error): FailureCause {
  const code = 'code' in error ? String(error.code) : '';
  return CAUSES[code] ?? (code || error.message);
}

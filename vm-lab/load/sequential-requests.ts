/**
 * Sends TCP or UDP requests one at a time. Each request waits for the previous response, so that the choices of an IPVS
 * scheduler do not depend on timing. Several such sequences (groups) can run concurrently, each against its own
 * service.
 */
import { createSocket, type Socket as DatagramSocket } from 'node:dgram';
import type { Socket } from 'node:net';
import { dial, type FailureCause, getFailureCause } from './connect-to-target.ts';
import { formatRequest, parseResponse } from './http.ts';

export interface RequestGroup {
  readonly name: string;
  readonly protocol: 'tcp' | 'udp';
  readonly port: number;
  /** The source addresses (`from`) and destination addresses (`to`). The requests cycle through each list. */
  readonly from: readonly string[];
  readonly to: readonly string[];
  readonly count: number;
  /**
   * Whether to keep sockets open until the whole sequence of requests is done. If true, all TCP connections stay open,
   * and all UDP requests share one socket on the first address in `from`.
   */
  readonly isHeld: boolean;
}

export interface SequentialRequestsPlan {
  readonly groups: readonly RequestGroup[];
  /** The timeout for one request. */
  readonly timeoutMs: number;
  readonly durationMs: number;
}

export interface RequestResult {
  readonly from: string;
  readonly fromPort: number;
  readonly to: string;
  /** Name of the responding server. Absent if there was no response. */
  readonly server?: string;
  readonly cause?: FailureCause;
}

export interface SequentialRequestsReport {
  readonly visits: Readonly<Record<string, readonly RequestResult[]>>;
}

interface Route {
  readonly from: string;
  readonly to: string;
  readonly port: number;
}

interface RequestClient {
  visit(route: Route): Promise<RequestResult>;
  /** Closes all open sockets. */
  close(): void;
}

/** Sends the requests of all groups. Returns when all groups are done or `stop` is aborted. */
export async function runSequentialRequests(
  plan: SequentialRequestsPlan,
  stop: AbortSignal,
): Promise<SequentialRequestsReport> {
  const done = plan.groups.map(
    async (group) => [group.name, await sendGroupRequests(group, plan.timeoutMs, stop)] as const,
  );
  return { visits: Object.fromEntries(await Promise.all(done)) };
}

async function sendGroupRequests(group: RequestGroup, timeoutMs: number, stop: AbortSignal): Promise<RequestResult[]> {
  const client = group.protocol === 'tcp' ? createTcpClient(group.isHeld, timeoutMs) : createUdpClient(timeoutMs);
  const visits: RequestResult[] = [];
  for (let index = 0; index < group.count && !stop.aborted; index += 1) {
    visits.push(
      await client.visit({ from: pickAddress(group.from, index), to: pickAddress(group.to, index), port: group.port }),
    );
    if (!group.isHeld) client.close();
  }
  client.close();
  return visits;
}

function pickAddress(addresses: readonly string[], index: number): string {
  return addresses[index % addresses.length] ?? '';
}

function createTcpClient(isHeld: boolean, timeoutMs: number): RequestClient {
  const open: Socket[] = [];
  const request = ({ from, to, port }: Route): Promise<RequestResult> =>
    new Promise((resolve) => {
      let bytes = '';
      let fromPort = 0;
      const socket = dial({ address: to, port, from, tls: false, path: '/' }, () => {
        fromPort = socket.localPort ?? 0;
        socket.write(formatRequest(to, '/', isHeld ? 'keep-alive' : 'close'));
      });
      open.push(socket);
      const settle = (rest: Pick<RequestResult, 'server' | 'cause'>) => {
        clearTimeout(timer);
        resolve({ from, fromPort, to, ...rest });
      };
      const timer = setTimeout(() => settle({ cause: 'timeout' }), timeoutMs);
      socket.setEncoding('latin1');
      socket.on('error', (error) => settle({ cause: getFailureCause(error) }));
      socket.on('close', () => settle({ cause: 'closed' }));
      socket.on('data', (chunk) => {
        bytes += chunk;
        try {
          const response = parseResponse(bytes);
          if (response !== undefined) settle({ server: response.body.trim() });
        } catch (error) {
          settle({ cause: error instanceof Error ? error.message : String(error) });
        }
      });
    });
  return {
    visit: request,
    close: () => {
      for (const socket of open.splice(0)) socket.destroy();
    },
  };
}

/**
 * Creates a UDP client that uses the same source port until `close` is called. The lab's servers reply to any datagram
 * with their own name.
 */
function createUdpClient(timeoutMs: number): RequestClient {
  let socket: DatagramSocket | undefined;
  return {
    async visit({ from, to, port }) {
      const bound = socket ?? (await bind(from));
      socket = bound;
      return new Promise((resolve) => {
        const settle = (rest: Pick<RequestResult, 'server' | 'cause'>) => {
          clearTimeout(timer);
          bound.removeAllListeners('message');
          resolve({ from, fromPort: bound.address().port, to, ...rest });
        };
        const timer = setTimeout(() => settle({ cause: 'timeout' }), timeoutMs);
        bound.on('message', (bytes) => settle({ server: bytes.toString('latin1').trim() }));
        bound.send('?', port, to, (error) => {
          if (error) settle({ cause: getFailureCause(error) });
        });
      });
    },
    close: () => {
      socket?.close();
      socket = undefined;
    },
  };
}

function bind(from: string): Promise<DatagramSocket> {
  return new Promise((resolve, reject) => {
    const socket = createSocket('udp4');
    socket.once('error', reject);
    socket.bind(0, from, () => {
      // Ignore later `error` events, because the callback of each `send` reports its own error.
      socket.off('error', reject).on('error', () => {});
      resolve(socket);
    });
  });
}

/**
 * Runs a probe over a connected datagram socket (UDP or ICMP echo): sends the request and passes each response to a
 * handler.
 */

import type { Address } from '../../../model/address.ts';
import type { ProbePeer, ProbeSockets } from '../../kernel/probe-sockets.ts';
import type { ProbeResult } from '../health/check-state.ts';
import type { ProbeSpec } from '../health/probes-from-config.ts';
import { type Attempt, describeTarget, runAttempt } from './probe-attempt.ts';

export interface DatagramExchange {
  readonly kind: ProbePeer['kind'];
  readonly request: Uint8Array;
  /** Called for each datagram received, until this handler ends the probe attempt. */
  readonly onData: (bytes: Uint8Array, current: Attempt) => void;
  /** If true, a timeout counts as a success, because no ICMP error came back. */
  readonly passesOnTimeout?: boolean;
}

export function exchangeDatagrams(
  spec: ProbeSpec,
  sockets: ProbeSockets,
  signal: AbortSignal,
  { kind, request, onData, passesOnTimeout = false }: DatagramExchange,
): Promise<ProbeResult> {
  const { from, mark } = spec.check.target;
  const peer = { kind, address: spec.address as Address, port: spec.port, from, mark };
  const run = (): Promise<ProbeResult> =>
    runAttempt(
      spec,
      signal,
      (current) => {
        const socket = sockets.open(peer, {
          onData: (bytes) => onData(bytes, current),
          onError: (code, isUnsent) =>
            current.settle(`${describeTarget(spec)} ${ERROR_MESSAGES[code] ?? `failed: ${code}`}`, isUnsent),
        });
        socket.send(request);
        return () => socket.close();
      },
      passesOnTimeout ? 'passes' : 'fails',
    );
  if (kind !== 'udp' || from === null || from.port === 0) return run();
  return withEndpointLock(`${from.address ?? ''}:${from.port} ${describeTarget(spec)}`, run);
}

const ERROR_MESSAGES: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'is not listening on this port (ICMP port unreachable, ECONNREFUSED)',
  EHOSTUNREACH: 'is unreachable: no route, no ARP reply, or rejected by a firewall (EHOSTUNREACH)',
  ENETUNREACH: 'is unreachable: no route to its network (ENETUNREACH)',
  ENOPROTOOPT: 'does not support this protocol (ICMP protocol unreachable, ENOPROTOOPT)',
  EACCES: 'cannot be checked: blocked by a route or the firewall on this director (EACCES)',
  EPERM: 'cannot be checked: blocked by the firewall on this director (EPERM)',
  EMSGSIZE: 'cannot be checked: the datagram is larger than the path MTU (EMSGSIZE)',
  EADDRNOTAVAIL: 'cannot be checked: the source address or port is not available on this director (EADDRNOTAVAIL)',
  EADDRINUSE: 'cannot be checked: the source port is already in use on this director (EADDRINUSE)',
  EMFILE: 'cannot be checked: the agent has too many open files (EMFILE)',
};

/**
 * UDP probes between the same two endpoints run one at a time. With a fixed source port, the kernel could not
 * distinguish the sockets of two such probes, so one probe could receive the response to the other.
 *
 * The most recently queued UDP probe for each pair of source and target. The next probe for that pair waits for this
 * promise.
 */
const queues = new Map<string, Promise<unknown>>();

/**
 * Runs `run` after the earlier tasks for the same endpoints have finished. The promise rejects only if `run` rejects.
 */
export async function withEndpointLock<Result>(endpoints: string, run: () => Promise<Result>): Promise<Result> {
  const previous = queues.get(endpoints);
  const result = previous === undefined ? run() : previous.then(run);
  const finished = result.catch(() => undefined);
  queues.set(endpoints, finished);
  try {
    return await result;
  } finally {
    if (queues.get(endpoints) === finished) queues.delete(endpoints);
  }
}

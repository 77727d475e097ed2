/**
 * Runs a probe over a connected datagram socket (UDP or ICMP echo): sends the request and passes each response to a
 * handler.
 */

import type { Address } from '../../../model/address.ts';
import type { ProbePeer, ProbeSockets } from '../../kernel/probe-sockets.ts';
import type { ProbeResult } from '../health/check-state.ts';
import type { ProbeSpec } from '../health/probe-plan.ts';
import { type Attempt, describeTarget, runAttempt } from './attempt.ts';
import { withEndpointLock } from './endpoint-mutex.ts';

export interface DatagramExchange {
  readonly kind: ProbePeer['kind'];
  readonly request: Uint8Array;
  /** Called for each datagram received, until it settles the attempt. */
  readonly onData: (bytes: Uint8Array, current: Attempt) => void;
  /** Treat a timeout as a success, because no error came back. */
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
  ECONNREFUSED: 'answered that nobody listens on this port (ICMP port unreachable, ECONNREFUSED)',
  EHOSTUNREACH: 'is unreachable: no route, nobody answers ARP for it, or a firewall says so (EHOSTUNREACH)',
  ENETUNREACH: 'is unreachable: no route to its network (ENETUNREACH)',
  ENOPROTOOPT: 'answered that it does not speak this protocol (ICMP protocol unreachable, ENOPROTOOPT)',
  EACCES: 'may not be asked: a route or the firewall of this director forbids it (EACCES)',
  EPERM: 'may not be asked: the firewall of this director forbids it (EPERM)',
  EMSGSIZE: 'could not be asked: the datagram is too long for the way (EMSGSIZE)',
  EADDRNOTAVAIL: 'cannot be asked from the address or port that the check names (EADDRNOTAVAIL)',
  EADDRINUSE: 'cannot be asked from the port that the check names: it is in use (EADDRINUSE)',
  EMFILE: 'could not be asked: this process has no file descriptor left (EMFILE)',
};

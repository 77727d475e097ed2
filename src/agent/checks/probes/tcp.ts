/** The TCP probe passes if the target accepts a connection. It can also require a TLS handshake and a reply. */

import type { Address } from '../../../model/address.ts';
import type { TcpConnector } from '../../kernel/tcp-connector.ts';
import type { ProbeResult } from '../health/check-state.ts';
import type { ProbeSpec } from '../health/probes-from-config.ts';
import { runAttempt } from './probe-attempt.ts';
import { formatSocketError, withRawConnection } from './tcp-connection.ts';
import { exchangeBytes, type TcpCheck } from './tcp-exchange.ts';
import { withTlsConnection } from './tls-connection.ts';

export function runTcpProbe(
  spec: ProbeSpec,
  check: TcpCheck,
  connector: TcpConnector,
  signal: AbortSignal,
): Promise<ProbeResult> {
  if (check.tls !== undefined)
    return withTlsConnection(spec, { ...check.tls, protocols: [] }, connector, signal, (tls, attempt) =>
      exchangeBytes(spec, check, tls, attempt),
    );
  if (check.expect === undefined) return connectOnly(spec, connector, signal);
  return withRawConnection(spec, connector, signal, (attempt) => exchangeBytes(spec, check, attempt.socket, attempt));
}

function connectOnly(spec: ProbeSpec, connector: TcpConnector, signal: AbortSignal): Promise<ProbeResult> {
  const { address, port, check } = spec;
  const { from, mark } = check.target;
  return runAttempt(spec, signal, (current) => {
    current.stage = 'while connecting';
    const pending = connector.connectOnly(
      { address: address as Address, port, from, mark },
      {
        onConnected: () => current.settle(),
        onError: (code, isUnsent) => current.settle(formatSocketError(spec, { code }, current.stage), isUnsent),
      },
    );
    return () => pending.close();
  });
}

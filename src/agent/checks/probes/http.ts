/** The HTTP and HTTPS probes: send a request over TCP or TLS, and check the status, digest and body. */

import type { HttpExpectation } from '../../../model/config/checks/http.ts';
import type { CheckKind } from '../../../model/config/health-check.ts';
import type { TcpConnector } from '../../kernel/tcp-connector.ts';
import type { ProbeResult } from '../health/check-state.ts';
import type { ProbeSpec } from '../health/probes-from-config.ts';
import { exchangeHttp } from './http-exchange.ts';
import { withRawConnection } from './tcp-connection.ts';
import { withTlsConnection } from './tls-connection.ts';

export function runHttpProbe(
  spec: ProbeSpec,
  expected: HttpExpectation,
  connector: TcpConnector,
  signal: AbortSignal,
): Promise<ProbeResult> {
  return withRawConnection(spec, connector, signal, (attempt) => exchangeHttp(spec, expected, attempt.socket, attempt));
}

export function runHttpsProbe(
  spec: ProbeSpec,
  check: Extract<CheckKind, { kind: 'https' }>,
  connector: TcpConnector,
  signal: AbortSignal,
): Promise<ProbeResult> {
  const options = { ...check, sni: check.sni ?? stripPort(check.host), protocols: ['http/1.1'] };
  return withTlsConnection(spec, options, connector, signal, (tls, attempt) => exchangeHttp(spec, check, tls, attempt));
}

/** Extracts the host name from a Host header, which may include a port. */
function stripPort(host: string | null): string | null {
  return host === null ? null : host.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1');
}

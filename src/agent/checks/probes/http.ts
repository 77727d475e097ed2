/** The HTTP probe: sends a request over plain TCP and checks the status, digest and body. */
import type { HttpExpectation } from '../../../model/config/health-check.ts';
import type { TcpConnector } from '../../kernel/tcp-connector.ts';
import type { ProbeResult } from '../health/check-state.ts';
import type { ProbeSpec } from '../health/probes-from-config.ts';
import { exchangeHttp } from './http-exchange.ts';
import { withRawConnection } from './tcp-connection.ts';

export function runHttpProbe(
  spec: ProbeSpec,
  expected: HttpExpectation,
  connector: TcpConnector,
  signal: AbortSignal,
): Promise<ProbeResult> {
  return withRawConnection(spec, connector, signal, (attempt) => exchangeHttp(spec, expected, attempt.socket, attempt));
}

/** The TCP probe passes if the target accepts a connection. The probe sends no data. */

import type { Address } from '../../../model/address.ts';
import type { TcpConnector } from '../../kernel/tcp-connector.ts';
import type { ProbeResult } from '../health/check-state.ts';
import type { ProbeSpec } from '../health/probes-from-config.ts';
import { runAttempt } from './probe-attempt.ts';
import { formatSocketError } from './tcp-connection.ts';

export function runTcpProbe(spec: ProbeSpec, connector: TcpConnector, signal: AbortSignal): Promise<ProbeResult> {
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

/** GET (or another method) over plain TCP: status, digest and body as the check expects them. */
import type { HttpExpectation } from '../../../model/config/virtual-service.ts';
import type { Streams } from '../../kernel/tcp-connector.ts';
import type { ProbeResult } from '../health/check-state.ts';
import type { ProbeSpec } from '../health/probe-plan.ts';
import { exchange } from './http-exchange.ts';
import { talk } from './tcp-connection.ts';

export function httpProbe(
  spec: ProbeSpec,
  want: HttpExpectation,
  streams: Streams,
  signal: AbortSignal,
): Promise<ProbeResult> {
  return talk(spec, streams, signal, (attempt) => exchange(spec, want, attempt.socket, attempt));
}

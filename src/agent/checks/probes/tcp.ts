/** Does somebody accept connections there? Nothing is sent. */

import type { Address } from '../../../model/address.ts';
import type { Streams } from '../../kernel/tcp-connector.ts';
import type { ProbeResult } from '../health/check-state.ts';
import type { ProbeSpec } from '../health/probe-plan.ts';
import { attempt } from './attempt.ts';
import { sentence } from './tcp-connection.ts';

export function tcpProbe(spec: ProbeSpec, streams: Streams, signal: AbortSignal): Promise<ProbeResult> {
  const { address, port, check } = spec;
  const { from, mark } = check.target;
  return attempt(spec, signal, (current) => {
    current.stage = 'while connecting';
    const pending = streams.reach(
      { address: address as Address, port, from, mark },
      {
        onReached: () => current.settle(),
        onError: (code, isUnsent) => current.settle(sentence(spec, { code }, current.stage), isUnsent),
      },
    );
    return () => pending.close();
  });
}

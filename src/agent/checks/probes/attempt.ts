/** One try of one probe: a deadline for the whole of it, and one end. */

import type { ProbeResult } from '../health/check-state.ts';
import type { ProbeSpec } from '../health/probe-plan.ts';
import { createCachedClock } from './cached-clock.ts';

const now = createCachedClock(() => performance.now());

export interface Attempt {
  /** How far it has come, for the sentence of a timeout: `while connecting`. */
  stage: string;
  /** Ends the probe; only the first call counts. undefined: it passed. @param isUnsent - nothing was sent */
  settle(error?: string, isUnsent?: boolean): void;
}

/**
 * @param begin - starts it, and gives back what closes everything that it has opened; that is called once
 * @param silence - what it means that nothing has settled it until the deadline
 */
export function runAttempt(
  spec: ProbeSpec,
  signal: AbortSignal,
  start: (current: Attempt) => () => void,
  onTimeout: 'fails' | 'passes' = 'fails',
): Promise<ProbeResult> {
  return new Promise((resolve) => {
    const started = now();
    const current: Attempt = { stage: '', settle };
    const expire = (): void => settle(onTimeout === 'passes' ? undefined : formatTimeout(spec, current.stage));
    // Timers come before what has arrived: after a stall of this process an answer in time must not be blamed for it.
    const timer = setTimeout(() => setImmediate(expire), spec.timing.timeoutMs);
    const abort = (): void => settle('the probe was stopped');
    let close: (() => void) | undefined;
    let isSettled = false;
    function settle(error?: string, isUnsent = false): void {
      if (isSettled) return;
      isSettled = true;
      clearTimeout(timer);
      signal.removeEventListener('abort', abort);
      close?.();
      const latencyMs = now() - started;
      if (error === undefined) resolve({ ok: true, latencyMs });
      else resolve({ ok: false, latencyMs, error, ...(isUnsent ? { isUnsent } : {}) });
    }
    signal.addEventListener('abort', abort, { once: true });
    if (signal.aborted) {
      abort();
      return;
    }
    close = start(current);
    if (isSettled) close();
  });
}

function formatTimeout(spec: ProbeSpec, stage: string): string {
  return `${describeTarget(spec)} did not answer within ${spec.timing.timeoutMs} ms${stage === '' ? '' : ` (${stage})`}`;
}

/** Whom a sentence speaks of: `10.77.1.21:80`, and of an in-path probe the realserver, too. */
export function describeTarget(spec: ProbeSpec): string {
  return spec.path === undefined
    ? formatProbeEndpoint(spec)
    : `${formatProbeEndpoint(spec)} (through IPVS to ${spec.path.address})`;
}

/** `10.77.1.21:80`; without a port `10.77.1.21`. */
export function formatProbeEndpoint({ address, port }: ProbeSpec): string {
  if (port === 0) return address;
  return address.includes(':') ? `[${address}]:${port}` : `${address}:${port}`;
}

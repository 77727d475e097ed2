/** Runs one probe attempt, with an overall timeout and exactly one result. */

import { formatEndpoint } from '../../../model/address.ts';
import type { ProbeResult } from '../health/check-state.ts';
import type { ProbeSpec } from '../health/probes-from-config.ts';
import { createCachedClock } from './cached-clock.ts';

const now = createCachedClock(() => performance.now());

export interface Attempt {
  /** The current stage of the probe, shown in timeout messages, such as `while connecting`. */
  stage: string;
  /** Set this before the probe passes, if the server has asked for a drain. */
  isDraining?: true;
  /** Set this if a failure would be the server's answer, and not its silence. */
  isDenial?: true;
  /**
   * Ends the probe. Only the first call has an effect.
   * @param error - undefined if the probe passed
   * @param isUnsent - whether the probe failed before anything was sent
   */
  settle(error?: string, isUnsent?: boolean): void;
}

/**
 * Runs a probe once, within its timeout, and returns the result.
 * @param start - starts the probe and returns a cleanup function, which is called once
 * @param onTimeout - whether a timeout counts as a failure or a success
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
    let isTimeout = false;
    const expire = (): void => {
      isTimeout = true;
      settle(onTimeout === 'passes' ? undefined : formatTimeout(spec, current.stage));
    };
    // Node runs timers before I/O. Defer the timeout, so that a response that arrived while this process was stalled
    // still counts.
    const timer = setTimeout(() => setImmediate(expire), spec.timing.timeoutMs);
    const abort = (): void => settle('the probe was cancelled');
    let close: (() => void) | undefined;
    let isSettled = false;
    function settle(error?: string, isUnsent = false): void {
      if (isSettled) return;
      isSettled = true;
      clearTimeout(timer);
      signal.removeEventListener('abort', abort);
      close?.();
      const latencyMs = now() - started;
      const flags = { ...(isUnsent && { isUnsent }), ...(isTimeout && { isTimeout }) };
      resolve(
        error === undefined ? toSuccess(latencyMs, current) : { ...toFailure(latencyMs, error, current), ...flags },
      );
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

function toSuccess(latencyMs: number, { isDraining }: Attempt): ProbeResult {
  return isDraining ? { ok: true, latencyMs, isDraining } : { ok: true, latencyMs };
}

function toFailure(latencyMs: number, error: string, { isDenial }: Attempt): ProbeResult {
  return { ok: false, latencyMs, error, ...(isDenial && { isDenial }) };
}

function formatTimeout(spec: ProbeSpec, stage: string): string {
  return `${describeTarget(spec)} did not answer within ${spec.timing.timeoutMs} ms${stage === '' ? '' : ` (${stage})`}`;
}

/** Names the target in messages, such as `10.77.1.21:80`. For a `via: vip` probe, it also names the realserver. */
export function describeTarget(spec: ProbeSpec): string {
  return spec.path === undefined
    ? formatProbeEndpoint(spec)
    : `${formatProbeEndpoint(spec)} (through IPVS to ${spec.path.address})`;
}

/** Returns `10.77.1.21:80`, or `10.77.1.21` if the probe has no port. */
export function formatProbeEndpoint({ address, port }: ProbeSpec): string {
  if (port === 0) return address;
  return formatEndpoint(address, port);
}

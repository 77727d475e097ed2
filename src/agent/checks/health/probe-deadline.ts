/** Decides how long the prober waits for a probe. Does no I/O. */

import { acceptsSilence } from '../../../model/config/health-check.ts';
import type { CheckState } from './check-state.ts';
import type { ProbeSpec } from './probes-from-config.ts';
import { getLateMs } from './suspects.ts';

/** The kernel needs three ARP or neighbour discovery requests, one second apart, to declare a host unreachable. */
const MIN_SILENCE_MS = 4_000;
/** Lets a probe report its own timeout, whose message names the stage, or a response that a stall has delayed. */
const GRACE_MS = 500;
/** A `via: vip` probe also reads the IPVS table twice. A slow read says nothing about the realserver. */
const VIA_VIP_GRACE_MS = 30_000;

/** Lets this process read a response that a stall has delayed, before the probe counts as late. */
const LATE_GRACE_MS = 20;

/**
 * The next deadline of a running probe. With `suspect`, a probe is first `due` and then `late`. It then reaches its
 * `timeout`, and is ended after the `grace` period.
 */
export interface Deadline {
  readonly kind: 'due' | 'late' | 'timeout' | 'grace';
  readonly atMs: number;
}

export function getFirstDeadline(spec: ProbeSpec, { usualMs, doubt }: CheckState, startedMs: number): Deadline {
  const timeoutMs = getProbeTimeoutMs(spec);
  const lateMs = usualMs === undefined || doubt === 'failed' ? timeoutMs : getLateMs(usualMs);
  return lateMs < timeoutMs
    ? { kind: 'due', atMs: startedMs + lateMs }
    : { kind: 'timeout', atMs: startedMs + timeoutMs };
}

/** A grace period starts when the deadline before it is noticed, so that a stall of this process harms no probe. */
export function getNextDeadline(
  spec: ProbeSpec,
  { startedMs, deadline }: { readonly startedMs: number; readonly deadline: Deadline },
  nowMs: number,
  all: Iterable<ProbeSpec>,
): Deadline {
  if (deadline.kind === 'due') return { kind: 'late', atMs: nowMs + LATE_GRACE_MS };
  if (deadline.kind === 'late') return { kind: 'timeout', atMs: startedMs + getProbeTimeoutMs(spec) };
  return { kind: 'grace', atMs: nowMs + getGraceMs(spec, all) };
}

/** A probe that passes without a response must wait long enough to detect a dead host. */
export function getProbeTimeoutMs({ check, timing }: ProbeSpec): number {
  return Math.max(timing.timeoutMs, acceptsSilence(check) ? MIN_SILENCE_MS : 0);
}

/** Returns how much longer a probe may run once its timeout has passed. */
function getGraceMs(spec: ProbeSpec, all: Iterable<ProbeSpec>): number {
  if (spec.path !== undefined) return VIA_VIP_GRACE_MS;
  if (!spec.check.target.from?.port) return GRACE_MS;
  // Probes with a fixed source port may wait for each other (../probes/datagram-exchange.ts).
  const rivals = [...all].filter(
    ({ key, address, port }) => key !== spec.key && address === spec.address && port === spec.port,
  );
  return rivals.reduce((sum, rival) => sum + getProbeTimeoutMs(rival), GRACE_MS);
}

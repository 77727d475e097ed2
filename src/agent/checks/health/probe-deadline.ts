/** Decides how long the prober waits for a probe. Does no I/O. */
import { acceptsSilence } from '../../../model/config/health-check.ts';
import type { ProbeSpec } from './probes-from-config.ts';

/** The kernel needs three ARP or neighbour discovery requests, one second apart, to declare a host unreachable. */
const MIN_SILENCE_MS = 4_000;
/** Lets a probe report its own timeout, whose message names the stage, or a response that a stall has delayed. */
const GRACE_MS = 500;
/** A `via: vip` probe also reads the IPVS table twice. A slow read says nothing about the realserver. */
const VIA_VIP_GRACE_MS = 30_000;

/** A probe that passes without a response must wait long enough to detect a dead host. */
export function getProbeTimeoutMs({ check, timing }: ProbeSpec): number {
  return Math.max(timing.timeoutMs, acceptsSilence(check) ? MIN_SILENCE_MS : 0);
}

/** Returns how much longer a probe may run once its timeout has passed. */
export function getGraceMs(spec: ProbeSpec, all: Iterable<ProbeSpec>): number {
  if (spec.path !== undefined) return VIA_VIP_GRACE_MS;
  if (!spec.check.target.from?.port) return GRACE_MS;
  // Probes with a fixed source port may wait for each other (../probes/datagram-exchange.ts).
  const rivals = [...all].filter(
    ({ key, address, port }) => key !== spec.key && address === spec.address && port === spec.port,
  );
  return rivals.reduce((sum, rival) => sum + getProbeTimeoutMs(rival), GRACE_MS);
}

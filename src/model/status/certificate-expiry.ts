/** Formats the alarm for realserver certificates that expire soon. */
import type { CheckState } from './agent-state.ts';

/** Leaves time to renew, and comes after any automatic renewal should have run. */
const EXPIRY_WARNING_MS = 14 * 86_400_000;

/**
 * Returns at most one alarm. It omits the service, so that services sharing a check give the same text.
 * @param nowMs - epoch ms
 */
export function formatCertificateAlarm({ realserver, check, certificateUntil }: CheckState, nowMs: number): string[] {
  if (certificateUntil === undefined || certificateUntil - nowMs > EXPIRY_WARNING_MS) return [];
  return [
    `the certificate of ${realserver} expires on ${new Date(certificateUntil).toISOString().slice(0, 10)} (check ${check})`,
  ];
}

/** Formats the alarm for realserver certificates that expire soon. */
import type { CheckState } from './agent-state.ts';

/**
 * How long before the expiry of a certificate the alarm appears. This period leaves time to renew the certificate
 * manually. An automatic renewal should already have run before the period starts.
 */
const EXPIRY_WARNING_MS = 14 * 86_400_000;

/**
 * Returns an alarm if the certificate that a health check received expires soon, and otherwise an empty list. The alarm
 * does not name the service, so that services that share a check produce the same text.
 * @param nowMs - the current time in milliseconds since the Unix epoch
 */
export function formatCertificateAlarm({ realserver, check, certificateUntil }: CheckState, nowMs: number): string[] {
  if (certificateUntil === undefined || certificateUntil - nowMs > EXPIRY_WARNING_MS) return [];
  return [
    `the certificate of ${realserver} expires on ${new Date(certificateUntil).toISOString().slice(0, 10)} (check ${check})`,
  ];
}

/** Certificates that end soon, in words. */
import type { CheckState } from './agent-state.ts';

/** Time enough to get another one, and later than any renewal that runs by itself. */
const EXPIRY_WARNING_MS = 14 * 86_400_000;

/** One sentence, the same for all services that use the check; none while there is time. @param nowMs - epoch ms */
export function formatCertificateAlarm({ realserver, check, certificateUntil }: CheckState, nowMs: number): string[] {
  if (certificateUntil === undefined || certificateUntil - nowMs > EXPIRY_WARNING_MS) return [];
  return [
    `${realserver}'s certificate ends on ${new Date(certificateUntil).toISOString().slice(0, 10)} (check ${check})`,
  ];
}

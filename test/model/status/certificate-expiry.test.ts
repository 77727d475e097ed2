import { expect, it } from 'vitest';
import { formatCertificateAlarm } from '../../../src/model/status/certificate-expiry.ts';

const CHECK = { service: 'https', realserver: 'web1', check: 'https 10.77.1.21:443 /', verdict: 'up' } as const;
const REST = { since: 0, lastError: null, latencyMs: 1 };
const DAY_MS = 86_400_000;
const NOW = Date.parse('2026-03-01');

it.each([
  [undefined, []],
  [NOW + 15 * DAY_MS, []],
  [NOW + 3 * DAY_MS, ['the certificate of web1 expires on 2026-03-04 (check https 10.77.1.21:443 /)']],
])('formats the alarm for a certificate that expires at %s', (certificateUntil, alarms) => {
  const until = certificateUntil === undefined ? {} : { certificateUntil };
  expect(formatCertificateAlarm({ ...CHECK, ...REST, ...until }, NOW)).toEqual(alarms);
});

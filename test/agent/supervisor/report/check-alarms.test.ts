import { expect, it } from 'vitest';
import { listCheckAlarms } from '../../../../src/agent/supervisor/report/check-alarms.ts';
import type { CheckState } from '../../../../src/model/status/agent-state.ts';

/** Builds two checks for each realserver. In `verdicts`, `+` is up, `-` is down and `?` is unknown. */
function checks(service: string, verdicts: string): CheckState[] {
  const verdictsBySign = { '+': 'up', '-': 'down', '?': 'unknown' } as const;
  return [...verdicts].flatMap((sign, index) => {
    const base = { service, realserver: `web${index}`, since: 0, lastError: null, latencyMs: null };
    const verdict = verdictsBySign[sign as keyof typeof verdictsBySign];
    return [
      { ...base, check: 'ping', verdict: 'up' },
      { ...base, check: 'http', verdict },
    ];
  });
}

it.each([
  ['++', []],
  ['+-', []],
  ['+?--', []],
  ['+--', ['only 1 of 3 realservers of service http are healthy']],
  ['++---', ['only 2 of 5 realservers of service http are healthy']],
  ['---', []],
])('raises an alarm only if some but fewer than half are healthy: %s', (verdicts, alarms) => {
  expect(listMessages([...checks('http', verdicts), ...checks('dns', '++')])).toEqual(alarms);
});

const listMessages = (checks) => listCheckAlarms(checks, NOW).map(({ message }) => message);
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
  expect(listMessages([{ ...CHECK, ...REST, ...until }])).toEqual(alarms);
});

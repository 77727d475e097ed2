import { expect, it } from 'vitest';
import type { CheckState } from '../../../src/model/status/agent-state.ts';
import { formatDegradedServiceAlarms } from '../../../src/model/status/degraded-services.ts';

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
  expect(formatDegradedServiceAlarms([...checks('http', verdicts), ...checks('dns', '++')])).toEqual(alarms);
});

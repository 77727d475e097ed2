import { expect, it } from 'vitest';
import { createPagerDutyFormat } from '../../../../../src/agent/notify/alerts/formats/pagerduty.ts';
import { alert } from '../alert-fixture.ts';

const { buildBodies } = createPagerDutyFormat({ routingKey: { source: 'literal', value: 'k3y' } });
const web1 = (to: string, change = {}) =>
  alert('1', { kind: 'realserver', name: 'web1', service: 'http', to, ...change });
const vrrp = (director: string, to: string, cause = '') => ({ ...alert('1', { to, cause }), director });

/** Applies the events as PagerDuty does, and returns the severities of the incidents that stay open. */
function listOpen(...alerts): string[] {
  const open = new Map<string, string>();
  for (const { event_action, dedup_key, payload } of buildBodies(alerts))
    if (event_action === 'trigger') open.set(dedup_key, payload.severity);
    else open.delete(dedup_key);
  return [...open.values()];
}

it('triggers and resolves with the same key', () => {
  const dedup_key = 'lvsctl/shop/lb1/realserver/http/web1';
  const summary = '[shop] web1 is down in service http on lb1 (was up): refused';
  const payload = { summary, source: 'lb1', severity: 'error', timestamp: '2026-11-21T09:38:50.000Z' };
  expect(buildBodies([web1('down', { from: 'up', cause: 'refused' }), web1('up')])).toMatchObject([
    { routing_key: 'k3y', event_action: 'trigger', dedup_key, payload },
    { routing_key: 'k3y', event_action: 'resolve', dedup_key },
  ]);
});

it('keeps an incident open while one director still sees the problem', () => {
  const onLb2 = (to: string) => ({ ...web1(to), director: 'lb2' });
  expect(listOpen(web1('down'), onLb2('down'), onLb2('up'))).toEqual(['error']);
});

it.each([
  ['a planned failover', [vrrp('lb2', 'MASTER', '10.0.0.1 handed over'), vrrp('lb1', 'BACKUP')], []],
  ['the first election', [vrrp('lb1', 'MASTER', 'no advertisements from another MASTER')], []],
  ['a crash of the MASTER', [vrrp('lb2', 'MASTER', '10.0.0.1 stopped advertising')], ['error']],
  ['its return', [vrrp('lb2', 'MASTER', '10.0.0.1 stopped advertising'), vrrp('lb1', 'BACKUP')], []],
  ['a fault', [vrrp('lb1', 'FAULT'), vrrp('lb2', 'BACKUP')], ['error']],
  ['its end', [vrrp('lb1', 'FAULT'), vrrp('lb1', 'BACKUP')], []],
  ['a stop', [vrrp('lb1', 'STOP')], ['warning']],
  ['a start as MASTER', [vrrp('lb1', 'STOP'), vrrp('lb1', 'MASTER')], []],
  ['the loss of a service', [alert('1', { kind: 'service', to: 'down' })], ['critical']],
])('has the right open incidents after %s', (_case, alerts, severities) => {
  expect(listOpen(...alerts)).toEqual(severities);
});

it('keeps the summary and the key within their limits, and long keys distinct', () => {
  const long = (end: string) => web1('down', { name: 'n'.repeat(250) + end, cause: 'x'.repeat(600_000) });
  const [first, second] = buildBodies([long('a'), long('b')]);
  expect(first.payload.summary.length).toBeLessThanOrEqual(1_024);
  expect(first.dedup_key.length).toBeLessThanOrEqual(255);
  expect(first.dedup_key).not.toBe(second.dedup_key);
  expect(JSON.stringify(first).length).toBeLessThan(5_000);
});

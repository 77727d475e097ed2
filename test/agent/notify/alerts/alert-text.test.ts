import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { healthChangeToEvent, stateChangeToEvent } from '../../../../src/agent/notify/alerts/alert-builder.ts';
import { getRetryDelayMs } from '../../../../src/agent/notify/alerts/alert-delivery.ts';
import { formatMail } from '../../../../src/agent/notify/alerts/mail-channel.ts';
import { listVrrpSubjects } from '../../../../src/agent/notify/instances-and-sync-groups.ts';
import { createSecretRedactor } from '../../../../src/model/redact-secrets.ts';
import { alert as alertSchema } from '../../../../src/model/status/alert.ts';
import { configuration, instance } from '../../vrrp/protocol/config-fixtures.ts';
import { alert, alertEvent } from './alert-fixture.ts';

const redactSecrets = (text: string, secrets: readonly string[]) => createSecretRedactor(secrets)(text);

describe('an alert', () => {
  const both = { name: 'both', members: ['public'], notify: instance().notify, alert: true };
  const [public_, group] = listVrrpSubjects(configuration([instance()], { syncGroups: [both] }), 'a');
  const change = { to: 'FAULT', cause: 'interface eth1 is down', priority: 100, at: 5, seen: 'found' } as const;

  it.each([
    [
      stateChangeToEvent({ ...change, subject: public_! }, 'MASTER'),
      'public is FAULT on lb1 (was MASTER): interface eth1 is down (detected late, after the agent restarted or reconnected)',
    ],
    [
      stateChangeToEvent({ ...change, subject: group!, seen: 'transition' }, null),
      'sync group both is FAULT on lb1: interface eth1 is down',
    ],
    [
      healthChangeToEvent({ realserver: 'web1', service: 'http', from: 'up', to: 'down', cause: 'refused' }, 5),
      'web1 is down in service http on lb1 (was up): refused',
    ],
    [
      healthChangeToEvent(
        { realserver: null, service: 'http', from: null, to: 'down', cause: 'no realserver is up' },
        5,
      ),
      'service http is down on lb1: no realserver is up',
    ],
  ])('has a complete one-line message and matches the published schema', (event, message) => {
    const built = alert('x', event);
    expect(built.message).toBe(message);
    expect(alertSchema.strict().parse(built)).toEqual(built);
  });
});

describe('a mail', () => {
  it("with one alert has the alert's message as its subject", () => {
    expect(formatMail([alert('1')])).toEqual({
      subject: '[shop] public is MASTER on lb1 (was BACKUP): no advertisements from 10.77.1.12',
      text: `2026-11-21 09:38:50 UTC  public is MASTER on lb1 (was BACKUP): no advertisements from 10.77.1.12

Cluster shop, director lb1. To see the current state, run: lvsctl status
`,
    });
  });

  it('with many alerts is a digest with one line each and a short subject', () => {
    const alerts = Array.from({ length: 50 }, (_, index) => alert(String(index), { cause: 'x'.repeat(index * 10) }));
    const { subject, text } = formatMail(alerts);
    expect(subject).toMatch(/^\[shop\] 50 alerts from lb1, latest: public is MASTER on lb1.*…$/);
    expect(subject.length).toBeLessThanOrEqual(160);
    expect(text.split('\n')).toHaveLength(53);
  });
});

describe('a secret', () => {
  it('is redacted in plain text and in the base64 form that SMTP uses', () => {
    const plain = Buffer.from('\0lvs\0hunter2').toString('base64');
    expect(
      redactSecrets(`500 event is hunter2, or ${plain}, or aHVudGVyMg==?`, ['hunter2', '\0lvs\0hunter2', '']),
    ).toBe('500 event is ***, or ***, or ***?');
  });

  it('is fully redacted even if it contains another secret', () => {
    expect(redactSecrets('Bearer abcdef', ['abc', 'abcdef'])).toBe('Bearer ***');
  });
});

describe('the retry delay', () => {
  it('doubles from a few seconds up to a limit of ten minutes', async () => {
    expect([1, 2, 3, 8, 50, 5_000].map((failures) => getRetryDelayMs(failures, 0))).toEqual([
      2_500, 5_000, 10_000, 300_000, 300_000, 300_000,
    ]);
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 1e6 }), fc.double({ min: 0, max: 0.999, noNaN: true }), (n, random) => {
        const delayMs = getRetryDelayMs(n, random);
        expect(delayMs).toBeGreaterThanOrEqual(getRetryDelayMs(n, 0));
        expect(delayMs).toBeLessThanOrEqual(600_000);
      }),
    );
  });
});

it('an alert contains only the event, its origin, an id, the schema version and the message', () => {
  expect(Object.keys(alert('1')).sort()).toEqual(
    [...Object.keys(alertEvent()), 'schema', 'id', 'cluster', 'director', 'message'].sort(),
  );
});

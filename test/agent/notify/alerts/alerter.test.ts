/** Tests which state changes raise an alert. Nothing is delivered; the spool shows what would be sent. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Alerter } from '../../../../src/agent/notify/alerts/alerter.ts';
import { createChannels } from '../../../../src/agent/notify/alerts/create-channels.ts';
import { FailureStore } from '../../../../src/agent/notify/alerts/failure-store.ts';
import { OpenIncidents } from '../../../../src/agent/notify/alerts/open-incidents.ts';
import { Spool } from '../../../../src/agent/notify/alerts/spool.ts';
import {
  listVrrpSubjects,
  type NotifiedState,
  type VrrpSubject,
} from '../../../../src/agent/notify/instances-and-sync-groups.ts';
import { LastNotifiedStore } from '../../../../src/agent/notify/last-notified-store.ts';
import type { StateChange } from '../../../../src/agent/notify/state-changes.ts';
import { Journal } from '../../../../src/agent/runtime/journal.ts';
import type { AlertsConfig } from '../../../../src/model/config/config.ts';
import { FakeClock } from '../../kernel/fakes/fake-clock.ts';
import { createRuntime } from '../../runtime-fixture.ts';
import { configuration, instance } from '../../vrrp/protocol/config-fixtures.ts';
import { ORIGIN } from './alert-fixture.ts';

const WEBHOOK: AlertsConfig = { smtp: null, webhook: { url: 'http://127.0.0.1:9/', headers: {} } };
const OFF: AlertsConfig = { smtp: null, webhook: null };
const createSubject = (alert: boolean): VrrpSubject => listVrrpSubjects(configuration([instance({ alert })]), 'a')[0]!;

let folder: string;
let spool: Spool;
let failures: FailureStore;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'alerter-'));
});
afterEach(async () => {
  await spool.flush();
  rmSync(folder, { recursive: true });
});

/** Creates an alerter as at agent start-up. Its clock never advances, so nothing is sent. */
function createAlerter(alerts = WEBHOOK, subjects = [createSubject(true)]): Alerter {
  const clock = new FakeClock();
  const journal = new Journal(
    () => {},
    () => 0,
  );
  spool = new Spool(createRuntime({ folder: join(folder, 'alerts'), journal, wall: () => 0 }));
  const lastNotified = new LastNotifiedStore(createRuntime({ journal }), join(folder, 'alerted.json'));
  failures = new FailureStore(createRuntime({ journal }), join(folder, 'failures.json'));
  const incidents = new OpenIncidents(createRuntime({ journal }), join(folder, 'incidents.json'));
  const alerter = new Alerter(
    createRuntime({ clock, random: () => 0, journal, spool, lastNotified, failures, incidents, createChannels }),
  );
  alerter.configure(ORIGIN, alerts, subjects);
  return alerter;
}
const stateChange = (
  to: NotifiedState,
  seen: StateChange['seen'] = 'transition',
  subject = createSubject(true),
): StateChange => ({
  subject,
  to,
  cause: 'test',
  priority: 100,
  at: 0,
  seen,
});
const waiting = () => spool.pending('webhook').map(({ from, to, late }) => `${from} → ${to}${late ? ' late' : ''}`);

describe('alerts', () => {
  it('are raised once per state change, with the old and new state', () => {
    const alerter = createAlerter();
    for (const to of ['BACKUP', 'MASTER', 'MASTER', 'FAULT', 'BACKUP', 'STOP'] as const)
      alerter.onStateChange(stateChange(to));
    expect(waiting()).toEqual(['BACKUP → MASTER', 'MASTER → FAULT', 'FAULT → BACKUP', 'BACKUP → STOP']);
  });

  it("are raised for a director's first state only if it is MASTER or FAULT", () => {
    const alerter = createAlerter();
    for (const to of ['MASTER', 'FAULT', 'BACKUP', 'STOP'] as const)
      alerter.onStateChange(stateChange(to, 'found', { ...createSubject(true), name: to }));
    expect(waiting()).toEqual(['null → MASTER late', 'null → FAULT late']);
  });

  it('are not raised for a subject with alerts disabled, but its state is recorded', () => {
    const alerter = createAlerter();
    alerter.onStateChange(stateChange('MASTER', 'transition', createSubject(false)));
    alerter.onStateChange(stateChange('MASTER', 'found'));
    expect(waiting()).toEqual([]);
    alerter.onStateChange(stateChange('BACKUP'));
    expect(waiting()).toEqual(['MASTER → BACKUP']);
  });

  it('are not raised if no channel is configured', async () => {
    const alerter = createAlerter(OFF);
    alerter.onStateChange(stateChange('MASTER'));
    alerter.onHealthChange({ realserver: 'web1', service: 'http', from: 'up', to: 'down', cause: 'x' }, 0);
    await alerter.stop(false);
    expect(createAlerter().isEnabled).toBe(true);
    expect(waiting()).toEqual([]);
  });

  it('are dropped when their channel is removed from the configuration', () => {
    const alerter = createAlerter();
    alerter.onStateChange(stateChange('MASTER'));
    failures.set('webhook', { target: 'hook', problem: 'HTTP 400', at: 0 });
    alerter.configure(ORIGIN, OFF, []);
    expect(failures.get('webhook')).toBeUndefined();
    expect([waiting(), alerter.isEnabled]).toEqual([[], false]);
  });
});

describe('a restart', () => {
  it('alerts changes that happened during the downtime, without duplicates', async () => {
    const first = createAlerter();
    first.onStateChange(stateChange('MASTER'));
    await first.stop(false);
    const second = createAlerter();
    second.onStateChange(stateChange('MASTER', 'found'));
    expect(waiting()).toEqual(['null → MASTER']);
    second.onStateChange(stateChange('BACKUP', 'found'));
    expect(waiting()).toEqual(['null → MASTER', 'MASTER → BACKUP late']);
  });

  it('between spooling an alert and saving the state does not duplicate the alert', async () => {
    const first = createAlerter();
    first.onStateChange(stateChange('BACKUP'));
    await first.stop(false);
    const before = '{"INSTANCE public":{"state":"BACKUP","left":[]}}';
    first.onStateChange(stateChange('MASTER'));
    await first.stop(false);
    writeFileSync(join(folder, 'alerted.json'), before);
    createAlerter().onStateChange(stateChange('MASTER', 'found'));
    expect(waiting()).toEqual(['BACKUP → MASTER']);
  });
});

describe('a PagerDuty incident', () => {
  const PAGERDUTY: AlertsConfig = { smtp: null, webhook: { ...WEBHOOK.webhook!, format: 'pagerduty' } };
  const health = (verdict) => new Map([['http\nweb1', { service: 'http', realserver: 'web1', verdict, cause: '' }]]);
  const WEB1_DOWN = { realserver: 'web1', service: 'http', from: 'up', to: 'down', cause: 'x' } as const;

  it.each([
    ['has recovered', health('up'), ['down → up late']],
    ['was removed', new Map(), ['down → gone late']],
    ['is still down', health('down'), []],
    ['has no check result yet', health('unknown'), []],
  ])('is resolved once, or kept, if after a restart the realserver %s', async (_case, snapshot, added) => {
    const first = createAlerter(PAGERDUTY);
    first.onHealthChange(WEB1_DOWN, 0);
    await first.stop(false);
    const second = createAlerter(PAGERDUTY);
    second.resolveEndedIncidents(snapshot);
    second.resolveEndedIncidents(snapshot);
    expect(waiting()).toEqual(['up → down', ...added]);
  });

  it('is resolved when its instance is removed, and the last STOP opens no new one', () => {
    const alerter = createAlerter(PAGERDUTY);
    alerter.onStateChange(stateChange('FAULT'));
    alerter.configure(ORIGIN, PAGERDUTY, [createSubject(true)]);
    expect(waiting()).toEqual(['null → FAULT']);
    alerter.configure(ORIGIN, PAGERDUTY, []);
    alerter.onStateChange(stateChange('STOP'));
    expect(waiting()).toEqual(['null → FAULT', 'FAULT → gone late']);
  });

  it('adds no alert for other formats', () => {
    const alerter = createAlerter();
    alerter.onHealthChange(WEB1_DOWN, 0);
    alerter.resolveEndedIncidents(new Map());
    expect(waiting()).toEqual(['up → down']);
  });
});

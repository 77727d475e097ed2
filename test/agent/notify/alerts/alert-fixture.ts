/** Alerts for tests. */
import { type AlertEvent, buildAlert } from '../../../../src/agent/notify/alerts/alert-builder.ts';
import type { Alert } from '../../../../src/model/status/alert.ts';

export const ORIGIN = { cluster: 'shop', director: 'lb1' };

export function alertEvent(change: Partial<AlertEvent> = {}): AlertEvent {
  const what = { kind: 'instance', name: 'public', service: null, from: 'BACKUP', to: 'MASTER' } as const;
  return { ...what, cause: 'no advertisements from 10.77.1.12', at: 1_795_253_930_000, late: false, ...change };
}

export function alert(id: string, change: Partial<AlertEvent> = {}): Alert {
  return buildAlert(alertEvent(change), ORIGIN, id);
}

/** Builds alerts from state changes and health changes. Does no I/O. */
import type { Alert } from '../../../model/status/alert.ts';
import type { NotifiedState } from '../instances-and-sync-groups.ts';
import type { NotificationOrigin } from '../scripts/notify-command.ts';
import type { StateChange } from '../state-changes.ts';
import type { HealthChange } from './health-changes.ts';

/** The event-specific fields of an alert. {@link buildAlert} adds the id, the origin and the message. */
export type AlertEvent = Omit<Alert, 'schema' | 'id' | 'message' | keyof NotificationOrigin>;

export function stateChangeToEvent(
  { subject, to, cause, at, seen }: StateChange,
  from: NotifiedState | null,
): AlertEvent {
  const kind = subject.type === 'GROUP' ? 'group' : 'instance';
  return { kind, name: subject.name, service: null, from, to, cause, at, late: seen === 'found' };
}

export function healthChangeToEvent({ realserver, service, from, to, cause }: HealthChange, at: number): AlertEvent {
  const [kind, name] = realserver === null ? (['service', service] as const) : (['realserver', realserver] as const);
  return { kind, name, service: realserver === null ? null : service, from, to, cause, at, late: false };
}

export function buildTestEvent(at: number): AlertEvent {
  const cause = 'an operator is testing the alerts; no action is needed';
  return { kind: 'test', name: 'test', service: null, from: null, to: 'test', cause, at, late: false };
}

export function buildAlert(event: AlertEvent, origin: NotificationOrigin, id: string): Alert {
  return { schema: 1, id, ...origin, ...event, message: formatAlertMessage(event, origin) };
}

function formatAlertMessage(
  { kind, name, service, from, to, cause, late }: AlertEvent,
  { director }: NotificationOrigin,
): string {
  if (kind === 'test') return `test alert from ${director}: ${cause}`;
  if (kind === 'command') return `${name} on ${director}: ${cause}`;
  if (kind === 'writer') return `on ${director}: ${cause}`;
  if (kind === 'standby') return `the standbys of service ${name} are ${to} on ${director}: ${cause}`;
  const location = kind === 'realserver' ? `in service ${service} on ${director}` : `on ${director}`;
  const subject = kind === 'group' ? `sync group ${name}` : kind === 'service' ? `service ${name}` : name;
  const was = from === null ? '' : ` (was ${from})`;
  const lateSuffix = late ? ' (detected late, after the agent restarted or reconnected)' : '';
  return `${subject} is ${to} ${location}${was}: ${cause}${lateSuffix}`;
}

export function formatAlertCount(count: number): string {
  return count === 1 ? '1 alert' : `${count} alerts`;
}

export function formatAlertTime({ at }: Pick<Alert, 'at'>): string {
  return `${new Date(at).toISOString().slice(0, 19).replace('T', ' ')} UTC`;
}

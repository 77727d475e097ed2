/**
 * The events for the Events API v2 of PagerDuty. Source: docs/events-API-v2 in
 * https://github.com/PagerDuty/developer-docs
 *
 * Each director opens and resolves its own incidents, so that one director's view cannot hide another's. The exception
 * is a takeover from a MASTER that has vanished: that incident ends when any director becomes BACKUP again.
 */
import { createHash } from 'node:crypto';
import type { WebhookConfig } from '../../../../model/config/schema/alerts.ts';
import type { Alert } from '../../../../model/status/alert.ts';
import { SILENT_MASTER_CAUSE } from '../../../vrrp/protocol/backup-state.ts';
import { isJsonObject } from '../webhook-response.ts';
import { fitText, toInertText } from './chat-text.ts';
import type { WebhookFormat } from './webhook-format.ts';

const MAX_SUMMARY_LENGTH = 1_024;
const MAX_DEDUP_KEY_LENGTH = 255;

/** The state in an alert that ends the incidents of something that no longer exists. */
export const GONE = 'gone';

type Change = Pick<Alert, 'kind' | 'to' | 'cause'>;

export function createPagerDutyFormat({ routingKey }: WebhookConfig): WebhookFormat {
  return {
    pauseMs: 0,
    maxBatchSize: 1,
    buildBodies: (alerts) =>
      alerts.flatMap(buildEvents).map((event) => ({ routing_key: routingKey?.value ?? '', ...event })),
    isExpectedBody: (body) => body === '' || isJsonObject(body),
  };
}

/** Whether an incident is open after the alert about this change. */
export function opensIncident(change: Change): boolean {
  return getSeverity(change) !== null || isTakeover(change);
}

function getSeverity({ kind, to }: Change): string | null {
  if (to === 'down') return kind === 'service' ? 'critical' : 'error';
  if (to === 'FAULT' || to === 'failed') return 'error';
  if (to === 'STOP' || to === 'serving') return 'warning';
  return to === 'test' ? 'info' : null;
}

function isTakeover({ to, cause }: Change): boolean {
  return to === 'MASTER' && cause.includes(SILENT_MASTER_CAUSE);
}

function buildEvents(alert: Alert): object[] {
  const { cluster, director, kind, name, service, to } = alert;
  const ownKey = toDedupKey([cluster, director, kind, service, name]);
  const takeoverKey = toDedupKey([cluster, kind, name, '(takeover)']);
  const severity = getSeverity(alert);
  if (severity !== null) return [buildTrigger(alert, ownKey, severity)];
  if (isTakeover(alert)) return [buildTrigger(alert, takeoverKey, 'error'), buildResolve(ownKey)];
  const endsTakeover = (kind === 'instance' || kind === 'group') && (to === 'BACKUP' || to === GONE);
  // PagerDuty ignores a resolve event for which no incident is open.
  return [buildResolve(ownKey), ...(endsTakeover ? [buildResolve(takeoverKey)] : [])];
}

function buildTrigger(alert: Alert, key: string, severity: string): object {
  const { at, cluster, director, kind, name, service, from, to, cause, message } = alert;
  const toField = (text: string): string => fitText(toInertText(text), MAX_SUMMARY_LENGTH);
  return {
    event_action: 'trigger',
    dedup_key: key,
    client: 'lvsctl',
    payload: {
      summary: toField(`[${cluster}] ${message}`),
      source: director,
      severity,
      timestamp: new Date(at).toISOString(),
      component: name,
      group: cluster,
      class: kind,
      custom_details: { service, from, to, cause: toField(cause) },
    },
  };
}

function buildResolve(key: string): object {
  return { event_action: 'resolve', dedup_key: key };
}

/** Do not change the keys: a newer agent must be able to resolve the incidents of an older one. */
function toDedupKey(parts: readonly (string | null)[]): string {
  const key = ['lvsctl', ...parts.filter((part) => part !== null)].join('/');
  return key.length <= MAX_DEDUP_KEY_LENGTH ? key : `lvsctl/${createHash('sha256').update(key).digest('hex')}`;
}

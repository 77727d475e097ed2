/** Sends alerts to a webhook, as one JSON POST request per alert. */
import { request as requestHttp } from 'node:http';
import { request as requestHttps } from 'node:https';
import type { SecureContext } from 'node:tls';
import type { AlertsConfig } from '../../../model/config/config.ts';
import type { Alert } from '../../../model/status/alert.ts';
import { getSystemTrustStore } from '../../checks/probes/tls-trust-store.ts';
import type { Channel } from './alert-delivery.ts';
import { redactSecrets } from './redact-secrets.ts';

/** The timeout for the whole request, including connecting. */
const TIMEOUT_MS = 10_000;

export function createWebhookChannel(
  { url, headers }: NonNullable<AlertsConfig['webhook']>,
  trust: () => SecureContext = getSystemTrustStore,
): Channel {
  const target = new URL(url);
  // Redact the URL as well as the header values from error messages, because many webhook URLs contain a token.
  const secrets = [
    ...Object.values(headers).map(({ value }) => value),
    ...[url, target.pathname + target.search, target.password].filter((candidate) => candidate.length > 1),
  ];
  const customHeaders = Object.fromEntries(Object.entries(headers).map(([name, { value }]) => [name, value]));
  return {
    name: 'webhook',
    target: target.host,
    batchDelayMs: 0,
    pauseMs: 0,
    maxBatchSize: 1,
    async send(alerts, signal) {
      const rejections: string[] = [];
      try {
        for (const alert of alerts) rejections.push(...(await post(target, customHeaders, alert, signal, trust)));
      } catch (error) {
        throw new Error(redactSecrets((error as Error).message, secrets));
      }
      return rejections.length === 0 ? undefined : rejections.join('; ');
    },
  };
}

/**
 * These HTTP statuses mean that the server rejects the alert's content. A retry would always fail and would block all
 * later alerts.
 */
const PERMANENT_FAILURE_STATUSES = [400, 413, 415, 422];

/**
 * Posts an alert to the webhook.
 * @returns one message if the alert was rejected permanently, otherwise an empty list
 */
async function post(
  url: URL,
  customHeaders: Readonly<Record<string, string>>,
  alert: Alert,
  stop: AbortSignal,
  trust: () => SecureContext,
): Promise<string[]> {
  const limit = AbortSignal.timeout(TIMEOUT_MS);
  const signal = AbortSignal.any([stop, limit]);
  try {
    const status = await sendRequest(url, customHeaders, alert, signal, trust);
    if (status >= 300 && status < 400)
      throw new Error(`the webhook returned HTTP ${status}; redirects are not followed, so configure the final URL`);
    if (PERMANENT_FAILURE_STATUSES.includes(status))
      return [`the webhook rejected this alert with HTTP ${status}, so it will not be retried: ${alert.message}`];
    if (status < 200 || status >= 300) throw new Error(`the webhook returned HTTP ${status}`);
    return [];
  } catch (error) {
    throw limit.aborted ? new Error(`no response within ${TIMEOUT_MS / 1000} s`) : error;
  }
}

function sendRequest(
  url: URL,
  customHeaders: Readonly<Record<string, string>>,
  alert: Alert,
  signal: AbortSignal,
  trust: () => SecureContext,
): Promise<number> {
  const body = Buffer.from(`${JSON.stringify(alert)}\n`);
  const headers = {
    'User-Agent': 'lvs-agent',
    'Content-Type': 'application/json',
    ...customHeaders,
    'Content-Length': body.length,
  };
  const plain = { method: 'POST', headers, signal, agent: false } as const;
  return new Promise((resolve, reject) => {
    // https passes `secureContext` on to tls.connect, although its types do not declare it.
    const secure = url.protocol === 'https:' ? { ...plain, secureContext: trust() } : null;
    const request = secure === null ? requestHttp(url, plain) : requestHttps(url, secure);
    request.once('response', (response) => {
      resolve(response.statusCode ?? 0);
      // Discard the response body, because only the status matters and the body may be large.
      response.destroy();
    });
    request.once('error', reject);
    request.end(body);
  });
}

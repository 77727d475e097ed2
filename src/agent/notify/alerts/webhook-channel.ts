/** Sends alerts to a webhook, in the format of the service behind it. */
import type { SecureContext } from 'node:tls';
import type { WebhookConfig } from '../../../model/config/schema/alerts.ts';
import { getUrlCredentials, listUrlSecrets } from '../../../model/config/webhook-url.ts';
import { getSystemTrustStore } from '../../checks/probes/tls-trust-store.ts';
import { type Channel, RefusalError } from './channel.ts';
import { createDingTalkFormat } from './formats/dingtalk.ts';
import { createPagerDutyFormat } from './formats/pagerduty.ts';
import { SLACK_FORMAT } from './formats/slack.ts';
import { TEAMS_FORMAT } from './formats/teams.ts';
import type { WebhookFormat } from './formats/webhook-format.ts';
import { quoteServerText } from './quote-server-text.ts';
import { postToWebhook } from './webhook-request.ts';
import { findRefusal, getRetryAfterMs, type WebhookResponse } from './webhook-response.ts';

/** The timeout for one whole request, including connecting. */
const TIMEOUT_MS = 10_000;
/** A server may quote a piece of the URL. Shorter pieces would match ordinary words. */
const MIN_URL_TOKEN_LENGTH = 5;

const DEFAULT_FORMAT: WebhookFormat = {
  pauseMs: 0,
  maxBatchSize: 1,
  buildBodies: (alerts) => alerts,
  isExpectedBody: () => true,
};

const FORMATS = {
  json: () => DEFAULT_FORMAT,
  slack: () => SLACK_FORMAT,
  mattermost: () => SLACK_FORMAT,
  teams: () => TEAMS_FORMAT,
  dingtalk: createDingTalkFormat,
  pagerduty: createPagerDutyFormat,
};

export function createWebhookChannel(
  config: WebhookConfig,
  trust: () => Promise<SecureContext> = getSystemTrustStore,
): Channel {
  const format = FORMATS[config.format ?? 'json'](config);
  return {
    name: 'webhook',
    target: new URL(config.url).host,
    batchDelayMs: 0,
    pauseMs: format.pauseMs,
    maxBatchSize: format.maxBatchSize,
    async send(alerts, signal) {
      let answer = '';
      for (const body of format.buildBodies(alerts)) answer = await post(config, format, body, signal, trust);
      return { answer, isComplete: true };
    },
  };
}

/** @returns the answer of the server */
async function post(
  config: WebhookConfig,
  format: WebhookFormat,
  document: object,
  stop: AbortSignal,
  trust: () => Promise<SecureContext>,
): Promise<string> {
  const signature = format.sign?.(Date.now()) ?? {};
  const url = new URL(config.url);
  for (const [name, value] of Object.entries(signature)) url.searchParams.set(name, value);
  const secrets = listSecrets(config, url);
  const proxy = config.proxy === undefined ? null : new URL(config.proxy.value);
  const through = proxy === null ? '' : ` through the proxy ${proxy.host}`;
  const limit = AbortSignal.timeout(TIMEOUT_MS);
  const response = await postToWebhook({
    url,
    proxy,
    headers: Object.fromEntries(Object.entries(config.headers).map(([name, { value }]) => [name, value])),
    body: Buffer.from(`${JSON.stringify(document)}\n`),
    signal: AbortSignal.any([stop, limit]),
    trust,
  }).catch((error: Error) => {
    // An error about the connection names only hosts, which are no secrets.
    if (!limit.aborted && error instanceof RefusalError) throw error;
    const message = limit.aborted
      ? `no response within ${TIMEOUT_MS / 1000} s`
      : quoteServerText(error.message, secrets);
    throw error instanceof RefusalError ? new RefusalError(message + through, 'always') : new Error(message + through);
  });
  const answer = formatAnswer(response, secrets);
  const refusal = findRefusal(response, format.isExpectedBody);
  if (refusal === null) return answer;
  const mayNeedFormat = config.format === undefined && (response.status === 400 || response.status < 300);
  const parts = [
    `the webhook returned ${answer}${through}`,
    refusal.reason ?? [],
    mayNeedFormat ? 'a chat service needs alerts.webhook.format' : [],
  ];
  throw new RefusalError(parts.flat().join('; '), refusal.retry, getRetryAfterMs(response, Date.now()));
}

function formatAnswer({ status, body }: WebhookResponse, secrets: readonly string[]): string {
  // An error page says little, and repeats the URL in encodings that cannot all be recognized.
  const text = body.startsWith('<') ? 'an HTML or XML page' : quoteServerText(body, secrets);
  return text === '' ? `HTTP ${status}` : `HTTP ${status} (${text})`;
}

function listSecrets({ url, headers, routingKey, signingSecret, proxy }: WebhookConfig, signed: URL): string[] {
  const urls = [url, signed.href, ...(proxy === undefined ? [] : [proxy.value])];
  const values = [...Object.values(headers), routingKey, signingSecret].flatMap((secret) => secret?.value ?? []);
  return [
    // A server may quote a token without the word `Bearer` before it.
    ...values.flatMap((value) => [value, value.slice(value.indexOf(' ') + 1)]),
    ...urls.flatMap((text) => listUrlSecrets(text, MIN_URL_TOKEN_LENGTH)),
    ...urls.flatMap((text) => getUrlCredentials(new URL(text)) ?? []),
  ];
}

/** Schema of the `alerts` section. */
import * as z from 'zod/mini';
import { dictionary, type Infer, literalSecret, matching, timeoutSchema, unchecked } from '../field-schemas.ts';
import { list, named, type ValueParser, withSchema } from '../parser/combinators.ts';
import { defaulted, optional, required } from '../parser/keys.ts';
import { record } from '../parser/record.ts';
import { duration, headerName, oneOf, scalar, text } from '../parser/scalars.ts';
import { secret } from '../parser/secrets-and-commands.ts';
import { createNodeError } from '../parser/yaml-node-tree.ts';
import type { SecretSource } from '../secret-source.ts';
import { isProxyUrl, isWebhookUrl, PROXY_URL_FORMAT, WEBHOOK_URL_FORMAT } from '../webhook-url.ts';

interface HostPort {
  readonly host: string;
  readonly port: number | undefined;
}

export const mailServer: ValueParser<HostPort> = scalar('a host, or host:port', { type: 'string' }, (raw) => {
  const [, ipv6Host, otherHost, portText] =
    /^(?:\[([0-9a-fA-F:.]+)\]|([A-Za-z0-9._-]+))(?::(\d{1,5}))?$/.exec(raw.source) ?? [];
  const host = ipv6Host ?? otherHost;
  if (host === undefined || Number(portText ?? 1) > 65535 || Number(portText ?? 1) === 0) return undefined;
  return { host, port: portText === undefined ? undefined : Number(portText) };
});

export const heloName = text('a host name', /^[A-Za-z0-9.[\]:-]+$/);
export const mailbox = withSchema(
  text('an email address', /^[^\s@<>]+@[^\s@<>]+$/),
  matching((value) => /^[^\s@<>,]+@[^\s@<>,]+$/.test(value), 'a mail address'),
);

export const smtp = record('mail server settings', {
  server: required(
    mailServer,
    'The host and port of the mail server. The default port depends on `tls`: 465 for `required`, 587 for `starttls` and 25 for `none`.',
    '"mail.example.com:587"',
  ),
  from: required(mailbox, 'The sender address of alert emails.', 'lvs@example.com').storedAs('from'),
  to: required(list(mailbox, 1), 'The recipients of alert emails.', '[ops@example.com]').storedAs('to'),
  helo: optional(
    heloName,
    "the director's name",
    'The host name to send in the SMTP HELO command.',
    'lb.example.com',
  ).storedAs('helo'),
  tls: defaulted(
    oneOf('required', 'starttls', 'none'),
    'starttls',
    'How the SMTP connection is encrypted. `required` uses TLS from the start, `starttls` upgrades the connection before sending anything, and `none` uses plain text. With `required` or `starttls`, no mail is sent unless TLS works and the system trusts the certificate.',
    'STARTTLS is the default, because most mail servers offer it for mail submission.',
    'required',
  ).storedAs('tls'),
  user: optional(text('a user', /./), 'no authentication', 'The user name for SMTP authentication.', 'lvs').storedAs(
    'user',
  ),
  password: optional(secret, 'none', 'The password for SMTP authentication.', '"${cmd:pass show lvs/smtp}"').storedAs(
    'password',
  ),
  timeout: defaulted(
    duration({ min: '1s', max: '10m' }),
    '30s',
    'The time limit for sending one email.',
    'The default time limit is long, because some mail servers delay their greeting on purpose.',
    '10s',
  ).storedAs('timeoutMs', { schema: timeoutSchema }),
});

/** The services whose request body the agent can write. Without a format, the body is the alert itself. */
const SERVICE_FORMATS = ['slack', 'mattermost', 'teams', 'dingtalk', 'pagerduty'] as const;

const URL_KEYS = [
  ['url', isWebhookUrl, 'invalid URL', 'a URL such as https://alerts.example.com/hook'],
  ['proxy', isProxyUrl, 'invalid proxy URL', PROXY_URL_FORMAT],
] as const;

/** Checks the URLs without quoting them. A URL from a secret reference is checked when it is resolved. */
function withCheckedUrls<T>(parser: ValueParser<T>): ValueParser<T> {
  return {
    ...parser,
    parse(raw, findings) {
      for (const [key, isValid, message, expected] of URL_KEYS) {
        const node = raw.kind === 'map' ? raw.entries.get(key) : undefined;
        const value = node && secret.parse(node, []);
        if (node && value?.source === 'literal' && !isValid(value.value))
          findings.push(createNodeError(node, message, expected));
      }
      return parser.parse(raw, findings);
    },
  };
}

export const webhook = record('{ url, format, headers, proxy }', {
  url: required(
    secret,
    'The http or https URL that receives the alerts as JSON POST requests. The URL is a secret: its path and query are never printed. For PagerDuty, use https://events.pagerduty.com/v2/enqueue. Redirects are not followed.',
    '"${env:HOOK_URL}"',
  ),
  format: defaulted(
    oneOf('json', ...SERVICE_FORMATS),
    'json',
    'The format of the request body. With `json`, the body has these fields: { schema: 1, id, at, cluster, director, kind, name, service, from, to, cause, late, message }. `slack` and `mattermost` are for incoming webhooks, `teams` for the Workflows app, `dingtalk` for a custom bot, and `pagerduty` for the Events API v2.',
    'The default body has every field of the alert, for programs that process alerts.',
    'slack',
  ).storedIfSet('format'),
  routing_key: optional(
    secret,
    'none',
    'The integration key of the PagerDuty service. It is required with `format: pagerduty`.',
    '"${env:PAGERDUTY_KEY}"',
  ).storedIfSet('routingKey'),
  signing_secret: optional(
    secret,
    'requests are not signed',
    'With `format: dingtalk`, the secret of a bot that requires signed requests. It starts with SEC.',
    '"${env:DINGTALK_SECRET}"',
  ).storedIfSet('signingSecret'),
  keyword: optional(
    text('a keyword of at most 100 characters, on one line', /^[^\r\n]{1,100}$/),
    'none',
    'With `format: dingtalk`, one of the custom keywords of the bot. Every message starts with it.',
    'LVS',
  ).storedIfSet('keyword'),
  proxy: optional(
    withSchema(secret, literalSecret(matching(isProxyUrl, PROXY_URL_FORMAT))),
    'a direct connection',
    'The URL of the HTTP proxy through which the directors reach the webhook, such as http://user:password@proxy.example.com:3128. The URL is a secret.',
    '"http://proxy.example.com:3128"',
  ).storedIfSet('proxy'),
  headers: defaulted(
    named(headerName, secret),
    '{}',
    'Additional HTTP headers for the webhook. The header values are treated as secrets.',
    'No additional headers are sent by default, because many webhooks take their access token from the URL.',
    '{ authorization: "${env:HOOK_TOKEN}" }',
  ),
});

export const alerts = record('{ smtp, webhook }', {
  smtp: optional(
    smtp,
    'no email alerts',
    'Sends alerts by email. A burst of alerts is combined into one email, and at most one email is sent per minute. Failed deliveries are retried for three days.',
    '{ server: "mail.example.com:587", from: lvs@example.com, to: [ops@example.com] }',
  ),
  webhook: optional(
    withCheckedUrls(webhook),
    'none',
    'Sends alerts to a chat service, to PagerDuty or to your own HTTP server. Failed deliveries are retried for three days.',
    '{ url: "https://alerts.example.com/hook" }',
  ),
});

/**
 * Accepts a valid HTTP header value, which must not contain line breaks or control characters (RFC 9110 section 5.5).
 */
const headerValue = matching((value) => /^[\t\u0020-\u007e\u0080-\u00ff]*$/.test(value), 'a valid HTTP header value');

export const webhookSchema = z.object({
  /** A secret, but a plain string, because agents of every release read it. It is empty while `urlReference` is set. */
  url: matching(isWebhookUrl, WEBHOOK_URL_FORMAT),
  /** Where the URL comes from, until lvsctl has resolved the secrets. The agent never receives this field. */
  urlReference: z.optional(unchecked<SecretSource>()),
  headers: dictionary(literalSecret(headerValue)),
  ...webhook.shape,
});
export type WebhookConfig = Infer<typeof webhookSchema>;

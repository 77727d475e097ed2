/** Validation rules for the `alerts` section. */
import type { Rule, RuleContext } from './rule.ts';

function checkSmtpCredentials({ config, report }: RuleContext): void {
  const { smtp } = config.alerts;
  if (smtp === null || (smtp.user === null) === (smtp.password === null)) return;
  const [present, missing] = smtp.user === null ? (['password', 'user'] as const) : (['user', 'password'] as const);
  report(['alerts', 'smtp', present], `\`${present}\` is set, but \`${missing}\` is missing`, {
    expected: 'both keys, or neither of them',
  });
}

function checkWebhookUrl({ config, report }: RuleContext): void {
  const { webhook } = config.alerts;
  if (webhook === null || URL.canParse(webhook.url)) return;
  report(['alerts', 'webhook', 'url'], 'invalid URL', { expected: 'a URL such as https://alerts.example.com/hook' });
}

function warnAboutPlaintextSecrets({ config, report }: RuleContext): void {
  const { smtp, webhook } = config.alerts;
  const expected = 'a connection encrypted with TLS';
  if (smtp !== null && smtp.password !== null && smtp.tls === 'none') {
    report(['alerts', 'smtp', 'tls'], 'the SMTP password is sent in plain text', { expected, severity: 'warning' });
  }
  if (webhook?.url.startsWith('http:') && Object.keys(webhook.headers).length > 0) {
    const message = 'the webhook headers are sent in plain text';
    report(['alerts', 'webhook', 'url'], message, { expected, severity: 'warning' });
  }
}

export const ALERT_RULES: readonly Rule[] = [
  { requires: [], check: checkSmtpCredentials },
  { requires: [], check: checkWebhookUrl },
  { requires: [], check: warnAboutPlaintextSecrets },
];

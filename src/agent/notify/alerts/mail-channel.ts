/** Sends alerts by mail. nodemailer is loaded on first use, so directors without mail alerts never load it. */

import type { SecureContext } from 'node:tls';
import { formatEndpoint } from '../../../model/address.ts';
import type { AlertsConfig } from '../../../model/config/config.ts';
import type { Alert } from '../../../model/status/alert.ts';
import { getSystemTrustStore } from '../../checks/probes/tls-trust-store.ts';
import { formatAlertTime } from './alert-builder.ts';
import type { Channel, Receipt } from './channel.ts';
import { quoteServerText } from './quote-server-text.ts';

type Smtp = NonNullable<AlertsConfig['smtp']>;

/**
 * How long to collect alerts before sending a mail. A failover produces several alerts within a second or two, and they
 * should arrive as one mail.
 */
const BATCH_DELAY_MS = 2_000;
/** The minimum time between two mails, so that a flapping realserver or instance causes at most one mail per minute. */
const MIN_MAIL_INTERVAL_MS = 60_000;
/** Limits the number of alerts in one mail, so that the mail stays readable. */
const MAX_ALERTS_PER_MAIL = 200;

/**
 * Creates the channel that sends alerts by mail.
 * @param director - the director's name. It is used as the SMTP HELO name unless `helo` is set.
 */
export function createMailChannel(
  smtp: Smtp,
  director: string,
  trust: () => Promise<SecureContext> = getSystemTrustStore,
): Channel {
  const { server, port, user, password } = smtp;
  const pass = password?.value ?? '';
  // Also redact the credentials in the form that AUTH PLAIN sends (RFC 4616).
  const secrets = [pass, `\0${user}\0${pass}`];
  return {
    name: 'mail',
    target: formatEndpoint(server, port),
    batchDelayMs: BATCH_DELAY_MS,
    pauseMs: MIN_MAIL_INTERVAL_MS,
    maxBatchSize: MAX_ALERTS_PER_MAIL,
    async send(alerts, signal) {
      const limit = AbortSignal.timeout(smtp.timeoutMs);
      try {
        const receipt = await deliver(smtp, director, alerts, AbortSignal.any([signal, limit]), trust);
        return { ...receipt, answer: quoteServerText(receipt.answer, secrets) };
      } catch (error) {
        if (limit.aborted)
          throw new Error(`the mail server did not accept the message within ${smtp.timeoutMs / 1000} s`);
        throw new Error(quoteServerText((error as Error).message, secrets));
      }
    },
  };
}

async function deliver(
  smtp: Smtp,
  director: string,
  alerts: readonly Alert[],
  signal: AbortSignal,
  trust: () => Promise<SecureContext>,
): Promise<Receipt> {
  const { createTransport } = await import('nodemailer');
  const { server, port, from, to, helo, tls, user, password, timeoutMs } = smtp;
  const transport = createTransport({
    host: server,
    port,
    name: helo ?? director,
    secure: tls === 'required',
    // Never fall back to plain text, which would expose the password and the alert content.
    requireTLS: tls === 'starttls',
    ignoreTLS: tls === 'none',
    ...(tls === 'none' ? {} : { tls: { secureContext: await trust() } }),
    ...(user === null ? {} : { auth: { user, pass: password?.value ?? '' }, forceAuth: true }),
    connectionTimeout: timeoutMs,
    dnsTimeout: timeoutMs,
    greetingTimeout: timeoutMs,
    socketTimeout: timeoutMs,
  });
  const { rejected, response } = await transport.sendMail({
    from,
    to: [...to],
    ...formatMail(alerts),
    // A stable Message-ID lets the recipient detect a duplicate delivery.
    messageId: `<${alerts[0]?.id}.${alerts.length}@${from.slice(from.lastIndexOf('@') + 1)}>`,
    date: new Date(),
    headers: { 'Auto-Submitted': 'auto-generated' },
    disableFileAccess: true,
    disableUrlAccess: true,
    signal,
  });
  if (rejected.length === 0) return { answer: response, isComplete: true };
  const answer = `the server rejected these recipients: ${rejected.map(getMailAddress).join(', ')}`;
  return { answer, isComplete: false };
}

function getMailAddress(recipient: string | { readonly address: string }): string {
  return typeof recipient === 'string' ? recipient : recipient.address;
}

interface MailText {
  readonly subject: string;
  readonly text: string;
}

/** The maximum length of a mail subject. It is short because mail clients show the subject on one line. */
const MAX_SUBJECT_LENGTH = 160;

/**
 * Formats the mail for one alert, or a digest for several.
 * @param alerts - at least one alert, oldest first
 */
export function formatMail(alerts: readonly Alert[]): MailText {
  const [first, last] = [alerts[0], alerts.at(-1)];
  const { cluster = '', director = '' } = first ?? {};
  const summary =
    alerts.length === 1 ? (first?.message ?? '') : `${alerts.length} alerts from ${director}, latest: ${last?.message}`;
  const subject = `[${cluster}] ${summary}`;
  return {
    subject: subject.length > MAX_SUBJECT_LENGTH ? `${subject.slice(0, MAX_SUBJECT_LENGTH - 1)}…` : subject,
    text: `${alerts.map(formatAlertLine).join('\n')}\n\nCluster ${cluster}, director ${director}. To see the current state, run: lvsctl status\n`,
  };
}

function formatAlertLine(alert: Alert): string {
  return `${formatAlertTime(alert)}  ${alert.message}`;
}

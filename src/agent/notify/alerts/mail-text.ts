/** Formats the mail for one alert, or a digest for several. Pure. */
import type { Alert } from '../../../model/status/alert.ts';

export interface MailText {
  readonly subject: string;
  readonly text: string;
}

/** Mail clients show the subject on one line. */
const MAX_SUBJECT_LENGTH = 160;

/** @param alerts - at least one alert, oldest first */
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

function formatAlertLine({ at, message }: Alert): string {
  return `${new Date(at).toISOString().slice(0, 19).replace('T', ' ')} UTC  ${message}`;
}

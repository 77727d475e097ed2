/** Removes secrets from error messages. For example, a mail server may quote the line that it rejected. Does no I/O. */
import { createSecretRedactor } from '../../../model/redact-secrets.ts';
import { toSingleLine } from '../../../model/single-line-text.ts';

const MAX_QUOTE_LENGTH = 300;

/** Prepares the text of a server for events and alarms: one line of limited length, without secrets. */
export function quoteServerText(text: string, secrets: readonly string[]): string {
  const line = toSingleLine(createSecretRedactor(secrets)(text)).replace(/ {2,}/g, ' ').trim();
  return line.length > MAX_QUOTE_LENGTH ? `${line.slice(0, MAX_QUOTE_LENGTH).toWellFormed()}…` : line;
}

/** Schema of the alert settings. lvsctl has already resolved the secrets, so all values are literals. */

import type { AlertsConfig } from '../../model/config/config.ts';
import {
  decimal,
  integer,
  list,
  matching,
  nullable,
  object,
  oneOf,
  record,
  type Schema,
  text,
} from '../runtime/validator.ts';

const secret = object({ source: oneOf('literal'), value: text });
/** An HTTP header value must not contain line breaks or control characters (RFC 9110 section 5.5). */
const headerValue = matching((value) => /^[\t\u0020-\u007e\u0080-\u00ff]*$/.test(value), 'a valid HTTP header value');
const mailbox = matching((value) => /^[^\s@<>,]+@[^\s@<>,]+$/.test(value), 'a mail address');
const url = matching((value) => /^https?:\/\//.test(value) && URL.canParse(value), 'an http or https URL');

export const alertsSchema: Schema<AlertsConfig> = object({
  smtp: nullable(
    object({
      server: text,
      port: integer(1, 65_535),
      from: mailbox,
      to: list(mailbox, 1),
      helo: nullable(text),
      tls: oneOf('required', 'starttls', 'none'),
      user: nullable(text),
      password: nullable(secret),
      timeoutMs: decimal(1, 31_622_400_000),
    }),
  ),
  webhook: nullable(object({ url, headers: record(object({ source: oneOf('literal'), value: headerValue })) })),
});

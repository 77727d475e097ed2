/** The SMTP check. */

import { optional, required } from '../parser/keys.ts';
import { hostName } from '../parser/network-values.ts';
import { checkRecord, defineCheck, portOrTrue } from './check-kind.ts';

export const smtpCheck = defineCheck({
  keys: checkRecord('an smtp check', {
    smtp: required(
      portOrTrue,
      'SMTP check: the server must greet with 220, and reply 250 to HELO and 221 to QUIT. The value is a port, or `true` for the port of the service.',
      'true',
    ),
    helo: optional(
      hostName,
      "the director's name",
      'The host name to send in the SMTP HELO command.',
      'lb.example.com',
    ).storedAs('helo'),
  }),
  protocol: 'tcp',
  isBare: true,
  describeProbe: (_options, endpoint) => `smtp ${endpoint}`,
});

/** Schema of UDP checks. */

import { alternatives, optional, record, required } from '../parser/combinators.ts';
import { flag, integer, notBareNumber, text } from '../parser/scalars.ts';
import { createNodeError } from '../parser/yaml-node-tree.ts';
import { hex, payload, selectByNotation } from './check-payload.ts';
import { commonCheckFields } from './check-timing-and-target.ts';

/** The largest payload of a UDP datagram: 65535 bytes minus the UDP header. */
export const MAX_DATAGRAM_BYTES = 65_527;

export const hexPattern = text(
  'up to 1000 bytes as pairs of hexadecimal digits, with x for any digit',
  /^(?:[0-9a-fA-FxX]{2}){1,1000}$/,
);
const replyLength = integer(1, MAX_DATAGRAM_BYTES);

const udp = required(
  alternatives<string | { readonly hex: string }>('text of up to 1000 characters, or { hex: … }', {
    scalar: notBareNumber(payload),
    map: record('{ hex: … }', { hex: required(hex, 'The UDP payload as hexadecimal digits.', '"3031"') }),
  }),
  'UDP check: sends this payload, given as text or as { hex: … }. Write the expected reply (`expect`) in the same form, text or hex.',
  '{ hex: "3031" }',
);

const otherFields = {
  require_reply: optional(
    flag,
    'true if `expect` or a reply length is set, otherwise false',
    'Whether a UDP check fails if no reply arrives before the timeout. If no reply is required, only an ICMP error fails the check, and the check waits at least 4s for one, because the kernel needs that long to report an unreachable host.',
    'true',
  ),
  min_reply_length: optional(
    replyLength,
    'not checked',
    'The minimum size of the reply to a UDP check, in bytes.',
    '12',
  ),
  max_reply_length: optional(
    replyLength,
    'not checked',
    'The maximum size of the reply to a UDP check, in bytes.',
    '512',
  ),
  ...commonCheckFields,
};

const ANY_REPLY = 'none, so any reply passes the check';
const EXPECT =
  'For a UDP check: the bytes that the reply must start with, in the same notation (text or hex) as the payload. In hex, x stands for any digit.';

const anyUdpCheck = selectByNotation(
  (raw) => raw.kind !== 'map' || raw.entries.get('udp')?.kind !== 'scalar',
  record('a udp check', { udp, expect: optional(hexPattern, ANY_REPLY, EXPECT, '"32"'), ...otherFields }),
  record('a udp check', { udp, expect: optional(payload, ANY_REPLY, EXPECT, 'PONG'), ...otherFields }),
);

export const udpCheck: typeof anyUdpCheck = {
  ...anyUdpCheck,
  parse(raw, findings) {
    const check = anyUdpCheck.parse(raw, findings);
    const key = (['expect', 'min_reply_length', 'max_reply_length'] as const).find(
      (name) => check?.[name] !== undefined,
    );
    if (check?.require_reply === false && key !== undefined) {
      const message = `\`require_reply: false\` contradicts \`${key}\`, which requires a reply`;
      findings.push(createNodeError(raw, message, 'only one of these keys'));
    }
    return check;
  },
};

/** The UDP check. */

import * as z from 'zod/mini';
import { matching, integer as storedInteger } from '../field-schemas.ts';
import { alternatives, type Parsed, withSchema } from '../parser/combinators.ts';
import { optional, required } from '../parser/keys.ts';
import { record, type Stored, withLogic } from '../parser/record.ts';
import { flag, integer, notBareNumber, text } from '../parser/scalars.ts';
import { createNodeError } from '../parser/yaml-node-tree.ts';
import { checkRecord, defineCheck } from './check-kind.ts';
import { hex, hexSchema, payload, selectByNotation } from './payload.ts';

/** The largest payload of a UDP datagram: 65535 bytes minus the UDP header. */
export const MAX_DATAGRAM_BYTES = 65_527;

export const hexPattern = text(
  'up to 1000 bytes as pairs of hexadecimal digits, with x for any digit',
  /^(?:[0-9a-fA-FxX]{2}){1,1000}$/,
);
const lengthSchema = storedInteger(0, 65_535);
const replyLength = withSchema(integer(1, MAX_DATAGRAM_BYTES), lengthSchema);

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
  ).storedIfSet('maxReplyLength'),
};

const ANY_REPLY = 'none, so any reply passes the check';
const EXPECT =
  'For a UDP check: the bytes that the reply must start with, in the same notation (text or hex) as the payload. In hex, x stands for any digit.';

const anyUdpCheck = selectByNotation(
  (raw) => raw.kind !== 'map' || raw.entries.get('udp')?.kind !== 'scalar',
  checkRecord('a udp check', { udp, expect: optional(hexPattern, ANY_REPLY, EXPECT, '"32"'), ...otherFields }),
  checkRecord('a udp check', { udp, expect: optional(payload, ANY_REPLY, EXPECT, 'PONG'), ...otherFields }),
);

const keys: typeof anyUdpCheck = {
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

const computedShape = {
  sendHex: hexSchema,
  expectHex: z.nullable(matching((value) => /^(?:[0-9a-fx]{2}){1,4000}$/i.test(value), 'bytes in hexadecimal digits')),
  /** Present only if no other option requires a reply. */
  requireReply: z.optional(z.literal(true)),
  minReplyLength: z.optional(lengthSchema),
};

/** Converts the payload and the expected reply to hex, and omits the options that other options imply. */
function computeOptions(raw: Parsed<typeof keys>): Stored<typeof computedShape> {
  const { udp, expect, min_reply_length: min = 0 } = raw;
  const isText = typeof udp === 'string';
  const toHex = (input: string): string => (isText ? Buffer.from(input).toString('hex') : input.toLowerCase());
  const expectHex = expect === undefined ? null : toHex(expect);
  const isImplied = min > 0 || (expect ?? raw.max_reply_length) !== undefined;
  return {
    sendHex: toHex(isText ? udp : udp.hex),
    expectHex,
    ...(min > (expectHex ?? '').length / 2 && { minReplyLength: min }),
    ...(raw.require_reply && !isImplied && { requireReply: true }),
  };
}

export const udpCheck = defineCheck({
  keys: withLogic(keys, computedShape, computeOptions),
  protocol: 'udp',
  describeProbe: (_options, endpoint) => `udp ${endpoint}`,
  describeKeys: ({ sendHex, expectHex }) => ({
    udp: { hex: sendHex },
    expect: expectHex,
    sendHex: null,
    expectHex: null,
  }),
  findProblem({ minReplyLength, maxReplyLength, expectHex }) {
    const min = minReplyLength ?? (expectHex ?? '').length / 2;
    if (maxReplyLength === undefined || min <= maxReplyLength) return undefined;
    const key = minReplyLength === undefined ? 'expect' : 'min_reply_length';
    return [
      `the check can never pass, because \`${key}\` requires a reply of at least ${min} bytes`,
      `a \`max_reply_length\` of at least ${min}`,
    ];
  },
});

/** The TCP check. */

import * as z from 'zod/mini';
import { type Infer, literalSecret } from '../field-schemas.ts';
import { alternatives, mapped, strictList, type ValueParser, withSchema } from '../parser/combinators.ts';
import { defaulted, optional, required } from '../parser/keys.ts';
import { derivePlainKeys, type RecordParser, record, withLogic } from '../parser/record.ts';
import { flag } from '../parser/scalars.ts';
import { secret } from '../parser/secrets-and-commands.ts';
import { createNodeError, type Raw } from '../parser/yaml-node-tree.ts';
import { isSecretReference, type SecretSource } from '../secret-source.ts';
import type { RawProblem } from '../validation-problem.ts';
import { checkRecord, defineCheck, portOrTrue } from './check-kind.ts';
import { hex, hexSchema, payload, selectByNotation } from './payload.ts';
import { tlsKeys, tlsOptions } from './tls.ts';

const bytesSchema = z.union([z.string(), z.object({ hex: hexSchema })], 'text or bytes in hexadecimal digits');
/** Text, which is encoded as UTF-8, or bytes in hexadecimal digits. */
export type Bytes = Infer<typeof bytesSchema>;

const hexBytes = record('{ hex: … }', {
  hex: required(hex, 'Bytes of a TCP check as hexadecimal digits.', '"0d0a"'),
});

type SendPart = Bytes | SecretSource;

/** Only a reference is a secret here. Literal text such as `PING` must not be masked wherever it appears. */
const textOrReference: ValueParser<SendPart> = {
  ...payload,
  expected: `${payload.expected}, or a secret reference such as \${env:NAME}`,
  parse(raw, findings) {
    const value = raw.kind === 'scalar' ? raw.value : null;
    if (isSecretReference(value)) return secret.parse(raw, findings);
    if (typeof value === 'string' && /\\[rn]$/.test(value)) {
      const message = 'the text ends with a backslash and a letter instead of a line break';
      findings.push({ ...createNodeError(raw, message, 'double quotes, as in "PING\\r\\n"'), severity: 'warning' });
    }
    if (typeof value !== 'string' || !/(?<!\$)\$\{/.test(value)) return payload.parse(raw, findings);
    const example = 'a list in which the reference is an item of its own: ["AUTH ", "${env:NAME}", "\\r\\n"]';
    findings.push(
      createNodeError(raw, 'the text contains ${, but is not one whole secret reference (env, file or cmd)', example),
    );
    return undefined;
  },
};

const PART = 'text, a secret reference or { hex: … }';
const sendPart = alternatives<SendPart>(PART, { scalar: textOrReference, map: hexBytes });
const toList = (part: SendPart): readonly SendPart[] => [part];

const fields = {
  tcp: required(
    portOrTrue,
    'TCP check: connects to this port. If the value is `true`, the check uses the port on which the realserver receives the traffic of this service.',
    '80',
  ),
  send: optional(
    alternatives(`${PART}, or a list of these`, {
      scalar: mapped(textOrReference, toList),
      map: mapped(hexBytes, toList),
      list: strictList(sendPart, 1),
    }),
    'nothing is sent',
    'The data that a TCP check sends after it connects: text, a secret reference, { hex: … }, or a list of these, which are joined. No line break is added. Requires `expect`.',
    '"PING\\r\\n"',
  ),
  tls: defaulted(
    flag,
    'false',
    'Whether a TCP check makes a TLS handshake after it connects. `send` and `expect` then use the TLS connection.',
    'TLS is off by default, because the check cannot know which protocol the port uses.',
    'true',
  ),
};

function buildExpectField(asScalar: ValueParser<Bytes>, example: string) {
  return optional(
    withSchema(
      alternatives<Bytes>(`${asScalar.expected}, or { hex: … }`, { scalar: asScalar, map: hexBytes }),
      bytesSchema,
    ),
    'none, so the check passes when the connection is open',
    'For a TCP check: the text or { hex: … } that the reply must contain within its first 64 KiB. Without `send`, this tests the greeting of the server. If `send` is { hex: … }, a plain value is read as hexadecimal digits too.',
    example,
  ).storedIfSet('expect');
}

const anyTcpCheck = selectByNotation(
  (raw) => raw.kind === 'map' && raw.entries.get('send')?.kind === 'map',
  checkRecord('a tcp check', {
    ...fields,
    ...tlsKeys,
    expect: buildExpectField(
      mapped(hex, (digits) => ({ hex: digits })),
      '"32"',
    ),
  }),
  checkRecord('a tcp check', { ...fields, ...tlsKeys, expect: buildExpectField(payload, '"+PONG"') }),
);

const keys: typeof anyTcpCheck = {
  ...anyTcpCheck,
  parse(raw, findings) {
    const check = anyTcpCheck.parse(raw, findings);
    findings.push(...findIneffectiveKeys(raw, check?.tls ?? true));
    return check;
  },
};

const sendSchema = z.union([bytesSchema, literalSecret(z.string())], 'text, hexadecimal digits or a literal secret');

/** The TLS keys are stored under `tls`, and only if that is on. */
const own = derivePlainKeys({ ...fields, expect: keys.keys.expect });
const withoutTls: RecordParser<typeof keys.keys, typeof own.shape> = { ...keys, ...own };
const storedKeys = withLogic(
  withoutTls,
  { send: z.optional(z.array(sendSchema)), tls: z.optional(z.object(tlsOptions.shape)) },
  (raw) => ({ ...(raw.send && { send: raw.send }), ...(raw.tls && { tls: tlsOptions.store(raw) }) }),
);

export const tcpCheck = defineCheck({
  keys: storedKeys,
  protocol: 'tcp',
  isBare: true,
  isExpensive: ({ tls }) => tls !== undefined,
  describeProbe: ({ tls, expect }, endpoint) =>
    `tcp ${endpoint}${tls === undefined ? '' : ' tls'}${expect === undefined ? '' : ` expect ${formatBytes(expect)}`}`,
  describeKeys({ send, tls }) {
    // Beside `send: { hex }`, a plain `expect` would be read as hex. The list form keeps it as text.
    const isOneText = send?.length === 1 && !(typeof send[0] === 'object' && 'hex' in send[0]);
    return { send: isOneText ? send[0] : send, tls: tls && true, ...(tls && tlsOptions.describe(tls)) };
  },
});

export function formatBytes(bytes: Bytes): string {
  return typeof bytes === 'string' ? JSON.stringify(bytes) : `0x${bytes.hex}`;
}

function findIneffectiveKeys(raw: Raw, usesTls: boolean): RawProblem[] {
  if (raw.kind !== 'map') return [];
  return [...raw.entries].flatMap(([key, node]) => {
    if (key === 'send' && !raw.entries.has('expect'))
      return createNodeError(
        node,
        '`send` requires `expect`: otherwise the check passes whatever the realserver replies',
        '`expect: REPLY`, where REPLY is a part of the expected reply',
      );
    return !usesTls && Object.hasOwn(tlsKeys, key)
      ? createNodeError(node, `\`${key}\` has no effect in a TCP check without TLS`, '`tls: true` in the check')
      : [];
  });
}

/** The HTTP and HTTPS checks. */

import * as z from 'zod/mini';
import { integer, matching } from '../field-schemas.ts';
import {
  alternatives,
  mapped,
  reportMismatch,
  strictList,
  type ValueParser,
  withSchema,
} from '../parser/combinators.ts';
import { defaulted, optional, required } from '../parser/keys.ts';
import { hostName } from '../parser/network-values.ts';
import type { Stored } from '../parser/record.ts';
import { headerName, integer as integerKey, line, oneOf, scalar, text } from '../parser/scalars.ts';
import { textsOrSecrets } from '../parser/secrets-and-commands.ts';
import { createNodeError } from '../parser/yaml-node-tree.ts';
import { type CheckProblem, checkRecord, defineCheck } from './check-kind.ts';
import { tlsKeys } from './tls.ts';

const statusRange: ValueParser<readonly [number, number]> = scalar(
  'an HTTP status such as 200 or a range such as 200-204, from 100 to 599',
  { type: ['integer', 'string'] },
  (raw) => {
    const [, low, high] = /^([1-5]\d\d)(?:-([1-5]\d\d))?$/.exec(raw.source) ?? [];
    if (low === undefined || Number(high ?? low) < Number(low)) return undefined;
    return [Number(low), Number(high ?? low)];
  },
);

const status = integer(100, 599);
const statuses: ValueParser<readonly (readonly [number, number])[]> = {
  ...alternatives('an HTTP status, or a list of statuses and ranges', {
    scalar: mapped(statusRange, (range) => [range]),
    list: strictList(statusRange, 1),
  }),
  schema: z.array(z.tuple([status, status], status, 'a list of two HTTP statuses')),
  describe: (ranges: readonly number[][]) => ranges.map(([low, high]) => (low === high ? low : `${low}-${high}`)),
};

function digest(length: number): ValueParser<string> {
  const digits = text(`${length} hexadecimal digits`, new RegExp(`^[0-9a-fA-F]{${length}}$`));
  return withSchema(
    mapped(digits, (value) => value.toLowerCase()),
    z.string(),
  );
}

const typedPath = text('a path such as /healthz', /^\/(?:[^\r\n\t\0]*[^\s\0])?$/);

export const path: ValueParser<string> = {
  ...typedPath,
  parse(raw, findings) {
    const value = typedPath.parse(raw, findings);
    if (value?.includes('#')) {
      const message = 'servers ignore or refuse the part of the path from # on';
      findings.push({ ...createNodeError(raw, message, '%23 for a # that belongs to the path'), severity: 'warning' });
    }
    // The probe encodes the other characters. Agents of older releases would send a space as it is.
    return value?.replace(/\s/g, encodeURIComponent);
  },
};

/** Returns why the text is not a regular expression, or undefined if it is one. */
function findPatternProblem(source: string): { readonly because: string } | undefined {
  try {
    compileBodyPattern(source);
    return undefined;
  } catch (error) {
    return { because: `is not a valid regular expression: ${(error as Error).message}` };
  }
}

const pattern = withSchema(
  scalar<string>('a regular expression', { type: ['string', 'number', 'boolean'], format: 'regex' }, (raw) => {
    const source = raw.source.replaceAll('$${', '${');
    return findPatternProblem(source) ?? source;
  }),
  matching((source) => findPatternProblem(source) === undefined, 'a regular expression'),
);

/** An empty pattern matches every body, so a check that rejects it could never pass. */
const selectivePattern: ValueParser<string> = {
  ...pattern,
  parse: (raw, findings) =>
    raw.kind === 'scalar' && raw.value === ''
      ? reportMismatch(raw, 'a regular expression that is not empty', findings)
      : pattern.parse(raw, findings),
};

const httpKeys = {
  host: optional(
    hostName,
    'the address and port to which the check connects',
    'The Host header of the HTTP request.',
    'www.example.com',
  ).storedAs('host'),
  method: defaulted(
    oneOf('GET', 'HEAD', 'OPTIONS', 'POST'),
    'GET',
    'The method of the HTTP request.',
    'The default method is GET, because browsers use GET to load a page.',
    'HEAD',
  ).storedAs('method', { schema: z.string() }),
  headers: defaulted(
    textsOrSecrets(headerName, line),
    '{}',
    'Additional headers for the HTTP request. A value that is a secret reference is masked in all output. The reference must be the whole value, so the secret must include a prefix such as `Bearer`.',
    'No additional headers are sent by default, because most servers need only Host, User-Agent and Connection. The check always sends these three.',
    '{ x-probe: lvs }',
  ).storedAs('headers'),
  status: defaulted(
    statuses,
    '[200-299]',
    'The HTTP status codes that pass the check. Redirects are not followed.',
    'By default only 2xx statuses pass, because a redirect or an error page does not prove that the requested page works.',
    '[200-204, 301]',
  ).storedAs('status'),
  draining_status: optional(
    withSchema(integerKey(200, 599), status),
    'none',
    'The HTTP status with which the application asks for a drain. The realserver then gets no new connections, unless the service needs it for its quorum. That is no fault, and neither is a restart after it. This status counts as draining even if `status` includes it.',
    '410',
  ).storedIfSet('drainingStatus'),
  md5: optional(
    digest(32),
    'not checked',
    'The MD5 digest that the response body must have. `lvsctl digest URL` prints the digest of a page.',
    'd41d8cd98f00b204e9800998ecf8427e',
  ).storedAs('md5'),
  sha256: optional(
    digest(64),
    'not checked',
    'The SHA-256 digest that the response body must have. `lvsctl digest URL` prints the digest of a page.',
    'e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855',
  ).storedAs('sha256'),
  body: optional(pattern, 'not checked', 'A regular expression that the response body must match.', '"^ok"').storedAs(
    'body',
  ),
  not_body: optional(
    selectivePattern,
    'not checked',
    'A regular expression that the response body must not match.',
    '"FAILED|maintenance"',
  ).storedIfSet('notBody'),
};

const http = checkRecord('an http check', {
  http: required(path, 'HTTP check: requests this path using HTTP/1.1.', '/healthz').storedAs('path'),
  ...httpKeys,
});
export type HttpExpectation = Stored<typeof http.shape>;

export const httpCheck = defineCheck({
  keys: http,
  protocol: 'tcp',
  describeProbe: ({ path }, endpoint) => `http ${endpoint} ${path}`,
  findProblem,
});

export const httpsCheck = defineCheck({
  keys: checkRecord('an https check', {
    https: required(path, 'HTTPS check: requests this path over TLS.', '/').storedAs('path'),
    ...tlsKeys,
    ...httpKeys,
  }),
  protocol: 'tcp',
  isExpensive: () => true,
  describeProbe: ({ path }, endpoint) => `https ${endpoint} ${path}`,
  findProblem,
});

function findProblem(expected: HttpExpectation & { readonly role?: true }): CheckProblem | undefined {
  const { method, md5, sha256, body, notBody, status, drainingStatus, role } = expected;
  if (role && drainingStatus !== undefined)
    return [
      'a role check cannot have `draining_status`, because that answer does not tell who has the role',
      '`draining_status` in an ordinary check',
    ];
  if (status.every(([low, high]) => low === drainingStatus && high === drainingStatus))
    return [
      `the check could never pass, because its only \`status\` is also its \`draining_status\``,
      'another `draining_status`, such as 410',
    ];
  const [key] = Object.entries({ md5, sha256, body, not_body: notBody }).find(([, value]) => value != null) ?? [];
  if (method !== 'HEAD' || key === undefined) return undefined;
  return [`\`${key}\` cannot be checked, because the response to a HEAD request has no body`, 'method: GET'];
}

/**
 * Prefers the `u` flag, with which "." and character classes match whole code points. That flag rejects escapes such as
 * `\"` and `\:`, which nginx and keepalived accept, so such a pattern is compiled without it.
 * @throws SyntaxError if the pattern is invalid
 */
export function compileBodyPattern(source: string): RegExp {
  try {
    return new RegExp(source, 'u');
  } catch {
    return new RegExp(source);
  }
}

/**
 * Percent-encodes the characters that a request line cannot contain (RFC 9112 section 3.2). Everything else stays as it
 * is, so a path that is already encoded does not change.
 */
export function encodeRequestTarget(path: string): string {
  return path.toWellFormed().replace(/[^!-~]+/g, encodeURIComponent);
}

/** Sends one HTTP/1.1 request on a connected stream and checks the response. Used for both TCP and TLS. */

import { createHash, type Hash } from 'node:crypto';
import { compileBodyPattern, encodeRequestTarget, type HttpExpectation } from '../../../model/config/checks/http.ts';
import { listSecretValues, revealValues } from '../../../model/config/secret-source.ts';
import { memoize } from '../../../model/memoize.ts';
import { createSecretRedactor } from '../../../model/redact-secrets.ts';
import type { ProbeConnection } from '../../kernel/raw-tcp-connection.ts';
import type { ProbeSpec } from '../health/probes-from-config.ts';
import { type ResponseHead, ResponseReader } from './http-response.ts';
import { type Attempt, describeTarget, formatProbeEndpoint } from './probe-attempt.ts';
import { formatSocketError } from './tcp-connection.ts';

/** If the check does not inspect the body, the probe reads only this many bytes, to confirm that the body arrives. */
const MAX_UNCHECKED_BODY_BYTES = 262_144;
/** The largest body that is buffered or hashed for matching. */
const MAX_BODY_BYTES = 16_777_216;

export function exchangeHttp(
  spec: ProbeSpec,
  expected: HttpExpectation,
  stream: ProbeConnection,
  attempt: Attempt,
): void {
  // True once the probe has ended. This flag is needed because, with TLS, data and end events can still arrive
  // afterwards.
  let isSettled = false;
  const settle = (error?: string): void => {
    isSettled = true;
    attempt.settle(error);
  };
  const fail = (what: string): void => settle(`${describeTarget(spec)} ${redact(expected, what)}`);
  const body = new BodyMatcher(expected);
  let statusError: string | undefined;
  const reader = new ResponseReader(
    expected.method,
    (head) => {
      if (head.status === expected.drainingStatus) attempt.isDraining = true;
      statusError = findStatusProblem(expected, head);
      if (statusError !== undefined) attempt.isDenial = true;
      attempt.stage = 'while reading the body';
    },
    (part) => body.add(part),
  );
  const conclude = (problem: string | undefined): void => {
    const error = problem ?? statusError;
    if (attempt.isDraining) settle();
    else if (error !== undefined) fail(error);
    else if (body.isTooLong) fail(`sent a body of more than ${MAX_BODY_BYTES} bytes`);
    else if (reader.isComplete) {
      const mismatch = body.findMismatch();
      attempt.isDenial = true;
      if (mismatch === undefined) settle();
      else fail(mismatch);
    } else if (body.isEnough) settle();
  };
  attempt.stage = 'connected, waiting for the response';
  stream.on('data', (data: Buffer) => {
    if (!isSettled) conclude(reader.push(data));
  });
  stream.on('end', () => {
    if (!isSettled) conclude(reader.end({ allowsShortBody: !body.mustMatch }));
  });
  stream.on('error', (error) => settle(formatSocketError(spec, error, attempt.stage)));
  stream.write(getCachedRequest(expected)(spec));
}

/** A check sends the same request to a realserver every time. */
const getCachedRequest = memoize((expected: HttpExpectation) =>
  memoize((spec: ProbeSpec) => formatRequest(spec, expected)),
);

/** A server may repeat a header in its answer. */
function redact({ headers }: HttpExpectation, text: string): string {
  return createSecretRedactor(listSecretValues(headers))(text);
}

function findStatusProblem(expected: HttpExpectation, { status, reason }: ResponseHead): string | undefined {
  const ranges = expected.status;
  if (ranges.some(([low, high]) => low <= status && status <= high)) return undefined;
  const wanted = ranges.map(([low, high]) => (low === high ? `${low}` : `${low}–${high}`)).join(', ');
  return `answered ${status}${reason === '' ? '' : ` ${redact(expected, reason).slice(0, 60)}`}, expected ${wanted}`;
}

/**
 * Formats the HTTP request. The `Host` header is the check's `host` setting. If `host` is not set, the header is the
 * target address in URL notation (RFC 9110 section 7.2).
 */
export function formatRequest(spec: ProbeSpec, expected: HttpExpectation): string {
  const defaultPort = spec.check.kind === 'https' ? 443 : 80;
  const target =
    spec.port === defaultPort ? formatProbeEndpoint(spec).slice(0, -`:${spec.port}`.length) : formatProbeEndpoint(spec);
  const headers = new Map<string, readonly [string, string]>();
  const put = (name: string, value: string): void => {
    headers.set(name.toLowerCase(), [name, value]);
  };
  put('Host', expected.host ?? target);
  put('User-Agent', 'lvs-agent');
  put('Accept', '*/*');
  for (const [name, value] of Object.entries(revealValues(expected.headers))) put(name, value);
  put('Connection', 'close');
  const lines = [...headers.values()].map(([name, value]) => `${stripLineBreaks(name)}: ${stripLineBreaks(value)}\r\n`);
  return `${stripLineBreaks(expected.method)} ${encodeRequestTarget(expected.path)} HTTP/1.1\r\n${lines.join('')}\r\n`;
}

/** Replaces line breaks with spaces, because a line break in a configured value could inject a second request. */
function stripLineBreaks(text: string): string {
  return text.replace(/[\r\n]+/g, ' ');
}

class BodyMatcher {
  readonly #expected: HttpExpectation;
  readonly #md5: Hash | undefined;
  readonly #sha256: Hash | undefined;
  readonly #parts: Buffer[] = [];
  #length = 0;

  constructor(expected: HttpExpectation) {
    this.#expected = expected;
    this.#md5 = expected.md5 === null ? undefined : createHash('md5');
    this.#sha256 = expected.sha256 === null ? undefined : createHash('sha256');
  }

  add(part: Buffer): void {
    this.#length += part.length;
    this.#md5?.update(part);
    this.#sha256?.update(part);
    if (this.#hasPattern && this.#length <= MAX_BODY_BYTES) this.#parts.push(part);
  }

  get #hasPattern(): boolean {
    return this.#expected.body !== null || this.#expected.notBody !== undefined;
  }

  get mustMatch(): boolean {
    return this.#expected.md5 !== null || this.#expected.sha256 !== null || this.#hasPattern;
  }

  get isTooLong(): boolean {
    return this.mustMatch && this.#length > MAX_BODY_BYTES;
  }

  get isEnough(): boolean {
    return !this.mustMatch && this.#length >= MAX_UNCHECKED_BODY_BYTES;
  }

  findMismatch(): string | undefined {
    const { md5, sha256, body, notBody } = this.#expected;
    const [actualMd5, actualSha256] = [this.#md5?.digest('hex'), this.#sha256?.digest('hex')];
    if (md5 !== null && actualMd5 !== md5.toLowerCase()) return `sent a body with MD5 ${actualMd5}, expected ${md5}`;
    if (sha256 !== null && actualSha256 !== sha256.toLowerCase()) {
      return `sent a body with SHA-256 ${actualSha256}, expected ${sha256}`;
    }
    return this.#matchPattern(body ?? undefined, true) ?? this.#matchPattern(notBody, false);
  }

  #matchPattern(pattern: string | undefined, isWanted: boolean): string | undefined {
    if (pattern === undefined) return undefined;
    // The pattern is valid, because invalid patterns are rejected when the configuration is loaded.
    try {
      if (compileBodyPattern(pattern).test(Buffer.concat(this.#parts).toString('utf8')) === isWanted) return undefined;
      return `sent a body that ${isWanted ? `does not match /${pattern}/` : `matches /${pattern}/ (\`not_body\`)`}`;
    } catch (error) {
      // V8 can throw when a pattern repeats over megabytes of input. Report that as a failed check, because a
      // realserver's response must not crash this process.
      return `sent a body of ${this.#length} bytes that could not be matched against /${pattern}/: ${(error as Error).message}`;
    }
  }
}

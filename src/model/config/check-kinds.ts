/**
 * Defines the properties of each kind of health check in one table. A kind that is missing from the table causes a
 * compile error.
 */

import type { Bytes, CheckKind, HttpExpectation, TlsOptions } from './health-check.ts';
import { resolveRunAs } from './resolve/run-as.ts';
import type { RawCheck } from './schema/health-check.ts';
import { formatCommand } from './shell-command.ts';

type KindName = CheckKind['kind'];
type Check<Kind extends KindName> = Extract<CheckKind, { kind: Kind }>;
type Raw<Kind extends KindName> = Extract<RawCheck, { kind: Kind }>;

interface CheckKindProperties<Kind extends KindName> {
  /** The transport protocol of the probe. If null, this kind of check has no port and does not support `via: vip`. */
  readonly protocol: 'tcp' | 'udp' | null;
  /**
   * Whether starting a probe of this kind takes much CPU time, as for HTTPS. Such probes are not started together with
   * other probes, because they would delay them.
   */
  readonly isExpensive: boolean;
  /** Converts a check as written in the topology to the options that the check has in the validated configuration. */
  readonly resolve: (raw: Raw<Kind>) => Check<Kind>;
  /**
   * Describes a probe for use in messages. `endpoint` is the probed address, including the port if this kind of check
   * uses a port.
   */
  readonly describe: (check: Check<Kind>, endpoint: string) => string;
}

export const CHECK_KINDS: { readonly [Kind in KindName]: CheckKindProperties<Kind> } = {
  tcp: {
    protocol: 'tcp',
    isExpensive: false,
    resolve: (raw) => ({
      kind: 'tcp',
      ...(raw.send !== undefined && { send: raw.send }),
      ...(raw.expect !== undefined && { expect: raw.expect }),
      ...(raw.tls && { tls: resolveTlsOptions(raw) }),
    }),
    describe: ({ tls, expect }, endpoint) =>
      `tcp ${endpoint}${tls === undefined ? '' : ' tls'}${expect === undefined ? '' : ` expect ${formatBytes(expect)}`}`,
  },
  http: {
    protocol: 'tcp',
    isExpensive: false,
    resolve: (raw) => ({ kind: 'http', ...resolveHttpOptions(raw) }),
    describe: ({ path }, endpoint) => `http ${endpoint} ${path}`,
  },
  https: {
    protocol: 'tcp',
    isExpensive: true,
    resolve: (raw) => ({ kind: 'https', ...resolveTlsOptions(raw), ...resolveHttpOptions(raw) }),
    describe: ({ path }, endpoint) => `https ${endpoint} ${path}`,
  },
  smtp: {
    protocol: 'tcp',
    isExpensive: false,
    resolve: (raw) => ({ kind: 'smtp', helo: raw.helo ?? null }),
    describe: (_check, endpoint) => `smtp ${endpoint}`,
  },
  dns: {
    protocol: 'udp',
    isExpensive: false,
    resolve: (raw) => ({ kind: 'dns', name: raw.dns, type: raw.type, expect: raw.expect ?? null }),
    describe: ({ type, name }, endpoint) => `dns ${endpoint} ${type} ${name}`,
  },
  udp: {
    protocol: 'udp',
    isExpensive: false,
    resolve: resolveUdpCheck,
    describe: (_check, endpoint) => `udp ${endpoint}`,
  },
  ping: {
    protocol: null,
    isExpensive: false,
    resolve: () => ({ kind: 'ping' }),
    describe: (_check, endpoint) => `ping ${endpoint}`,
  },
  script: {
    protocol: null,
    isExpensive: true,
    resolve: (raw) => ({ kind: 'script', run: raw.script, setsWeight: raw.sets_weight, ...resolveRunAs(raw) }),
    describe: ({ run }, endpoint) => `script ${formatCommand(run)} for ${endpoint}`,
  },
  file: {
    protocol: null,
    isExpensive: false,
    resolve: (raw) => ({ kind: 'file', path: raw.file }),
    describe: ({ path }) => `file ${path}`,
  },
};

export function usesPort(kind: KindName): boolean {
  return CHECK_KINDS[kind].protocol !== null;
}

/** Whether starting a probe takes much CPU time. */
export function isExpensive(check: CheckKind): boolean {
  return CHECK_KINDS[check.kind].isExpensive || (check.kind === 'tcp' && check.tls !== undefined);
}

/** Whether the check passes if the realserver sends nothing. Only a UDP check can. */
export function acceptsSilence(check: CheckKind): boolean {
  if (check.kind !== 'udp') return false;
  return (check.expectHex ?? check.requireReply ?? check.minReplyLength ?? check.maxReplyLength) === undefined;
}

export function formatBytes(bytes: Bytes): string {
  return typeof bytes === 'string' ? JSON.stringify(bytes) : `0x${bytes.hex}`;
}

export function resolveCheckKind<Kind extends KindName>(raw: Raw<Kind> & { readonly kind: Kind }): Check<Kind> {
  return CHECK_KINDS[raw.kind as Kind].resolve(raw);
}

export function describeCheck<Kind extends KindName>(
  check: Check<Kind> & { readonly kind: Kind },
  endpoint: string,
): string {
  return CHECK_KINDS[check.kind as Kind].describe(check, endpoint);
}

function resolveHttpOptions(raw: Raw<'http' | 'https'>): HttpExpectation {
  return {
    path: raw.kind === 'http' ? raw.http : raw.https,
    host: raw.host ?? null,
    method: raw.method,
    headers: Object.fromEntries(raw.headers),
    status: raw.status,
    md5: raw.md5?.toLowerCase() ?? null,
    sha256: raw.sha256?.toLowerCase() ?? null,
    body: raw.body ?? null,
    ...(raw.not_body !== undefined && { notBody: raw.not_body }),
  };
}

function resolveTlsOptions(raw: Raw<'tcp' | 'https'>): TlsOptions {
  const { ca, client_certificate: client } = raw;
  const password = client?.password === undefined ? {} : { password: client.password };
  return {
    sni: raw.sni ?? null,
    verify: raw.verify,
    expiresWithinMs: raw.expires_within ?? null,
    ...(ca !== undefined && { ca }),
    ...(client !== undefined && { clientCertificate: { cert: client.cert, key: client.key, ...password } }),
  };
}

/** Converts the payload and the expected reply to hex, and omits the options that other options imply. */
function resolveUdpCheck(raw: Raw<'udp'>): Check<'udp'> {
  const { udp, expect, min_reply_length: min = 0, max_reply_length: max } = raw;
  const isText = typeof udp === 'string';
  const toHex = (input: string): string => (isText ? Buffer.from(input).toString('hex') : input.toLowerCase());
  const expectHex = expect === undefined ? null : toHex(expect);
  const check: Check<'udp'> = {
    kind: 'udp',
    sendHex: toHex(isText ? udp : udp.hex),
    expectHex,
    ...(min > (expectHex ?? '').length / 2 && { minReplyLength: min }),
    ...(max !== undefined && { maxReplyLength: max }),
  };
  return raw.require_reply && acceptsSilence(check) ? { ...check, requireReply: true } : check;
}

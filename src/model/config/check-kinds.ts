/**
 * Defines the properties of each kind of health check in one table. A kind that is missing from the table causes a
 * compile error.
 */

import type { CheckKind, HttpExpectation } from './health-check.ts';
import { resolveRunAs } from './resolve/run-as.ts';
import type { RawCheck } from './schema/health-check.ts';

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
    resolve: () => ({ kind: 'tcp' }),
    describe: (_check, endpoint) => `tcp ${endpoint}`,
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
    resolve: (raw) => ({
      kind: 'https',
      sni: raw.sni ?? null,
      verify: raw.verify,
      expiresWithinMs: raw.expires_within ?? null,
      ...resolveHttpOptions(raw),
    }),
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
    resolve: (raw) => ({ kind: 'udp', ...resolveDatagrams(raw) }),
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
    describe: ({ run }, endpoint) => `script ${run.join(' ')} for ${endpoint}`,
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
  };
}

/** Converts the payload and the expected reply to hex. The topology may give them as text or as hex. */
function resolveDatagrams({ udp, expect }: Raw<'udp'>): {
  readonly sendHex: string;
  readonly expectHex: string | null;
} {
  const isText = typeof udp === 'string';
  const toHex = (input: string): string => (isText ? Buffer.from(input).toString('hex') : input.toLowerCase());
  return { sendHex: toHex(isText ? udp : udp.hex), expectHex: expect === undefined ? null : toHex(expect) };
}

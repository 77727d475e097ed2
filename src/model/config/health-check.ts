/** Defines a health check in the validated configuration: its kind, options, timing and target. */
import * as z from 'zod/mini';
import { compileBodyPattern } from './body-pattern.ts';
import {
  addressSchema,
  argvSchema,
  decimal,
  dictionary,
  durationSchema,
  type Infer,
  integer,
  MAX_DURATION_MS,
  markSchema,
  matching,
  portSchema,
} from './field-schemas.ts';
import { runAsSchema } from './run-as.ts';
import type { SecretSource } from './secret-source.ts';

const hexSchema = matching((value) => /^(?:[0-9a-f]{2}){1,4000}$/i.test(value), 'bytes in hexadecimal digits');
/** Like `hexSchema`, but `x` stands for any digit. */
const hexPatternSchema = matching((value) => /^(?:[0-9a-fx]{2}){1,4000}$/i.test(value), 'bytes in hexadecimal digits');
const patternSchema = matching(isRegex, 'a regular expression');
/** The agent accepts only a secret's value. lvsctl resolves references before it sends the configuration. */
const secretSchema = z.object({
  source: matching<SecretSource['source']>((source) => source === 'literal', 'literal'),
  value: z.string(),
});
const httpStatus = integer(100, 599);

const timingSchema = z.object({
  intervalMs: decimal(10, MAX_DURATION_MS),
  timeoutMs: decimal(1, MAX_DURATION_MS),
  /** The number of retries after a failed probe before the realserver is marked down. */
  retries: integer(0, 1_000),
  retryDelayMs: durationSchema,
  /** The number of consecutive successful probes before a failed realserver is marked up. */
  rise: integer(0, 1_000),
  /** Set if a flapping realserver needs only `rise` successful probes. */
  flapDamping: z.optional(z.literal(false)),
  /** The first probe is delayed by a random time up to this value. */
  warmupMs: durationSchema,
});
/** The timing of a health check: when probes run, and how many probes are needed to mark a realserver up or down. */
export type CheckTiming = Infer<typeof timingSchema>;

const targetSchema = z.object({
  address: z.nullable(addressSchema),
  port: z.nullable(portSchema),
  from: z.nullable(z.object({ address: z.nullable(addressSchema), port: portSchema })),
  mark: z.nullable(markSchema),
  via: z.literal(['rip', 'vip']),
});
/**
 * Where a health check connects to, and from which source. If `address` or `port` is null, the realserver's address or
 * port is used.
 */
export type CheckTarget = Infer<typeof targetSchema>;

const httpSchema = z.object({
  path: z.string(),
  host: z.nullable(z.string()),
  method: z.string(),
  headers: dictionary(z.string()),
  /** The accepted HTTP status codes, as inclusive ranges. */
  status: z.array(z.tuple([httpStatus, httpStatus], httpStatus, 'a list of two HTTP statuses')),
  md5: z.nullable(z.string()),
  sha256: z.nullable(z.string()),
  /** A regular expression that the HTTP response body must match. */
  body: z.nullable(patternSchema),
  /** A regular expression that the HTTP response body must not match. */
  notBody: z.optional(patternSchema),
});
export type HttpExpectation = Infer<typeof httpSchema>;

const tlsSchema = z.object({
  sni: z.nullable(z.string()),
  verify: z.boolean(),
  expiresWithinMs: z.nullable(durationSchema),
  /** The path of a PEM file on the director. Its CAs replace those of the system. */
  ca: z.optional(z.string()),
  /** The paths of PEM files on the director, and the password of an encrypted key. */
  clientCertificate: z.optional(z.object({ cert: z.string(), key: z.string(), password: z.optional(secretSchema) })),
});
export type TlsOptions = Infer<typeof tlsSchema>;

const bytesSchema = z.union([z.string(), z.object({ hex: hexSchema })], 'text or bytes in hexadecimal digits');
/** Text, which is encoded as UTF-8, or bytes in hexadecimal digits. */
export type Bytes = Infer<typeof bytesSchema>;

function checkOfKind<const Kind extends string, Options extends z.core.$ZodShape>(kind: Kind, options: Options) {
  return z.object({ kind: z.literal(kind), ...options, timing: timingSchema, target: targetSchema });
}

/**
 * The schema of a health check of any kind. When you add a kind here, compile errors show the other places that must
 * handle the new kind, starting with check-kinds.ts.
 */
export const anyCheckSchema = z.discriminatedUnion('kind', [
  checkOfKind('tcp', {
    /** The parts of the request, which are sent without separators. */
    send: z.optional(z.array(z.union([bytesSchema, secretSchema], 'text, hexadecimal digits or a literal secret'))),
    /** The bytes that the reply must contain. */
    expect: z.optional(bytesSchema),
    tls: z.optional(tlsSchema),
  }),
  checkOfKind('ping', {}),
  checkOfKind('http', httpSchema.shape),
  checkOfKind('https', { ...httpSchema.shape, ...tlsSchema.shape }),
  checkOfKind('smtp', { helo: z.nullable(z.string()) }),
  checkOfKind('dns', {
    name: matching(isDomainName, 'a domain name'),
    type: z.literal(['A', 'NS', 'CNAME', 'SOA', 'PTR', 'MX', 'TXT', 'AAAA', 'SRV']),
    expect: z.nullable(z.string()),
  }),
  checkOfKind('udp', {
    sendHex: hexSchema,
    expectHex: z.nullable(hexPatternSchema),
    /** Present only if no other option requires a reply. */
    requireReply: z.optional(z.literal(true)),
    minReplyLength: z.optional(integer(0, 65_535)),
    maxReplyLength: z.optional(integer(0, 65_535)),
  }),
  checkOfKind('script', { run: argvSchema, setsWeight: z.boolean(), ...runAsSchema.shape }),
  checkOfKind('file', { path: z.string() }),
]);
export type CheckConfig = Infer<typeof anyCheckSchema>;

/** The kind of a check and the options of that kind. */
export type CheckKind = WithoutCommonFields<CheckConfig>;
type WithoutCommonFields<Check> = Check extends unknown ? Omit<Check, 'timing' | 'target'> : never;

function isRegex(source: string): boolean {
  try {
    compileBodyPattern(source);
    return true;
  } catch {
    return false;
  }
}

/**
 * Whether `name` is a valid DNS name. Each label must have 1 to 63 bytes, and the encoded name at most 255 bytes (RFC
 * 1035 section 2.3.4).
 */
function isDomainName(name: string): boolean {
  if (name === '.') return true;
  const relativeName = name.replace(/\.$/, '');
  const isLabel = (label: string): boolean => label !== '' && Buffer.byteLength(label) <= 63;
  return Buffer.byteLength(relativeName) <= 253 && relativeName.split('.').every(isLabel);
}

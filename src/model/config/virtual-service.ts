/** Virtual services, their realservers and checks. */
import * as z from 'zod/mini';
import { CHECK_KINDS } from './check-kinds.ts';
import {
  addedLater,
  addressSchema,
  argvSchema,
  decimal,
  dictionary,
  durationSchema,
  type Infer,
  integer,
  MAX_DURATION_MS,
  matching,
  nameSchema,
  nonEmptyList,
  portSchema,
  weightSchema,
} from './field-schemas.ts';

const protocolSchema = z.literal(['tcp', 'udp', 'sctp']);
export type Protocol = Infer<typeof protocolSchema>;

const modeSchema = z.literal(['dr', 'nat', 'tun']);
export type Mode = Infer<typeof modeSchema>;

export type SchedulerName =
  | 'rr' | 'wrr' | 'lc' | 'wlc' | 'lblc' | 'lblcr' | 'sh' | 'dh' | 'sed' | 'nq' | 'mh' | 'fo' | 'ovf'; // biome-ignore format: a list of words

const markSchema = integer(1, 0xffff_ffff);
const hexSchema = matching((value) => /^(?:[0-9a-f]{2}){1,4000}$/i.test(value), 'bytes in hexadecimal digits');
const httpStatus = integer(100, 599);

const timingSchema = z.object({
  intervalMs: decimal(10, MAX_DURATION_MS),
  timeoutMs: decimal(1, MAX_DURATION_MS),
  /** Retries after a failed probe before the realserver is marked down. */
  retries: integer(0, 1_000),
  retryDelayMs: durationSchema,
  /** Consecutive successes before a failed realserver is marked up. */
  rise: integer(0, 1_000),
  /** The first probe is delayed by a random time up to this value. */
  warmupMs: durationSchema,
});
/** The schedule of a check and its rise and retry counts. */
export type CheckTiming = Infer<typeof timingSchema>;

const targetSchema = z.object({
  address: z.nullable(addressSchema),
  port: z.nullable(portSchema),
  from: z.nullable(z.object({ address: z.nullable(addressSchema), port: portSchema })),
  mark: z.nullable(markSchema),
  via: z.literal(['rip', 'vip']),
});
/** The target and source of a probe. A null address or port means that of the realserver. */
export type CheckTarget = Infer<typeof targetSchema>;

const httpSchema = z.object({
  path: z.string(),
  host: z.nullable(z.string()),
  method: z.string(),
  headers: dictionary(z.string()),
  /** Inclusive ranges. */
  status: z.array(z.tuple([httpStatus, httpStatus], httpStatus, 'a list of two HTTP statuses')),
  md5: z.nullable(z.string()),
  sha256: z.nullable(z.string()),
  /** A regular expression that the body must match. */
  body: z.nullable(matching(isRegex, 'a regular expression')),
});
export type HttpExpectation = Infer<typeof httpSchema>;

function checkOfKind<const Kind extends string, Options extends z.core.$ZodShape>(kind: Kind, options: Options) {
  return z.object({ kind: z.literal(kind), ...options, timing: timingSchema, target: targetSchema });
}

/** After adding a kind here, the compiler lists the other places that must handle it, starting with check-kinds.ts. */
const anyCheckSchema = z.discriminatedUnion('kind', [
  checkOfKind('tcp', {}),
  checkOfKind('ping', {}),
  checkOfKind('http', httpSchema.shape),
  checkOfKind('https', {
    ...httpSchema.shape,
    sni: z.nullable(z.string()),
    verify: z.boolean(),
    expiresWithinMs: z.nullable(durationSchema),
  }),
  checkOfKind('smtp', { helo: z.nullable(z.string()) }),
  checkOfKind('dns', {
    name: matching(isDomainName, 'a domain name'),
    type: z.literal(['A', 'NS', 'CNAME', 'SOA', 'PTR', 'MX', 'TXT', 'AAAA', 'SRV']),
    expect: z.nullable(z.string()),
  }),
  checkOfKind('udp', { sendHex: hexSchema, expectHex: z.nullable(hexSchema) }),
  checkOfKind('script', { run: argvSchema, setsWeight: z.boolean(), user: nameSchema }),
  checkOfKind('file', { path: z.string() }),
]);
export type CheckConfig = Infer<typeof anyCheckSchema>;

/** The kind of a check and the options of that kind. */
export type CheckKind = WithoutCommonFields<CheckConfig>;
type WithoutCommonFields<Check> = Check extends unknown ? Omit<Check, 'timing' | 'target'> : never;

const checkSchema = anyCheckSchema.check(
  z.refine(({ kind, target }) => target.via === 'rip' || CHECK_KINDS[kind].protocol !== null, {
    error: 'rip, because this kind of check does not support `via: vip`',
    path: ['target', 'via'],
    abort: true,
  }),
);

const destinationSchema = z.object({
  /** The realserver's name. */
  name: nameSchema,
  address: addressSchema,
  /**
   * The destination port; null uses each listener's port. Only NAT can change it. With a firewall mark it defaults to 0
   * (unchanged).
   */
  port: z.nullable(portSchema),
  weight: weightSchema,
  /** Connection limits; 0 means no limit. */
  upperThreshold: integer(0, 0xffff_ffff),
  lowerThreshold: integer(0, 0xffff_ffff),
  /** The service's checks followed by the realserver's own. All must pass. */
  checks: z.array(checkSchema),
});
/** A realserver with its settings in one service. */
export type DestinationConfig = Infer<typeof destinationSchema>;

const sorrySchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('local') }),
  z.object({
    kind: z.literal('host'),
    address: addressSchema,
    port: z.nullable(portSchema),
    mode: modeSchema,
    quiesce: z.boolean(),
    checks: z.array(checkSchema),
  }),
]);
export type SorryConfig = Infer<typeof sorrySchema>;

const listenerSchema = z.object({
  address: addressSchema,
  /** 0: any port (persistent services only). */
  port: portSchema,
  protocol: protocolSchema,
});
export type Listener = Infer<typeof listenerSchema>;

export const serviceSchema = z.object({
  name: nameSchema,
  listen: nonEmptyList(listenerSchema),
  /** If set, all listeners form one IPVS service on this firewall mark. `auto` is already resolved to a number. */
  mark: z.nullable(markSchema),
  mode: modeSchema,
  tunnel: z.object({ type: z.literal(['ipip', 'gue', 'gre']), port: portSchema, checksum: z.boolean() }),
  scheduler: matching<SchedulerName>((value) => /^[a-z]{1,15}$/.test(value), 'a scheduler name'),
  /** The `port` flag of sh and mh. */
  schedulerPort: z.boolean(),
  /** The fallback flag of sh and mh. Enabled unless the topology sets `fallback: false`. */
  schedulerFallback: z.boolean(),
  onePacket: z.boolean(),
  persistence: z.nullable(z.object({ timeoutMs: decimal(1, MAX_DURATION_MS), netmask: integer(0, 128) })),
  realservers: z.array(destinationSchema),
  start: z.literal(['up', 'down']),
  onFail: z.object({ action: z.literal(['quiesce', 'remove']), afterMs: durationSchema }),
  slowStartMs: addedLater(durationSchema),
  drain: z.object({ timeoutMs: durationSchema, persistent: z.literal(['move', 'wait']) }),
  quorum: z.object({
    weight: integer(1, 1_000_000),
    hysteresis: addedLater(integer(0, 1_000_000)),
    up: addedLater(z.nullable(argvSchema)),
    down: addedLater(z.nullable(argvSchema)),
    onStop: addedLater(z.literal(['down', 'none'])),
  }),
  /**
   * Fail-open threshold (0–1): if this share of realservers fails within one interval, the last healthy set keeps
   * serving. 1 disables it.
   */
  failOpenShare: addedLater(decimal(0, 100)),
  sorry: addedLater(z.nullable(sorrySchema)),
  notify: addedLater(z.object({ up: z.nullable(argvSchema), down: z.nullable(argvSchema), user: nameSchema })),
  onlyWhenMaster: addedLater(z.boolean()),
});
export type ServiceConfig = Infer<typeof serviceSchema>;

function isRegex(source: string): boolean {
  try {
    new RegExp(source, 'u');
    return true;
  } catch {
    return false;
  }
}

/** RFC 1035 section 2.3.4: a label has 1 to 63 bytes, and the encoded name has at most 255. */
function isDomainName(name: string): boolean {
  if (name === '.') return true;
  const relativeName = name.replace(/\.$/, '');
  const isLabel = (label: string): boolean => label !== '' && Buffer.byteLength(label) <= 63;
  return Buffer.byteLength(relativeName) <= 253 && relativeName.split('.').every(isLabel);
}

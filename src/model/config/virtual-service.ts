/** The schemas of virtual services, their realservers and their health checks in the validated configuration. */
import * as z from 'zod/mini';
import { CHECK_KINDS } from './check-kinds.ts';
import {
  addedLater,
  addressSchema,
  argvSchema,
  decimal,
  durationSchema,
  type Infer,
  integer,
  MAX_DURATION_MS,
  markSchema,
  matching,
  nameSchema,
  portSchema,
  weightSchema,
} from './field-schemas.ts';
import { anyCheckSchema } from './health-check.ts';
import { listenerSchema } from './listen-address-schema.ts';
import { notifyOptionsSchema } from './notify-options.ts';

const modeSchema = z.literal(['dr', 'nat', 'tun']);
export type Mode = Infer<typeof modeSchema>;

export type SchedulerName =
  | 'rr'
  | 'wrr'
  | 'lc'
  | 'wlc'
  | 'lblc'
  | 'lblcr'
  | 'sh'
  | 'dh'
  | 'sed'
  | 'nq'
  | 'mh'
  | 'fo'
  | 'ovf';

const checkSchema = anyCheckSchema.check(
  z.refine(({ kind, target }) => target.via === 'rip' || CHECK_KINDS[kind].protocol !== null, {
    error: '`via: rip`, because this kind of check does not support `via: vip`',
    path: ['target', 'via'],
    abort: true,
  }),
);

const realserverNotifySchema = z.object({
  up: z.nullable(argvSchema),
  down: z.nullable(argvSchema),
  ...notifyOptionsSchema.shape,
});
export type RealserverNotifyConfig = Infer<typeof realserverNotifySchema>;

const destinationSchema = z.object({
  /** The realserver's name. */
  name: nameSchema,
  address: addressSchema,
  /**
   * The port on the realserver. If null, it is the same port that the client connected to on the VIP. Only NAT mode can
   * change the port. In a firewall mark service the default is 0, which leaves the port unchanged.
   */
  port: z.nullable(portSchema),
  weight: weightSchema,
  /**
   * The upper and lower connection thresholds of the realserver. An upper threshold of 0 means no limit. A lower
   * threshold of 0 means the kernel's default, three quarters of the upper threshold.
   */
  upperThreshold: integer(0, 0xffff_ffff),
  lowerThreshold: integer(0, 0xffff_ffff),
  /**
   * The health checks of the service, followed by the realserver's own checks. The realserver is healthy only if all
   * checks pass.
   */
  checks: z.array(checkSchema),
  /** Set if only other directors forward to this realserver. It then has weight 0 and is not in the IPVS table. */
  unused: z.optional(z.literal(true)),
  /** If present, these commands replace the `notify` commands of the service. */
  notify: z.optional(realserverNotifySchema),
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
    /** Set if the sorry server is in the IPVS table with weight 0 while it is not active. */
    keep: z.optional(z.literal(true)),
    checks: z.array(checkSchema),
  }),
]);
export type SorryConfig = Infer<typeof sorrySchema>;

const serviceFields = z.object({
  name: nameSchema,
  /** Empty only if `externalMark` is set. */
  listen: z.array(listenerSchema),
  /**
   * The firewall mark of the service, or null if it uses none. With a mark, all VIPs and ports of the service form a
   * single IPVS service. `fwmark: auto` in the topology has already been replaced with a number.
   */
  mark: z.nullable(markSchema),
  /** Set if another program marks the packets. The agent then writes no rule for the mark. */
  externalMark: z.optional(z.object({ family: z.literal([4, 6]) })),
  /** Set if the service listens on a VIP under `bgp`, so that the packets of a connection can reach any director. */
  announced: z.optional(z.literal(true)),
  mode: modeSchema,
  /** The source address for requests to the realservers in NAT mode. `true` selects that of the outgoing interface. */
  sourceNat: z.optional(z.union([z.literal(true), addressSchema])),
  /** The ports for the FTP helper, if they differ from the default. Read them with `listFtpPorts`. */
  ftpPorts: z.optional(z.array(portSchema)),
  tunnel: z.object({ type: z.literal(['ipip', 'gue', 'gre']), port: portSchema, checksum: z.boolean() }),
  scheduler: matching<SchedulerName>((value) => /^[a-z]{1,15}$/.test(value), 'a scheduler name'),
  /**
   * Whether the `port` flag of the sh or mh scheduler is set. The flag includes the client's source port in the hash.
   */
  schedulerPort: z.boolean(),
  /**
   * Whether the fallback flag of the sh or mh scheduler is set. It is set unless the topology has `fallback: false`.
   */
  schedulerFallback: z.boolean(),
  onePacket: z.boolean(),
  persistence: z.nullable(z.object({ timeoutMs: decimal(1, MAX_DURATION_MS), netmask: integer(0, 128) })),
  realservers: z.array(destinationSchema),
  start: z.literal(['up', 'down']),
  onFail: z.object({ action: z.literal(['quiesce', 'remove']), afterMs: durationSchema }),
  slowStartMs: addedLater(durationSchema),
  drain: z.object({
    timeoutMs: durationSchema,
    persistent: z.literal(['move', 'wait']),
    /** Absent for `stop`, so that the hash of an older configuration stays the same. */
    onTimeout: z.optional(z.literal('continue')),
  }),
  quorum: z.object({
    weight: integer(1, 1_000_000),
    hysteresis: addedLater(integer(0, 1_000_000)),
    up: addedLater(z.nullable(argvSchema)),
    down: addedLater(z.nullable(argvSchema)),
    onStop: addedLater(z.literal(['down', 'none'])),
  }),
  /**
   * The fail-open threshold, from 0 to 1. If this fraction of the healthy realservers fails at about the same time, the
   * health check itself is probably broken, so those realservers keep receiving traffic. The value 1 disables
   * fail-open.
   */
  failOpenShare: addedLater(decimal(0, 100)),
  sorry: addedLater(z.nullable(sorrySchema)),
  notify: addedLater(realserverNotifySchema),
  onlyWhenMaster: addedLater(z.boolean()),
});

export const serviceSchema = serviceFields.check(
  z.refine(({ listen, mark, externalMark }) => listen.length > 0 || (mark !== null && externalMark !== undefined), {
    error: 'at least one entry',
    path: ['listen'],
    abort: true,
  }),
);
export type ServiceConfig = Infer<typeof serviceSchema>;

/** Counts the pairs of a service and one of its realservers. */
export function countDestinations({ services }: { readonly services: readonly ServiceConfig[] }): number {
  return services.reduce((sum, { realservers }) => sum + realservers.length, 0);
}

/**
 * The schemas of VRRP instances (virtual routers), their trackers and sync groups. The agent validates these settings
 * because a bad value can cause a failover. For example, an instance without a VRRP version would stop advertising, and
 * its peer would take over.
 */

import * as z from 'zod/mini';
import {
  addressSchema,
  argvSchema,
  decimal,
  durationSchema,
  type Infer,
  integer,
  MAX_DURATION_MS,
  matching,
  nameSchema,
  unchecked,
} from './field-schemas.ts';
import { hmacSchema } from './hmac-schema.ts';
import { notifyOptionsSchema } from './notify-options.ts';
import { runAsSchema } from './run-as.ts';
import type { SecretSource } from './secret-source.ts';

/** A program and its arguments. A command that the topology gives as a string starts with a shell. */
export type Argv = Infer<typeof argvSchema>;

const count = integer(0, 1_000);
const trackerWeight = integer(-254, 254);
const tracked = z.object({ name: nameSchema, weight: trackerWeight });
const absolutePath = matching((value) => value.startsWith('/') && !value.includes('\0'), 'an absolute path');

export const vipSchema = z.object({
  address: addressSchema,
  /** The prefix length of the VIP. Defaults to 32 (IPv4) or 128 (IPv6). */
  prefixLength: integer(0, 128),
  /**
   * The interface for the VIP. If null, the director uses the interface whose network contains the address. If there is
   * no such interface, it uses the instance's interface.
   */
  interface: z.nullable(nameSchema),
  label: z.nullable(nameSchema),
  scope: z.literal(['global', 'link', 'host']),
  broadcast: z.nullable(addressSchema),
  /** Set if the state of the VIP's interface does not affect the instance. */
  noTrack: z.optional(z.literal(true)),
});
export type VipConfig = Infer<typeof vipSchema>;

/** See `RouteConfig`. */
const routeSchema = z.object({
  destination: addressSchema,
  prefixLength: integer(0, 128),
  via: z.optional(addressSchema),
  interface: z.optional(nameSchema),
  source: z.optional(addressSchema),
  metric: z.optional(integer(0, 0xffff_ffff)),
  table: z.optional(integer(1, 0xffff_ffff)),
  scope: z.optional(z.literal(['link', 'host'])),
  blackhole: z.optional(z.literal(true)),
  onlink: z.optional(z.literal(true)),
  noTrack: z.optional(z.literal(true)),
});

const routerSchema = z.object({
  director: nameSchema,
  interface: nameSchema,
  /**
   * The source address of advertisements: the director's own address (`dip`) on the interface. If null, the director
   * uses its IPv6 link-local address.
   */
  source: z.nullable(addressSchema),
  /** The priority, from 1 to 255. Priority 255 marks the address owner. */
  priority: integer(1, 255),
});
export type VrrpRouterConfig = Infer<typeof routerSchema>;

const garpSchema = z.object({
  /**
   * Gratuitous ARP is sent in three stages:
   * - `count` packets immediately
   * - `again` packets after `againAfterMs`
   * - `refreshCount` packets every `refreshMs` from then on
   */
  count,
  againAfterMs: durationSchema,
  again: count,
  /** The interval at which gratuitous ARP is repeated periodically. 0 disables the repetition. */
  refreshMs: durationSchema,
  refreshCount: count,
  /**
   * The settings for the gratuitous ARP that a MASTER sends after it receives an advertisement from another MASTER with
   * a lower priority.
   */
  lowerPriority: z.object({ count, afterMs: durationSchema }),
  /** The minimum time between two gratuitous ARP packets. */
  intervalMs: durationSchema,
});
export type GarpConfig = Infer<typeof garpSchema>;

/**
 * The schema of the commands that run when the VRRP state changes. The schema allows any program. The commands run with
 * the permissions of the account named in `user`.
 */
const notifySchema = z.object({
  master: z.nullable(argvSchema),
  backup: z.nullable(argvSchema),
  fault: z.nullable(argvSchema),
  stop: z.nullable(argvSchema),
  any: z.nullable(argvSchema),
  lowerPriority: z.optional(argvSchema),
  /** The name that `any` gets as an argument, if it is not that of the instance or sync group. */
  name: z.optional(nameSchema),
  ...notifyOptionsSchema.shape,
});
export type NotifyConfig = Infer<typeof notifySchema>;

export function listNotifyCommands({ master, backup, fault, stop, any, lowerPriority }: NotifyConfig): Argv[] {
  return [master, backup, fault, stop, any, lowerPriority].filter((run) => run != null);
}

const trackedProcessSchema = z.object({
  /** The name of the process or, with `fullCommand`, the first word of its command line. */
  name: z.string(),
  fullCommand: z.optional(z.literal(true)),
  /** Absent if any arguments match. */
  args: z.optional(z.array(z.string())),
  /** Absent if the arguments must be exactly `args`. */
  argsMatch: z.optional(z.literal(['leading', 'prefix'])),
  quorum: integer(0, 65_535),
  quorumMax: z.optional(integer(0, 65_535)),
  /** How long a change of the state must last if processes have exited. */
  delayMs: durationSchema,
  /** How long a change of the state must last if processes have started. */
  forkDelayMs: durationSchema,
  weight: trackerWeight,
  reverse: z.boolean(),
});
export type TrackedProcessConfig = Infer<typeof trackedProcessSchema>;

export const instanceSchema = z.object({
  name: nameSchema,
  vrid: integer(1, 255),
  version: z.literal([2, 3]),
  /** Family of the advertised VIPs. */
  family: z.literal([4, 6]),
  /** The advertised VIPs. The list may be empty in version 2. */
  vips: z.array(vipSchema),
  /** Addresses that move with the instance but are not listed in advertisements. */
  extraVips: z.array(vipSchema),
  routes: z.optional(z.array(routeSchema)),
  /** Set if the instance keeps running while the link of its own interface is down. */
  dontTrackPrimary: z.optional(z.literal(true)),
  /** Absent if a MASTER answers an advertisement with a lower priority. */
  answerLowerPriority: z.optional(z.literal(false)),
  /** The directors that run this instance as VRRP routers, highest priority first. */
  speakers: z.array(routerSchema),
  /** VRRP routers that lvsctl does not manage, such as keepalived during a migration. */
  foreignPeers: z.array(addressSchema),
  transport: z.literal(['unicast', 'multicast']),
  multicastGroup: addressSchema,
  /**
   * The advertisement interval in milliseconds. For VRRP version 2 it is a multiple of 1000, because the packet holds
   * whole seconds in 8 bits. For version 3 it is a multiple of 10, because the packet holds centiseconds in 12 bits.
   */
  advertIntervalMs: decimal(10, 255_000),
  checksum: z.literal(['pseudo-header', 'plain']),
  /** VRRP version 2 authentication. The password has at most 8 bytes. Without `type`, it is sent in plain text. */
  authentication: z.nullable(
    z.object({
      pass: z.object({ source: unchecked<SecretSource['source']>(), value: z.string() }),
      type: z.optional(z.literal('ah')),
    }),
  ),
  hmac: hmacSchema,
  preempt: z.boolean(),
  preemptDelayMs: durationSchema,
  virtualMac: z.object({
    enabled: z.boolean(),
    transmitFrom: z.literal(['virtual', 'base']),
    /** The name of the interface. Absent if it is the default name. */
    name: z.optional(nameSchema),
  }),
  garp: garpSchema,
  /** The instance's own trackers, followed by those that the topology lists in its sync group. */
  track: z.object({
    interfaces: z.array(tracked),
    scripts: z.array(tracked),
    services: z.array(tracked),
    files: z.array(z.object({ path: absolutePath, weight: trackerWeight })),
    processes: z.optional(z.array(trackedProcessSchema)),
  }),
  startAfter: z.object({ linkUpMs: durationSchema, verdicts: z.boolean() }),
  notify: notifySchema,
  alert: z.boolean(),
});
export type InstanceConfig = Infer<typeof instanceSchema>;

export const trackScriptSchema = z.object({
  name: nameSchema,
  run: argvSchema,
  intervalMs: decimal(10, MAX_DURATION_MS),
  timeoutMs: decimal(1, MAX_DURATION_MS),
  /**
   * The effect of the script on the VRRP priority. A positive weight is added to the priority while the script is up. A
   * negative weight is added while the script is down. With weight 0, a failure of the script puts the instance into
   * FAULT.
   */
  weight: unchecked<number>(),
  reverse: z.boolean(),
  rise: integer(1, 1_000),
  fall: integer(1, 1_000),
  ...runAsSchema.shape,
  /** The script's assumed state until its first run finishes. */
  start: z.literal(['up', 'down', 'unknown']),
});
export type TrackScriptConfig = Infer<typeof trackScriptSchema>;

export const syncGroupSchema = z.object({
  name: nameSchema,
  members: z.array(nameSchema),
  notify: notifySchema,
  alert: z.boolean(),
});
export type SyncGroupConfig = Infer<typeof syncGroupSchema>;

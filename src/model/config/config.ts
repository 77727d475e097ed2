/**
 * Defines Config, the validated form of the topology file. Defaults are applied, ranges are checked, references are
 * resolved, and durations are integer milliseconds. Code outside this folder uses only this form. A Config is plain
 * JSON, and lvsctl sends it unchanged to the agent on each director.
 *
 * The agent uses the zod schemas in this file to reject a corrupt or malicious configuration. It does not validate
 * fields that are marked `unchecked`. lvsctl imports only the types inferred from the schemas, which avoids loading
 * zod.
 */

import * as z from 'zod/mini';
import type { Address } from '../address.ts';
import { bgpSchema } from './bgp-schema.ts';
import {
  addedLater,
  addressSchema,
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
  unchecked,
} from './field-schemas.ts';
import { findMismatch } from './schema-mismatch.ts';
import type { SecretSource } from './secret-source.ts';
import { serviceSchema } from './virtual-service.ts';
import { instanceSchema, syncGroupSchema, trackScriptSchema, vipSchema } from './vrrp-instance.ts';
import { literalSecret, webhookSchema } from './webhook.ts';

export interface SshConfig {
  readonly host?: string;
  readonly user?: string;
  readonly port?: number;
  /** The path of the SSH private key. The SSH client code expands a leading `~`. */
  readonly identity?: string;
  readonly jump?: string;
  readonly transport?: 'ssh2' | 'openssh';
  readonly become?: 'none' | 'sudo' | 'doas';
  readonly becomePassword?: SecretSource;
}

export interface RealserverConfig {
  readonly name: string;
  /**
   * The realserver's own IP addresses, one per address family. SSH connects to the first address unless a different SSH
   * host is configured.
   */
  readonly rips: readonly Address[];
  readonly weight: number;
  /**
   * The gateway through which the realserver sends replies in NAT mode. With scope `rip`, a policy routing rule sends
   * packets from the realserver's own IP address (RIP) through the gateway. With scope `host`, the gateway also becomes
   * the default route.
   */
  readonly gateway: { readonly via: Address; readonly scope: 'rip' | 'host' } | null;
  /** Set if something other than lvsctl routes the NAT replies through the MASTER. `gateway` is then null. */
  readonly externalGateway?: true;
  /** The source address for connections that the realserver opens. `true` selects that of the outgoing interface. */
  readonly masquerade?: true | Address;
  /** Set if lvsctl never logs in to the realserver. */
  readonly unmanaged?: true;
  readonly groups: readonly string[];
  readonly ssh: SshConfig;
  readonly sysctl: Readonly<Record<string, string>>;
}

/** The fields of a realserver that the agent uses. Their values become part of firewall scripts. */
const usedRealserverFields = z.object({
  rips: z.array(addressSchema),
  gateway: z.optional(z.nullable(z.object({ via: addressSchema }))),
  masquerade: z.optional(z.union([z.literal(true), addressSchema])),
});
const realserverSchema = z.custom<RealserverConfig>(
  (value) => findMismatch(usedRealserverFields, value) === undefined,
  'a realserver with valid addresses',
);

const directorSchema = z.object({
  name: nameSchema,
  /**
   * The director's own IP addresses, in topology order. VRRP uses the first address, unless an instance specifies
   * another one.
   */
  dips: z.array(z.object({ interface: nameSchema, address: addressSchema })),
  /** Static VIPs, which are always assigned to this director and are not managed by VRRP. */
  vips: z.array(vipSchema),
  ssh: unchecked<SshConfig>(),
  /** Additional sysctls from the topology. */
  sysctl: unchecked<Record<string, string>>(),
});
export type DirectorConfig = Infer<typeof directorSchema>;

const connectionSyncSchema = z.object({
  enabled: z.boolean(),
  /** Set if hosts outside the topology take part. */
  unmanagedPeers: z.optional(z.literal(true)),
  /**
   * The interface for connection sync messages. If null, each director uses the interface of the last address in its
   * `dip` list.
   */
  interface: z.nullable(nameSchema),
  id: integer(0, 255),
  /**
   * The two values of net.ipv4.vs.sync_threshold. The first is the number of packets after which a connection is first
   * synchronized. The second is the number of packets between later synchronizations.
   */
  threshold: unchecked<[number, number]>(),
  /**
   * Set if the threshold [2, 50] really means syncing by packet count. Without this flag, [2, 50] stands for the
   * default, which is syncing by time (see `isSyncedByTime`).
   */
  byPackets: z.optional(z.literal(true)),
  /** Maximum size of a sync message, in bytes. */
  maxlen: integer(0, 65_535),
  port: portSchema,
  ttl: integer(0, 255),
  group: addressSchema,
});
/**
 * The settings of the kernel's connection sync (`ipvsadm --start-daemon`). Every director runs both the master daemon
 * and the backup daemon.
 */
export type ConnectionSyncConfig = Infer<typeof connectionSyncSchema>;

const ipvsSchema = z.object({
  /** Connection timeouts in milliseconds; null keeps the kernel's value. */
  timeoutsMs: z.object({
    tcp: z.nullable(durationSchema),
    tcpFin: z.nullable(durationSchema),
    udp: z.nullable(durationSchema),
  }),
  connectionTableBits: unchecked<number | null>(),
  onStart: z.literal(['adopt', 'flush']),
  onStop: z.literal(['keep', 'flush']),
  /**
   * The firewall marks that are reserved for health checks that go through the VIP (`via: vip`). The range is written
   * like an IP network: it contains all 32-bit marks whose first `prefixLength` bits equal those of `base`.
   */
  probeMarks: z.object({ base: integer(0, 0xffff_ffff), prefixLength: integer(0, 32) }),
  /**
   * The net.ipv4.vs.* sysctls, keyed by name without that prefix. Includes both defaults and values from the topology.
   */
  sysctl: unchecked<Record<string, string>>(),
});
export type IpvsConfig = Infer<typeof ipvsSchema>;

const metricsSchema = z.object({
  /**
   * The TCP port for metrics. The agent listens on the director's own address (`dip`) on `interface`. If `interface` is
   * null, the agent listens on the director's last `dip`.
   */
  port: z.nullable(portSchema),
  interface: z.nullable(nameSchema),
  /** The absolute path of the metrics text file on the directors. */
  textfile: z.nullable(z.string()),
});
/**
 * The outputs for Prometheus metrics, in addition to the agent's control socket. An output is disabled when its port or
 * path is null.
 */
export type MetricsConfig = Infer<typeof metricsSchema>;

const mailbox = matching((value) => /^[^\s@<>,]+@[^\s@<>,]+$/.test(value), 'a mail address');

const alertsSchema = z.object({
  smtp: z.nullable(
    z.object({
      server: z.string(),
      port: integer(1, 65_535),
      from: mailbox,
      to: nonEmptyList(mailbox),
      helo: z.nullable(z.string()),
      tls: z.literal(['required', 'starttls', 'none']),
      user: z.nullable(z.string()),
      password: z.nullable(literalSecret(z.string())),
      timeoutMs: decimal(1, MAX_DURATION_MS),
    }),
  ),
  webhook: z.nullable(webhookSchema),
});
export type AlertsConfig = Infer<typeof alertsSchema>;

/** Adds the variants of an item for single directors, keyed by director name (see per-director.ts). */
function withVariants<Shape extends z.core.$ZodShape>(item: z.ZodMiniObject<Shape>) {
  return z.object({ ...item.shape, perDirector: z.optional(dictionary(item)) });
}

export const configSchema = z.object({
  cluster: z.string(),
  /** SSH defaults for all hosts. A host's own `ssh` settings and the inventory override them. */
  ssh: unchecked<SshConfig>(),
  /** The absolute path of the inventory file, or null if the topology names none. */
  inventory: unchecked<string | null>(),
  firewall: unchecked<'manage' | 'check' | 'ignore'>(),
  directors: z.array(directorSchema),
  realservers: addedLater(z.array(realserverSchema)),
  /** VIPs of services that another program, such as a routing daemon, brings to the directors. */
  externalVips: z.optional(z.array(addressSchema)),
  bgp: z.optional(bgpSchema),
  scripts: z.array(withVariants(trackScriptSchema)),
  instances: z.array(withVariants(instanceSchema)),
  syncGroups: z.array(withVariants(syncGroupSchema)),
  sync: connectionSyncSchema,
  ipvs: ipvsSchema,
  alerts: alertsSchema,
  metrics: addedLater(metricsSchema),
  /** The DNS records for `lvsctl export dns`: the addresses of each name. */
  dns: unchecked<Record<string, Address[]>>(),
  services: z.array(withVariants(serviceSchema)),
});
export type Config = Infer<typeof configSchema>;

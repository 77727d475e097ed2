/**
 * Defines Config, the validated form of the topology file. Defaults are applied, ranges are checked, references are
 * resolved, and durations are integer milliseconds. Code outside this folder uses only this form. A Config is plain
 * JSON, and lvsctl sends it unchanged to the agent on each director.
 *
 * The agent uses the zod schemas in this file to reject a corrupt or malicious configuration. It does not validate
 * fields that are marked `unchecked`. A `shape` has the fields of the plain keys, which schema/ declares.
 */

import * as z from 'zod/mini';
import type { Address } from '../address.ts';
import { addedLater, addressSchema, dictionary, type Infer, integer, nameSchema, unchecked } from './field-schemas.ts';
import type { Stored } from './parser/record.ts';
import { smtp, webhookSchema } from './schema/alerts.ts';
import { bgpSchema } from './schema/bgp.ts';
import { ipvs, type metrics, sync } from './schema/cluster-settings.ts';
import { director, type realserver } from './schema/hosts.ts';
import { selfDrainSettings } from './schema/self-drain.ts';
import { topology } from './schema/topology.ts';
import { findMismatch } from './schema-mismatch.ts';
import type { SecretSource } from './secret-source.ts';
import { serviceSchema } from './virtual-service.ts';
import { instanceSchema, syncGroupSchema, trackScriptSchema } from './vrrp-instance.ts';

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

export interface RealserverConfig extends Stored<typeof realserver.shape> {
  readonly name: string;
  /**
   * The gateway through which the realserver sends replies in NAT mode. With scope `rip`, a policy routing rule sends
   * packets from the realserver's own IP address (RIP) through the gateway. With scope `host`, the gateway also becomes
   * the default route.
   */
  readonly gateway: { readonly via: Address; readonly scope: 'rip' | 'host' } | null;
  /** Set if something other than lvsctl routes the NAT replies through the MASTER. `gateway` is then null. */
  readonly externalGateway?: true;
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
  ...director.shape,
  ssh: unchecked<SshConfig>(),
  /** Additional sysctls from the topology. */
  sysctl: unchecked<Record<string, string>>(),
});
export type DirectorConfig = Infer<typeof directorSchema>;

const connectionSyncSchema = z.object({
  ...sync.shape,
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
  group: addressSchema,
});
/**
 * The settings of the kernel's connection sync (`ipvsadm --start-daemon`). Every director runs both the master daemon
 * and the backup daemon.
 */
export type ConnectionSyncConfig = Infer<typeof connectionSyncSchema>;

const ipvsSchema = z.object({
  ...ipvs.shape,
  /**
   * The net.ipv4.vs.* sysctls, keyed by name without that prefix. Includes both defaults and values from the topology.
   */
  sysctl: unchecked<Record<string, string>>(),
});
export type IpvsConfig = Infer<typeof ipvsSchema>;

/**
 * The outputs for Prometheus metrics, in addition to the agent's control socket. An output is disabled when its port or
 * path is null.
 */
export type MetricsConfig = Stored<typeof metrics.shape>;

const alertsSchema = z.object({
  smtp: z.nullable(z.object({ ...smtp.shape, server: z.string(), port: integer(1, 65_535) })),
  webhook: z.nullable(webhookSchema),
});
export type AlertsConfig = Infer<typeof alertsSchema>;

/** Adds the variants of an item for single directors, keyed by director name (see per-director.ts). */
function withVariants<Shape extends z.core.$ZodShape>(item: z.ZodMiniObject<Shape>) {
  return z.object({ ...item.shape, perDirector: z.optional(dictionary(item)) });
}

export const configSchema = z.object({
  ...topology.shape,
  /** SSH defaults for all hosts. A host's own `ssh` settings and the inventory override them. */
  ssh: unchecked<SshConfig>(),
  /** The absolute path of the inventory file, or null if the topology names none. */
  inventory: unchecked<string | null>(),
  directors: z.array(directorSchema),
  realservers: addedLater(z.array(realserverSchema)),
  bgp: z.optional(bgpSchema),
  selfDrain: z.optional(z.object(selfDrainSettings.shape)),
  scripts: z.array(withVariants(trackScriptSchema)),
  instances: z.array(withVariants(instanceSchema)),
  syncGroups: z.array(withVariants(syncGroupSchema)),
  sync: connectionSyncSchema,
  ipvs: ipvsSchema,
  alerts: alertsSchema,
  /** The DNS records for `lvsctl export dns`: the addresses of each name. */
  dns: unchecked<Record<string, Address[]>>(),
  services: z.array(withVariants(serviceSchema)),
});
export type Config = Infer<typeof configSchema>;

/**
 * The schemas of VRRP instances (virtual routers), their trackers and sync groups. The agent validates these settings
 * because a bad value can cause a failover. For example, an instance without a VRRP version would stop advertising, and
 * its peer would take over.
 */

import * as z from 'zod/mini';
import { addressSchema, type Infer, integer, nameSchema } from './field-schemas.ts';
import { onFailField, roleField, script } from './schema/track-script.ts';
import { vip } from './schema/vip.ts';
import { instance, syncGroup, virtualMac } from './schema/vrrp-instance.ts';
import { track } from './schema/vrrp-track.ts';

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

const tracked = z.array(
  z.object({
    name: nameSchema,
    weight: integer(-254, 254),
    onFail: onFailField.storage.schema,
    role: roleField.storage.schema,
  }),
);

export const instanceSchema = z.object({
  name: nameSchema,
  ...instance.shape,
  version: z.literal([2, 3]),
  /** Family of the advertised VIPs. */
  family: z.literal([4, 6]),
  /** The advertised VIPs. The list may be empty in version 2. */
  vips: z.array(vip.schema),
  /** The directors that run this instance as VRRP routers, highest priority first. */
  speakers: z.array(routerSchema),
  multicastGroup: addressSchema,
  virtualMac: z.object({
    ...virtualMac.shape,
    transmitFrom: z.literal(['virtual', 'base']),
    /** The name of the interface. Absent if it is the default name. */
    name: z.optional(nameSchema),
  }),
  /** The instance's own trackers, followed by those that the topology lists in its sync group. */
  track: z.object({ interfaces: tracked, scripts: tracked, services: tracked, ...track.shape }),
});
export type InstanceConfig = Infer<typeof instanceSchema>;

export const trackScriptSchema = z.object({ name: nameSchema, ...script.shape });
export type TrackScriptConfig = Infer<typeof trackScriptSchema>;

export const syncGroupSchema = z.object({ name: nameSchema, ...syncGroup.shape });
export type SyncGroupConfig = Infer<typeof syncGroupSchema>;

/** The schemas of virtual services, their realservers and their health checks in the validated configuration. */

import * as z from 'zod/mini';
import {
  addedLater,
  addressSchema,
  decimal,
  dictionary,
  type Infer,
  integer,
  markSchema,
  matching,
  nameSchema,
  portSchema,
  weightSchema,
} from './field-schemas.ts';
import { checkSchema } from './health-check.ts';
import { listenerSchema } from './listen-address-schema.ts';
import { persistence, type SchedulerName } from './schema/scheduler.ts';
import { realserverEntry, sorryServer } from './schema/service-realservers.ts';
import { failBack, onFail, service } from './schema/virtual-service.ts';

const modeSchema = service.shape.mode;
export type Mode = Infer<typeof modeSchema>;

const destinationSchema = z.object({
  name: nameSchema,
  address: addressSchema,
  /**
   * The port on the realserver. If null, it is the same port that the client connected to on the VIP. Only NAT mode can
   * change the port. In a firewall mark service the default is 0, which leaves the port unchanged.
   */
  port: z.nullable(portSchema),
  weight: weightSchema,
  ...realserverEntry.shape,
  standby: z.optional(z.literal(true)),
  /** The key of the service's `shares` that the realserver belongs to. A standby has none. */
  shareGroup: z.optional(nameSchema),
  /**
   * The health checks of the service, followed by the realserver's own checks. The realserver is healthy only if all
   * checks pass.
   */
  checks: z.array(checkSchema),
  /** Set if only other directors forward to this realserver. It then has weight 0 and is not in the IPVS table. */
  unused: z.optional(z.literal(true)),
});
/** A realserver with its settings in one service. */
export type DestinationConfig = Infer<typeof destinationSchema>;

const sorrySchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('local') }),
  z.object({ kind: z.literal('host'), ...sorryServer.shape, mode: modeSchema, checks: z.array(checkSchema) }),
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
  ...service.shape,
  /** The ports for the FTP helper, if they differ from the default. Read them with `listFtpPorts`. */
  ftpPorts: z.optional(z.array(portSchema)),
  scheduler: matching<SchedulerName>((value) => /^[a-z]{1,15}$/.test(value), 'a scheduler name'),
  /**
   * Whether the `port` flag of the sh or mh scheduler is set. The flag includes the client's source port in the hash.
   */
  schedulerPort: z.boolean(),
  /**
   * Whether the fallback flag of the sh or mh scheduler is set. It is set unless the topology has `fallback: false`.
   */
  schedulerFallback: z.boolean(),
  persistence: z.nullable(z.object({ ...persistence.shape, netmask: integer(0, 128) })),
  realservers: z.array(destinationSchema),
  /** The percentage of the new connections for each group. */
  shares: z.optional(dictionary(integer(0, 100))),
  onFail: z.object({ action: z.literal(['quiesce', 'remove', 'reset']), ...onFail.shape }),
  oneWriter: z.optional(z.literal(true)),
  /** Set if, and only if, the service has standbys. */
  failBack: z.optional(z.object(failBack.shape)),
  /**
   * The fail-open threshold, from 0 to 1. If this fraction of the healthy realservers fails at about the same time, the
   * health check itself is probably broken, so those realservers keep receiving traffic. The value 1 disables
   * fail-open.
   */
  failOpenShare: addedLater(decimal(0, 100)),
  sorry: addedLater(z.nullable(sorrySchema)),
});

export const serviceSchema = serviceFields.check(
  z.refine(({ listen, mark, externalMark }) => listen.length > 0 || (mark !== null && externalMark !== undefined), {
    error: 'at least one entry',
    path: ['listen'],
    abort: true,
  }),
);
export type ServiceConfig = Infer<typeof serviceSchema>;

export function countDestinations({ services }: { readonly services: readonly ServiceConfig[] }): number {
  return services.reduce((sum, { realservers }) => sum + realservers.length, 0);
}

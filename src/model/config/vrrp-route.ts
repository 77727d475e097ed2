/** A route that exists only on the MASTER of a VRRP instance. */
import * as z from 'zod/mini';
import { addressSchema, type Infer, integer, nameSchema } from './field-schemas.ts';

export const routeSchema = z.object({
  destination: addressSchema,
  prefixLength: integer(0, 128),
  via: z.optional(addressSchema),
  interface: z.optional(nameSchema),
  /** The preferred source address of the packets that the director itself sends on the route. */
  source: z.optional(addressSchema),
  metric: z.optional(integer(0, 0xffff_ffff)),
  /** Absent for the main table. */
  table: z.optional(integer(1, 0xffff_ffff)),
  /** Absent for the scope `global`. */
  scope: z.optional(z.literal(['link', 'host'])),
  blackhole: z.optional(z.literal(true)),
  onlink: z.optional(z.literal(true)),
  /** Set if the state of `interface` does not affect the instance. */
  noTrack: z.optional(z.literal(true)),
});
export type RouteConfig = Infer<typeof routeSchema>;

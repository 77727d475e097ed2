/**
 * Schema of the file that stores which firewall marks and source ports are assigned to `via: vip` probes. The file is
 * valid until the next reboot.
 */
import * as z from 'zod/mini';
import { dictionary, integer, timeSchema } from '../../model/config/field-schemas.ts';
import type { Leases } from '../table/stable-number-allocation.ts';

export interface StoredLeases {
  /** The assigned marks, keyed by probe path (the route through IPVS to one realserver). */
  readonly marks: Leases;
  /**
   * The assigned source ports, keyed by listener (a VIP and port) and then by probe path (the route through IPVS to one
   * realserver).
   */
  readonly ports: Readonly<Record<string, Leases>>;
}

const leases = dictionary(
  z.object({
    number: integer(0, 0xffff_ffff),
    unwantedSince: z.nullable(timeSchema),
  }),
);

export const leasesSchema: z.ZodMiniType<StoredLeases> = z.object({ marks: leases, ports: dictionary(leases) });

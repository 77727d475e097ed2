/** Schema of the marks and source ports leased to `via: vip` probes. The file is valid until the next reboot. */
import type { Leases } from '../ipvs/table/leases.ts';
import { decimal, integer, nullable, object, record, type Schema } from '../runtime/validator.ts';

export interface StoredLeases {
  /** Keyed by probe path. */
  readonly marks: Leases;
  /** Keyed by listener, then by probe path. */
  readonly ports: Readonly<Record<string, Leases>>;
}

const leases = record(
  object({
    number: integer(0, 0xffff_ffff),
    unwantedSince: nullable(decimal(0, Number.MAX_SAFE_INTEGER)),
  }),
) as Schema<Leases>;

export const leasesSchema = object({ marks: leases, ports: record(leases) }) as Schema<StoredLeases>;

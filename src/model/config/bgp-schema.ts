/** The schemas of the BGP settings in the validated configuration. */
import * as z from 'zod/mini';
import {
  addressSchema,
  durationSchema,
  type Infer,
  integer,
  nameSchema,
  nonEmptyList,
  unchecked,
} from './field-schemas.ts';
import type { SecretSource } from './secret-source.ts';

const asnSchema = integer(1, 0xffff_fffe);

const peerSchema = z.object({
  name: nameSchema,
  address: addressSchema,
  asn: asnSchema,
  bfd: z.nullable(z.object({ intervalMs: durationSchema, multiplier: integer(1, 255) })),
  holdTimeMs: durationSchema,
  password: unchecked<SecretSource | null>(),
  /** The interface whose `dip` is the source of the session. null selects the first `dip` of the peer's family. */
  interface: z.nullable(nameSchema),
  directors: z.array(nameSchema),
});
export type BgpPeerConfig = Infer<typeof peerSchema>;

const announcementSchema = z.object({
  name: nameSchema,
  vips: nonEmptyList(addressSchema),
  /** Includes the directors in `standby`. */
  directors: z.array(nameSchema),
  standby: z.array(nameSchema),
  minDirectors: integer(1, 1_000),
  leaseMs: integer(1_000, 3_600_000),
  lastResort: z.boolean(),
  onQuorumLoss: z.literal(['keep', 'withdraw']),
  communities: z.array(z.string()),
  startAfter: z.object({ linkUpMs: durationSchema, verdicts: z.boolean() }),
  track: z.object({ files: z.array(z.string()) }),
});
/** VIPs that the directors announce and withdraw together. */
export type AnnouncementConfig = Infer<typeof announcementSchema>;

export const bgpSchema = z.object({
  daemon: z.literal(['bird', 'external']),
  /** null with an external daemon. */
  asn: z.nullable(asnSchema),
  peers: z.array(peerSchema),
  announcements: z.array(announcementSchema),
});
export type BgpConfig = Infer<typeof bgpSchema>;

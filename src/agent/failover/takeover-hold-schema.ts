/**
 * Schemas of holds, as stored in holds.json and as requested through the API. A hold keeps this director from becoming
 * MASTER.
 */
import * as z from 'zod/mini';
import { decimal, nameSchema, timeSchema } from '../../model/config/field-schemas.ts';

/** A request to keep this director from becoming MASTER. */
export interface HoldRecord {
  /** The instance that must not become MASTER, or null for all instances. */
  readonly instance: string | null;
  /**
   * Who requested that this director must not become MASTER. This field prevents one owner from accidentally releasing
   * another owner's request.
   */
  readonly owner: string;
  readonly reason: string | null;
  /** When the request was made, in epoch ms. */
  readonly since: number;
  /** Expiry time in epoch ms. */
  readonly until: number;
  /**
   * If set, the restriction on becoming MASTER applies only while another director reports being MASTER for one of
   * these VIPs. It then lasts even beyond `until`. At other times it is suspended, so that the VIPs are not left
   * without a MASTER.
   */
  readonly whileServed?: readonly string[] | undefined;
}

export const holdsSchema: z.ZodMiniType<readonly HoldRecord[]> = z.array(
  z.object({
    instance: z.nullable(nameSchema),
    owner: nameSchema,
    reason: z.nullable(z.string()),
    since: timeSchema,
    until: timeSchema,
    whileServed: z.optional(z.array(z.string())),
  }),
);

/**
 * How long a request keeps this director from becoming MASTER by default: 10 minutes. That gives `lvsctl apply` enough
 * time to move on to the next director, while a forgotten request still expires soon.
 */
export const DEFAULT_HOLD_MS = 600_000;
const MAX_HOLD_MS = 86_400_000;

export const holdRequestSchema = z.object({
  instance: z.optional(z.nullable(nameSchema)),
  owner: nameSchema,
  reason: z.optional(z.nullable(z.string())),
  /**
   * How long this director must not become MASTER, in ms.
   * @default DEFAULT_HOLD_MS
   */
  forMs: z.optional(decimal(1, MAX_HOLD_MS)),
  whileServed: z.optional(z.array(z.string())),
  /**
   * If true, the request may name an instance that will only exist in the next configuration.
   * @default false
   */
  comes: z.optional(z.boolean()),
});

/**
 * Schema of a request to remove holds (restrictions on becoming MASTER). A missing `instance` matches all instances,
 * and a missing `owner` matches all owners.
 */
export const releaseRequestSchema = z.object({
  instance: z.optional(z.nullable(nameSchema)),
  owner: z.optional(z.nullable(nameSchema)),
});

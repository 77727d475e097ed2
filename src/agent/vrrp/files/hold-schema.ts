/** Schemas of holds, which keep this director from becoming MASTER: in holds.json, and in requests to the API. */
import * as z from 'zod/mini';
import { decimal, nameSchema, timeSchema } from '../../../model/config/field-schemas.ts';

const holdSchema = z.object({
  /** null holds all instances. */
  instance: z.nullable(nameSchema),
  /** Keeps one owner from releasing the hold of another by accident. */
  owner: nameSchema,
  reason: z.nullable(z.string()),
  since: timeSchema,
  until: timeSchema,
  /** If set, the hold applies exactly while another director reports being MASTER of one of these VIPs, even after `until`. */
  whileServed: z.optional(z.array(z.string())),
});
export type HoldRecord = Readonly<z.infer<typeof holdSchema>>;
export const holdsSchema: z.ZodMiniType<readonly HoldRecord[]> = z.array(holdSchema);

/** Long enough for `lvsctl apply` to move on to the next director, while a forgotten hold still expires soon. */
export const DEFAULT_HOLD_MS = 600_000;
const MAX_HOLD_MS = 86_400_000;

export const holdRequestSchema = z.object({
  instance: z.optional(z.nullable(nameSchema)),
  owner: nameSchema,
  reason: z.optional(z.nullable(z.string())),
  forMs: z.optional(decimal(1, MAX_HOLD_MS)),
  whileServed: z.optional(z.array(z.string())),
  /** Allows an instance that will only exist in the next configuration. */
  comes: z.optional(z.boolean()),
});

/** A missing `instance` matches all instances, and a missing `owner` matches all owners. */
export const releaseRequestSchema = z.object({
  instance: z.optional(z.nullable(nameSchema)),
  owner: z.optional(z.nullable(nameSchema)),
});

/** Schemas of overrides.json and removals.json. */
import * as z from 'zod/mini';
import { timeSchema, weightSchema } from '../../model/config/field-schemas.ts';
import type { Override } from '../ipvs/table/weight-override.ts';
import type { Tombstone } from '../ipvs/table/weight-override-set.ts';

export const overridesSchema: z.ZodMiniType<readonly Override[]> = z.array(
  z.object({
    realserver: z.string(),
    service: z.nullable(z.string()),
    weight: weightSchema,
    owner: z.string(),
    reason: z.nullable(z.string()),
    since: timeSchema,
    until: z.nullable(timeSchema),
  }),
);

export const removalsSchema: z.ZodMiniType<readonly Tombstone[]> = z.array(
  z.object({ realserver: z.string(), service: z.nullable(z.string()), since: timeSchema }),
);

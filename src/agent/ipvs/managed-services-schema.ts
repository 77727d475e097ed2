/** Schema of table.json, the saved list of IPVS services that the agent manages. */
import * as z from 'zod/mini';
import { dictionary, timeSchema } from '../../model/config/field-schemas.ts';
import type { StateFormat } from '../runtime/state-format.ts';
import type { TableOwnership } from '../table/managed-services.ts';

const entrySchema = z.object({
  drain: z.object({ timeoutMs: timeSchema, waitForPersistent: z.boolean() }),
  leaving: dictionary(timeSchema),
  weightScale: z.optional(z.number().check(z.gte(1))),
  destinationScales: z.optional(dictionary(z.number().check(z.gt(0)))),
});

export const ownershipSchema = dictionary(entrySchema);

export const OWNERSHIP_FORMAT: StateFormat<TableOwnership> = {
  name: 'ownership',
  schema: ownershipSchema,
  entryDepth: 1,
  entryFields: Object.keys(entrySchema.shape),
};

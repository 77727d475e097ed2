/** Schema of table.json, the saved list of IPVS services that the agent manages. */
import * as z from 'zod/mini';
import { dictionary, timeSchema } from '../../model/config/field-schemas.ts';

export const ownershipSchema = dictionary(
  z.object({
    drain: z.object({ timeoutMs: timeSchema, waitForPersistent: z.boolean() }),
    leaving: dictionary(timeSchema),
  }),
);

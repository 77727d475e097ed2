/** Schema of relays.json. */

import * as z from 'zod/mini';
import { addressSchema, timeSchema } from '../../model/config/field-schemas.ts';
import type { RelayRequest } from '../ipvs/table/connection-relay.ts';

export const relaysSchema: z.ZodMiniType<readonly RelayRequest[]> = z.array(
  z.object({
    instance: z.string(),
    director: z.string(),
    to: addressSchema,
    since: timeSchema,
  }),
);

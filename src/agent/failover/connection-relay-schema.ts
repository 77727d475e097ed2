/**
 * Schema of relays.json. The file lists the instances whose existing connections this director forwards to the previous
 * MASTER after a hand-over.
 */

import * as z from 'zod/mini';
import { addressSchema, timeSchema } from '../../model/config/field-schemas.ts';
import type { RelayRequest } from '../ipvs/table/failover-connection-relay.ts';

export const relaysSchema: z.ZodMiniType<readonly RelayRequest[]> = z.array(
  z.object({
    instance: z.string(),
    director: z.string(),
    to: addressSchema,
    since: timeSchema,
  }),
);

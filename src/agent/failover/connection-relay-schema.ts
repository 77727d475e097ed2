/** Schema of relays.json, which lists the instances whose connections this director relays to the previous MASTER. */
import * as z from 'zod/mini';
import { addressSchema, timeSchema } from '../../model/config/field-schemas.ts';
import type { RelayRequest } from '../table/failover-connection-relay.ts';

export const relaysSchema: z.ZodMiniType<readonly RelayRequest[]> = z.array(
  z.object({ instance: z.string(), director: z.string(), to: addressSchema, since: timeSchema }),
);

/**
 * The format of joining.json, the list of VRRP instances that have not heard their MASTER yet (see
 * failover/join-holds.ts). The VRRP process reads the file too, because it may start long before the supervisor.
 */
import * as z from 'zod/mini';
import { type Infer, nameSchema, timeSchema } from '../../../model/config/field-schemas.ts';
import type { StateFormat } from '../../runtime/state-format.ts';
import type { Hold } from '../protocol/takeover-hold.ts';

export const JOINING_FILE = 'joining.json';

const joiningSchema = z.object({ instance: nameSchema, since: timeSchema });
export type JoiningInstance = Infer<typeof joiningSchema>;

export const JOINING_FORMAT: StateFormat<readonly JoiningInstance[]> = {
  name: 'joining',
  schema: z.array(joiningSchema),
  entryDepth: 1,
};

export function toJoinHold({ instance }: JoiningInstance): Hold {
  return { instance, reason: 'the first advertisement from the MASTER', untilMs: null, endsAlone: false };
}

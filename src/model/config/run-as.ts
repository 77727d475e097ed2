/** The account and the privileges of a command in the validated configuration. */
import * as z from 'zod/mini';
import { type Infer, nameSchema } from './field-schemas.ts';

/** The optional fields are absent by default, so that the configuration hash of an older topology does not change. */
export const runAsSchema = z.object({
  user: nameSchema,
  /** If absent, the command runs with the primary group of the user. */
  group: z.optional(nameSchema),
  /** Set if the command runs outside the agent's sandbox. */
  unconfined: z.optional(z.literal(true)),
});
export type RunAs = Infer<typeof runAsSchema>;

/** Returns only the account and the privileges from the settings of a command. */
export function pickRunAs({ user, group, unconfined }: RunAs): RunAs {
  return { user, ...(group !== undefined && { group }), ...(unconfined && { unconfined }) };
}

/** The socket of the service that runs unconfined commands for the agent. */
export const UNCONFINED_SOCKET = '/run/lvs-agent/unconfined.sock';

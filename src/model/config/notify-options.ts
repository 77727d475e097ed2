/** The settings that all commands of one `notify` section share, in the validated configuration. */
import * as z from 'zod/mini';
import { decimal, type Infer, MAX_DURATION_MS } from './field-schemas.ts';
import { runAsSchema } from './run-as.ts';

export const notifyOptionsSchema = z.object({
  ...runAsSchema.shape,
  /** The time limit of a command, if it is not the default. */
  timeoutMs: z.optional(decimal(1, MAX_DURATION_MS)),
  /** Set if the commands have no time limit. */
  timeout: z.optional(z.literal('none')),
});
export type NotifyOptions = Infer<typeof notifyOptionsSchema>;

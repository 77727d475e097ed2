/** What an agent reports about the notify commands of a VRRP instance or a sync group. Times are in epoch ms. */
import { z } from 'zod';
import { openEnum } from './open-enum.ts';

export const notifyState = z.object({
  kind: openEnum(['instance', 'group']),
  name: z.string(),
  /** The instance itself, or the members of the sync group. */
  instances: z.array(z.string()),
  /** The current role. The other fields are about the commands for this role. */
  role: openEnum(['MASTER', 'BACKUP', 'FAULT', 'STOP']),
  /**
   * `waiting`: a command for an earlier role still runs. `retrying`: a failed command will run again. `confirming`:
   * `confirm` has not answered since the commands ran. `detached`: a command with `timeout: none` has run for more
   * than 30 s; it can be one for an earlier role.
   */
  progress: openEnum(['waiting', 'running', 'retrying', 'confirming', 'detached', 'finished']),
  /** The command that runs now, such as `backup`, and when it started. */
  running: z.object({ command: z.string(), since: z.number() }).nullable(),
  /** The commands whose last run has failed. */
  failures: z.array(z.object({ command: z.string(), problem: z.string() })),
  /** A command for an earlier role that has ended after those for this role had started. */
  endedLate: z.string().nullable(),
  /** The last answer of `confirm`, or null if there is none. */
  confirmation: z
    .object({ answer: openEnum(['yes', 'no', 'unknown']), at: z.number(), problem: z.string().nullable() })
    .nullable(),
});

export type NotifyState = z.infer<typeof notifyState>;

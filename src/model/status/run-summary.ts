/** The progress of a command such as `lvsctl maintain`, as it is stored on the directors for `lvsctl top`. */
import { z } from 'zod';

const time = z.number().min(0).max(8.64e15);

export const runSummary = z.object({
  /** The start time and the process ID, such as `1766118000000-4711`. */
  id: z.string().regex(/^\d{1,15}-\d+$/),
  command: z.string(),
  /** Who has started the run, as user@machine. */
  who: z.string(),
  /** Grows with each update. */
  seq: z.number(),
  /** The latest event of each host. */
  events: z.array(z.object({ at: time, host: z.string().nullable(), what: z.string(), finish: z.string().nullable() })),
  /** null while the command runs. */
  end: z.object({ failure: z.string().nullable() }).nullable(),
});

export type RunSummary = z.infer<typeof runSummary>;
export type RunEvent = Readonly<RunSummary['events'][number]>;

export interface SharedRun extends RunSummary {
  /** Whether the summary should have been renewed by now. */
  readonly isSilent: boolean;
}

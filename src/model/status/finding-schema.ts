/** A finding in JSON. It is apart from model/finding.ts, because the agent does not load zod. */
import { z } from 'zod';
import { SEVERITIES } from '../finding-table.ts';

export const findingSchema = z.object({
  code: z.string(),
  /** With `state.agent_alarm`, the code of the alarm. */
  alarm: z.string().optional(),
  severity: z.enum(SEVERITIES).catch('warning'),
  /** The director on which or through which the problem was found. null if it concerns the whole cluster. */
  director: z.string().nullable(),
  instance: z.string().nullable(),
  service: z.string().nullable(),
  realserver: z.string().nullable(),
  /** The other director, if the problem is between two. */
  peer: z.string().optional(),
  /** The problem and its cause, as one or two sentences that name the hosts. */
  message: z.string(),
  /** The message without the director and the fix. */
  cause: z.string().optional(),
  /** What lvsctl has seen. */
  evidence: z.string().optional(),
  /** Commands or instructions that fix the problem. */
  hints: z.array(z.string()),
  /** Set if a path was not tested because the director did not answer. */
  unread: z.literal(true).optional(),
});

export type StoredFinding = z.infer<typeof findingSchema>;

export const verificationReport = z.object({ passed: z.boolean(), findings: z.array(findingSchema) });

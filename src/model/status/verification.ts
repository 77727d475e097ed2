/** The result of a cluster verification. `apply`, `failover`, `maintain`, `migrate`, `doctor` and `status` share it. */
import { z } from 'zod';

export const verificationFinding = z.object({
  /** A stable identifier of the kind of finding, such as `state.multiple_masters` or `path.no_response`. */
  code: z.string(),
  /**
   * `failure`: clients are not served, or would not be served after a failover. `warning`: clients are served, but
   * something needs attention. `not-verified`: lvsctl could not run the test, so the result is unknown.
   */
  severity: z.enum(['failure', 'warning', 'not-verified']),
  /** The director on which or through which the problem was found. null if it concerns the whole cluster. */
  director: z.string().nullable(),
  instance: z.string().nullable(),
  service: z.string().nullable(),
  realserver: z.string().nullable(),
  /** The problem and its cause, as one or two sentences that name the hosts. */
  message: z.string(),
  /** Commands or instructions that fix the problem. */
  hints: z.array(z.string()),
  /** Set if a path was not tested because the director did not answer. */
  unread: z.literal(true).optional(),
});

export type VerificationFinding = z.infer<typeof verificationFinding>;

export const verificationReport = z.object({
  /** Whether no finding has the severity `failure`. */
  passed: z.boolean(),
  findings: z.array(verificationFinding),
});

export type VerificationReport = z.infer<typeof verificationReport>;

/**
 * One thing that happened on a director: `GET /v1/events`, a line each (NDJSON), and so `lvsctl events --json`. A field or a kind may
 * be added; none changes its meaning without a new `schema` number.
 */
import { z } from 'zod';

export const agentEvent = z.object({
  /** Counts up by one, also over restarts of the agent; `?since=` takes it. */
  seq: z.number().int(),
  /** Epoch ms. */
  at: z.number(),
  director: z.string(),
  level: z.enum(['error', 'warning', 'notice', 'info']),
  kind: z.enum(['agent', 'alert', 'check', 'config', 'ipvs', 'notify', 'override', 'tracker', 'vrrp']),
  /** Stable identifier of the event type, such as `ipvs.external_change`. Events of release 0.1.0 have none. */
  code: z.string().optional(),
  /** One sentence, with the cause. */
  message: z.string(),
  /** What it is about, by name. */
  fields: z.record(z.string(), z.union([z.string(), z.number()])),
});

export type AgentEvent = z.infer<typeof agentEvent>;

/** A line of `lvsctl events --json`. */
export const eventDocument = agentEvent.extend({ schema: z.literal(1) });

export function toEventDocument(event: AgentEvent): z.infer<typeof eventDocument> {
  return { schema: 1, ...event };
}

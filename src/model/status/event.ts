/**
 * The schema of an agent event: one NDJSON line of `GET /v1/events` and `lvsctl events --json`. Fields and kinds may be
 * added, but a change in meaning requires a new `schema` number.
 */
import { z } from 'zod';
import { openEnum } from './open-enum.ts';

export const EVENT_KINDS = [
  'agent',
  'alert',
  'bgp',
  'check',
  'config',
  'ipvs',
  'notify',
  'override',
  'tracker',
  'vrrp',
] as const;

export const agentEvent = z.object({
  /**
   * The sequence number of the event. It increases by one per event and continues after an agent restart. The `?since=`
   * query parameter refers to this number.
   */
  seq: z.number().int(),
  /** The time of the event, in milliseconds since the Unix epoch. */
  at: z.number(),
  director: z.string(),
  /** A level that a later release adds is read as `warning`, so that a filter does not hide the event. */
  level: z.union([z.enum(['error', 'warning', 'notice', 'info']), z.string().transform(() => 'warning' as const)]),
  kind: openEnum(EVENT_KINDS),
  /**
   * The stable identifier of the event type, such as `ipvs.external_change`. Agents of release 0.1.0 do not send this
   * field.
   */
  code: z.string().optional(),
  /** One sentence that describes the event and its cause. */
  message: z.string(),
  /** Names and values of the objects involved, such as the instance or realserver. */
  fields: z.record(z.string(), z.union([z.string(), z.number()])),
});

export type AgentEvent = z.infer<typeof agentEvent>;

/** A line of `lvsctl events --json`. */
export const eventDocument = agentEvent.extend({ schema: z.literal(1) });

export function toEventDocument(event: AgentEvent): z.infer<typeof eventDocument> {
  return { schema: 1, ...event };
}

/** `GET /v1/connections`: who is connected by way of a director, the busiest first; made from a part of the table when it is huge. */
import { z } from 'zod';

const connectionGroup = z.object({
  protocol: z.string(),
  client: z.string(),
  /** Address and port that the client asked for. */
  listener: z.string(),
  /** Address and port of the realserver. */
  realserver: z.string(),
  connections: z.number().int(),
  /** How many of them are in which state, as the kernel calls it. */
  states: z.record(z.string(), z.number().int()),
});

export const connectionReport = z.object({
  schema: z.literal(1),
  /** Epoch ms. */
  at: z.number(),
  /** Entries that were read. */
  read: z.number().int(),
  /** Whether that was all of them. */
  isWhole: z.boolean(),
  states: z.record(z.string(), z.number().int()),
  groups: z.array(connectionGroup),
});

export type ConnectionGroup = z.infer<typeof connectionGroup>;
export type ConnectionReport = z.infer<typeof connectionReport>;

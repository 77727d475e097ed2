/**
 * The response of `GET /v1/connections`: a director's connections in groups, with the largest group first. If the
 * connection table is very large, only a part of it is read.
 */
import { z } from 'zod';

const connectionGroup = z.object({
  protocol: z.string(),
  client: z.string(),
  /** The VIP and port that the client connected to. */
  listener: z.string(),
  /** Address and port of the realserver. */
  realserver: z.string(),
  connections: z.number().int(),
  /** Number of connections by state, using the kernel's state names. */
  states: z.record(z.string(), z.number().int()),
});

export const connectionReport = z.object({
  schema: z.literal(1),
  /** The time of the report, in milliseconds since the Unix epoch. */
  at: z.number(),
  read: z.number().int(),
  /** Whether the whole IPVS connection table was read. */
  isWhole: z.boolean(),
  states: z.record(z.string(), z.number().int()),
  groups: z.array(connectionGroup),
});

export type ConnectionGroup = z.infer<typeof connectionGroup>;
export type ConnectionReport = z.infer<typeof connectionReport>;

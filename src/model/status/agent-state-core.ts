/**
 * The part of `GET /v1/state` that every release must keep, whatever its `schema` number. lvsctl reads it separately,
 * so that it knows an agent's version and roles even if it does not understand the rest.
 */
import { z } from 'zod';

export const agentStateCore = z.object({
  version: z.string(),
  config: z.object({ generation: z.number().int() }),
  vrrp: z.object({ instances: z.array(z.object({ name: z.string(), state: z.string(), vips: z.array(z.string()) })) }),
});

export type AgentStateCore = z.infer<typeof agentStateCore>;

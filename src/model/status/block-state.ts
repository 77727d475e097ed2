/** The schemas of the blocked clients in an agent's state and in `lvsctl status --json`. */
import { z } from 'zod';

const blockState = z.object({
  /** An address such as `203.0.113.7`, or a network such as `203.0.113.0/24`. */
  network: z.string(),
  owner: z.string(),
  reason: z.string().nullable(),
  since: z.number(),
  /** When the block ends by itself. null means that it lasts until it is removed. */
  until: z.number().nullable(),
});

export const blocksState = z.object({
  entries: z.array(blockState),
  /** Whether the firewall rules in the kernel match `entries`. */
  inSync: z.boolean(),
  /** Why the firewall rules could not be updated, or null. */
  error: z.string().nullable(),
  /** Why the last change is only in memory, or null if it is saved. */
  writeError: z.string().nullable(),
});

export const clusterBlock = blockState.extend({
  directors: z.array(z.string()),
});

export type BlockState = z.infer<typeof blockState>;
export type BlocksState = z.infer<typeof blocksState>;
export type ClusterBlock = z.infer<typeof clusterBlock>;

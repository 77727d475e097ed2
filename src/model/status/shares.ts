/** The shares that a director gives the groups of its services. */

import { z } from 'zod';

export const shareState = z.object({
  service: z.string(),
  groups: z.array(
    z.object({
      name: z.string(),
      /** The share in effect. */
      percent: z.number().int(),
      /** The share in the topology. */
      configured: z.number().int(),
      realservers: z.array(z.string()),
    }),
  ),
  /** Who has replaced the shares of the topology, or null. Times are epoch ms. */
  shift: z
    .object({ owner: z.string(), reason: z.string().nullable(), since: z.number(), until: z.number().nullable() })
    .nullable(),
});

export type ShareState = z.infer<typeof shareState>;

/**
 * What `lvsctl status --json` prints: one document, or one a line with --watch. A field may be added; none changes its meaning
 * without a new `schema` number.
 */
import { z } from 'zod';
import { agentState } from './agent-state.ts';
import { rates } from './ipvs-state.ts';

export const statusDocument = z.object({
  schema: z.literal(1),
  cluster: z.string(),
  directors: z.array(
    z.object({
      director: z.string(),
      /** What its agent tells, or null. */
      state: agentState.nullable(),
      /** Why there is no state, or null. */
      unreadable: z.string().nullable(),
      /** What speaks VRRP there; null: nothing is known of. */
      speaks: z.string().nullable(),
      /** With --rates: per second, for each realserver in the order of `state.ipvs.services`. */
      rates: z.array(z.object({ total: rates, destinations: z.array(rates) })).optional(),
    }),
  ),
  /** One sentence each. */
  alarms: z.array(z.string()),
});

export type StatusDocument = z.input<typeof statusDocument>;

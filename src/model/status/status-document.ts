/**
 * The output of `lvsctl status --json`: one document, or one per line with `--watch`. Fields may be added, but a change
 * in meaning requires a new `schema` number.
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
      /** The state that the agent reported, or null. */
      state: agentState.nullable(),
      /** Why there is no state, or null. */
      unreadable: z.string().nullable(),
      /** The daemon that runs VRRP on this director, or null if unknown. */
      speaks: z.string().nullable(),
      /** With `--rates`: rates per second for each service and realserver, in the order of `state.ipvs.services`. */
      rates: z.array(z.object({ total: rates, destinations: z.array(rates) })).optional(),
    }),
  ),
  /** One sentence per alarm. */
  alarms: z.array(z.string()),
});

export type StatusDocument = z.input<typeof statusDocument>;

/**
 * The output of `lvsctl status --json`. It is a single JSON document, or one document per line with `--watch`. Fields
 * may be added, but a change in meaning requires a new `schema` number.
 */

import { z } from 'zod';
import { agentState } from './agent-state.ts';
import { clusterBlock } from './block-state.ts';
import { verificationReport } from './finding-schema.ts';
import { ineffectiveOverride } from './ineffective-overrides.ts';
import { rates } from './ipvs-state.ts';

export const statusDocument = z.object({
  schema: z.literal(1),
  cluster: z.string(),
  directors: z.array(
    z.object({
      director: z.string(),
      /** The state that the director's agent reported, or null if it could not be read. */
      state: agentState.nullable(),
      /** The reason why the agent's state could not be read. null if there was no error. */
      unreadable: z.string().nullable(),
      /** The daemon that runs VRRP on this director, or null if unknown. */
      speaks: z.string().nullable(),
      /**
       * The traffic rates per second of each service and realserver, in the order of `state.ipvs.services`. Present
       * only with `--rates`.
       */
      rates: z.array(z.object({ total: rates, destinations: z.array(rates) })).optional(),
    }),
  ),
  /** The current alarms of the cluster, each as one sentence. */
  alarms: z.array(z.string()),
  /** The drains and manual weights whose realserver or service is not in the configuration of a director. */
  ineffectiveOverrides: z.array(ineffectiveOverride).optional(),
  /** The blocked client addresses and networks. Release 0.1.0 does not print it. */
  blocks: z.array(clusterBlock).optional(),
  /** The state part of the cluster verification. Release 0.1.0 does not print it. */
  verification: verificationReport.optional(),
});

export type StatusDocument = z.input<typeof statusDocument>;

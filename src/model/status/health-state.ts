/** What an agent tells of its checks, and of what services make of them, in `GET /v1/state`. Times are epoch milliseconds. */
import { z } from 'zod';

export const checkState = z.object({
  service: z.string(),
  realserver: z.string(),
  /** As a person would say it: `http 10.77.1.21:80 /index.html`. */
  check: z.string(),
  verdict: z.enum(['up', 'down', 'unknown']),
  since: z.number(),
  lastError: z.string().nullable(),
  /** Of the last successful probe. */
  latencyMs: z.number().nullable(),
  /** That it wants for the realserver (`sets_weight`); absent: what is configured. */
  weight: z.number().int().optional(),
  /** When the certificate ends that the realserver showed, epoch ms; absent: there was none. */
  certificateUntil: z.number().optional(),
  /** It flaps: how often it went down in short order, and how many successes in a row bring it back. Absent: it does not. */
  flapping: z.object({ falls: z.number().int(), rise: z.number().int() }).optional(),
});

/** What a service as a whole makes of the verdicts on its realservers. */
export const policyState = z.object({
  /** Of the service. */
  name: z.string(),
  quorum: z.object({
    state: z.enum(['up', 'down', 'unknown']),
    since: z.number(),
    /** Sum of the weights of living realservers; whoever is drained weighs nothing. */
    alive: z.number().int(),
    /** Of those that have not been judged yet. */
    undecided: z.number().int(),
    needed: z.number().int(),
    hysteresis: z.number().int(),
  }),
  /** The sorry server: in the place of the realservers, ready for it, or dead; null: there is none. */
  sorry: z.enum(['serves', 'ready', 'down']).nullable(),
  /** Realservers that fail and go on serving, because nearly all failed at once. */
  failOpen: z.object({ since: z.number(), realservers: z.array(z.string()) }).nullable(),
  /** Whose weight still rises, to what, and until when. */
  rising: z.array(z.object({ realserver: z.string(), weight: z.number().int(), until: z.number() })),
});

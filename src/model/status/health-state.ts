/** The schemas of check results and service policy state in `GET /v1/state`. Times are in epoch ms. */
import { z } from 'zod';

export const checkState = z.object({
  service: z.string(),
  realserver: z.string(),
  /** A readable description, such as `http 10.77.1.21:80 /index.html`. */
  check: z.string(),
  verdict: z.enum(['up', 'down', 'unknown']),
  since: z.number(),
  lastError: z.string().nullable(),
  /** Duration of the last successful probe. */
  latencyMs: z.number().nullable(),
  /** The weight that the check sets for the realserver (`sets_weight`). If absent, the configured weight applies. */
  weight: z.number().int().optional(),
  /** Expiry time of the realserver's certificate, in epoch ms. Absent if it presented none. */
  certificateUntil: z.number().optional(),
  /**
   * Present while the check is flapping. `falls` counts its recent failures; `rise` is the number of consecutive
   * successes it needs to recover.
   */
  flapping: z.object({ falls: z.number().int(), rise: z.number().int() }).optional(),
});

/** The state of a service that follows from the health of its realservers. */
export const policyState = z.object({
  /** The service name. */
  name: z.string(),
  quorum: z.object({
    state: z.enum(['up', 'down', 'unknown']),
    since: z.number(),
    /** Total weight of healthy realservers. Drained realservers count as 0. */
    alive: z.number().int(),
    /** Total weight of realservers that have no check result yet. */
    undecided: z.number().int(),
    needed: z.number().int(),
    hysteresis: z.number().int(),
  }),
  /** Whether the sorry server is serving in place of the realservers, on standby, or down. null if there is none. */
  sorry: z.enum(['serves', 'ready', 'down']).nullable(),
  /** Realservers that fail their checks but still get traffic, because nearly all failed at once. */
  failOpen: z.object({ since: z.number(), realservers: z.array(z.string()) }).nullable(),
  /** Realservers in slow start, with their target weight and the time when they reach it. */
  rising: z.array(z.object({ realserver: z.string(), weight: z.number().int(), until: z.number() })),
});

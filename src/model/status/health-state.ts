/** The schemas of check results and service policy state in `GET /v1/state`. Times are in epoch ms. */
import { z } from 'zod';
import { openEnum } from './open-enum.ts';

export const checkState = z.object({
  service: z.string(),
  realserver: z.string(),
  /** The port of the destination. Present only if the realserver is in the service with several ports. */
  port: z.number().int().optional(),
  /** A readable description of the health check, such as `http 10.77.1.21:80 /index.html`. */
  check: z.string(),
  /** A failed role check is `no-role`. Another failed check is `away` while its realserver drains itself. */
  verdict: openEnum(['up', 'down', 'unknown', 'no-role', 'away']),
  /** Present for a check with `role: true`. */
  role: z.literal(true).optional(),
  since: z.number(),
  /** When the last probe with a result started. null if none has run yet. Absent before release 0.8.0. */
  ranAt: z.number().nullable().optional(),
  lastError: z.string().nullable(),
  /** How many probes have failed since the agent started the check. Absent if none has, and before release 0.29.0. */
  failures: z.number().int().optional(),
  /** Duration of the last successful probe. */
  latencyMs: z.number().nullable(),
  /**
   * The share of the probes of the last 5 to 10 minutes that failed. Absent for a role check, before the first result,
   * and before release 0.37.0.
   */
  loss: z.number().optional(),
  /** The geometric mean and the maximum of the durations of the successful ones. Absent if there was none. */
  usualLatencyMs: z.number().optional(),
  worstLatencyMs: z.number().optional(),
  /** The weight that the check sets for the realserver (`sets_weight`). If absent, the configured weight applies. */
  weight: z.number().int().optional(),
  /**
   * The expiry time of the realserver's certificate, in milliseconds since the Unix epoch. Absent if the realserver
   * presented no certificate.
   */
  certificateUntil: z.number().optional(),
  /**
   * Details about flapping, present only while the check repeatedly changes between up and down. `falls` is the number
   * of recent failures. `rise` is the number of consecutive successes that the check needs to recover. `undamped` is
   * present with `flap_damping: false`.
   */
  flapping: z
    .object({ falls: z.number().int(), rise: z.number().int(), undamped: z.literal(true).optional() })
    .optional(),
});

/**
 * The parts of a service's state that depend on the health of its realservers: quorum, writer, standbys, sorry server,
 * fail-open and slow start.
 */
export const policyState = z.object({
  name: z.string(),
  quorum: z.object({
    state: openEnum(['up', 'down', 'unknown']),
    since: z.number(),
    /** Total weight of healthy realservers. Standbys count, and drained realservers do not. */
    alive: z.number().int(),
    /** Total weight of realservers that have no check result yet. */
    undecided: z.number().int(),
    needed: z.number().int(),
    hysteresis: z.number().int(),
  }),
  /** Present if the service has standbys. */
  standbys: z
    .object({
      realservers: z.array(z.string()),
      /** Since when the standbys serve, or null while they wait. */
      since: z.number().nullable(),
      /** When the traffic returns to the other realservers. null unless they have their quorum again. */
      failBackAt: z.number().nullable(),
      /** The healthy realservers that wait: standbys, or the others until the fail-back. */
      waiting: z.array(z.string()),
    })
    .optional(),
  /** Present with `one_writer`. */
  writer: z
    .object({
      /** The realserver that gets the connections on this director, if any. */
      realserver: z.string().nullable(),
      /** The writer that the directors have last agreed on. It may be failing. */
      chosen: z.string().nullable(),
      /** Whether this director is the MASTER of one of the service's VIPs, or announces one. */
      hasClients: z.boolean(),
      /** The other realservers that pass their checks. */
      waiting: z.array(z.string()),
      /** The other realservers that claim the role too. */
      claimants: z.array(z.string()),
    })
    .optional(),
  /**
   * The state of the sorry server: serving in place of the realservers (`serves`), on standby (`ready`), or `down`.
   * null if the service has no sorry server.
   */
  sorry: openEnum(['serves', 'ready', 'down']).nullable(),
  /**
   * The realservers that fail their health checks but still get traffic, because nearly all realservers failed at once
   * (fail-open).
   */
  failOpen: z.object({ since: z.number(), realservers: z.array(z.string()) }).nullable(),
  /** Present once a realserver has been suspect (`check_defaults.suspect`). */
  suspects: z
    .object({
      /** The realservers that are up, but get no new connections at the moment. */
      realservers: z.array(z.string()),
      /** How often a realserver has become suspect since the agent started. */
      count: z.number().int(),
    })
    .optional(),
  /** Realservers in slow start, with their target weight and the time when they reach it. */
  rising: z.array(z.object({ realserver: z.string(), weight: z.number().int(), until: z.number() })),
});

/** A drain that a realserver has asked for, in one service. It lasts until the realserver has returned. */
export const selfDrainState = z.object({
  realserver: z.string(),
  service: z.string(),
  /** `command` is `lvs-drain`, and `status` is the `draining_status` of a check. */
  reason: openEnum(['shutdown', 'command', 'status']),
  since: z.number(),
  /** Whether the realserver still gets new connections, because the service cannot do without it. */
  isNeeded: z.boolean(),
});

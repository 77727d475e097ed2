/**
 * The schema of an agent's state, `GET /v1/state`. It is the contract between the agent, lvsctl and consumers of
 * `status --json`. lvsctl validates every state against it. Times are in epoch ms and durations in ms. Fields may be
 * added, but a change in meaning requires a new `schema` number.
 */
import { z } from 'zod';
import { checkState, policyState } from './health-state.ts';
import { instanceState, type trackerState } from './instance-state.ts';
import { type destinationState, serviceState } from './ipvs-state.ts';

const overrideState = z.object({
  realserver: z.string(),
  /** The service that the override applies to. null means all services. */
  service: z.string().nullable(),
  weight: z.number().int(),
  owner: z.string(),
  reason: z.string().nullable(),
  since: z.number(),
  until: z.number().nullable(),
});

const holdState = z.object({
  /** The VRRP instance in which the hold keeps this director from becoming MASTER. null means all instances. */
  instance: z.string().nullable(),
  owner: z.string(),
  reason: z.string().nullable(),
  since: z.number(),
  /** When the hold ends. If null, the hold has no end time and lasts as long as its condition is true. */
  until: z.number().nullable(),
  /** The hold lasts as long as another director reports that it is MASTER of one of these VIPs. */
  whileServed: z.array(z.string()).optional(),
});

const exchangeState = z.object({
  /** Fingerprint of the peer sync key that all directors share, or null if there is none. */
  key: z.string().nullable(),
  peers: z.array(
    z.object({
      director: z.string(),
      address: z.string(),
      /** When the last valid message from this peer arrived, or null if never. */
      heardAt: z.number().nullable(),
      /** The generation (version number) of the peer's configuration. */
      generation: z.number().int().nullable(),
      /** Whether the peer is reachable and has the same configuration and the same weight overrides, such as drains. */
      agrees: z.boolean(),
    }),
  ),
});

export const agentState = z.object({
  schema: z.literal(1),
  cluster: z.string(),
  director: z.string(),
  at: z.number(),
  /** Content hash of the running release. `version` is its package version. */
  release: z.string(),
  version: z.string(),
  startedAt: z.number(),
  config: z.object({
    /** SHA-256 of the active configuration. */
    hash: z.string(),
    generation: z.number().int(),
    /** Why the last configuration was rejected or rolled back, or null. */
    error: z.string().nullable(),
  }),
  vrrp: z.object({
    /** Whether the VRRP process responds. */
    alive: z.boolean(),
    /** The release that the VRRP process runs. After an upgrade, it changes shortly after the agent's release. */
    release: z.string().optional(),
    latenessMs: z.object({ last: z.number(), worst: z.number() }),
    instances: z.array(instanceState),
  }),
  ipvs: z.object({
    /** Whether the kernel's table matches the desired one. */
    inSync: z.boolean(),
    error: z.string().nullable(),
    /** Realservers that were removed from the configuration and are still draining. */
    leaving: z.array(z.string()),
    services: z.array(serviceState),
  }),
  /** The planned failovers after which this director still forwards existing connections to the previous MASTER. */
  relays: z
    .array(
      z.object({
        instance: z.string(),
        director: z.string(),
        /** The previous MASTER's advertisement source address. */
        to: z.string(),
        since: z.number(),
        connections: z.number().int(),
      }),
    )
    .optional(),
  /**
   * The sysctls that the agent has changed temporarily for a planned failover or a drain. Also includes those that it
   * has just restored.
   */
  lent: z.record(z.string(), z.object({ before: z.string(), now: z.string() })).optional(),
  /**
   * The last known state of IPVS connection sync (`ipvsadm --daemon`). Absent if the director has no peer or runs an
   * older agent.
   */
  sync: z
    .object({
      interface: z.string(),
      id: z.number().int(),
      /** Whether the sending sync daemon is running. `hears` is the same for the receiving daemon. */
      sends: z.boolean(),
      hears: z.boolean(),
    })
    .optional(),
  checks: z.array(checkState),
  /** Quorum, fail-open and slow start state of each service. Older agents do not report it. */
  policies: z.array(policyState).optional(),
  /**
   * Services that are neither checked nor in the IPVS table because this director is not MASTER (`only_when_master`).
   */
  waiting: z.array(z.string()).optional(),
  overrides: z.array(overrideState),
  /**
   * The holds on this director. A hold temporarily keeps a VRRP instance from becoming MASTER. Older agents do not
   * report holds.
   */
  holds: z.array(holdState).optional(),
  /** The state of peer sync with the other directors. Older agents do not have peer sync. */
  exchange: exchangeState.optional(),
  /** One sentence per alarm. */
  alarms: z.array(z.string()),
});

export type AgentState = z.infer<typeof agentState>;
export type InstanceState = z.infer<typeof instanceState>;
export type TrackerState = z.infer<typeof trackerState>;
export type ServiceState = z.infer<typeof serviceState>;
export type DestinationState = z.infer<typeof destinationState>;
export type HoldState = z.infer<typeof holdState>;
export type OverrideState = z.infer<typeof overrideState>;
export type PolicyState = z.infer<typeof policyState>;
export type CheckState = z.infer<typeof checkState>;

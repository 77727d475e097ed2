/**
 * What one agent tells of itself: `GET /v1/state`. The schema is the contract between agent and lvsctl, and between lvsctl
 * and whatever reads `status --json`; what an agent sends is parsed with it before it is believed. Times are epoch
 * milliseconds, durations milliseconds. A field may be added; none changes its meaning without a new `schema` number.
 */
import { z } from 'zod';
import { checkState, policyState } from './health-state.ts';
import { instanceState, type trackerState } from './instance-state.ts';
import { type destinationState, serviceState } from './ipvs-state.ts';

const overrideState = z.object({
  realserver: z.string(),
  /** null: every service. */
  service: z.string().nullable(),
  weight: z.number().int(),
  owner: z.string(),
  reason: z.string().nullable(),
  since: z.number(),
  until: z.number().nullable(),
});

const holdState = z.object({
  /** null: every instance. */
  instance: z.string().nullable(),
  owner: z.string(),
  reason: z.string().nullable(),
  since: z.number(),
  /** null: as long as its reason is true. */
  until: z.number().nullable(),
  /** VIPs: as long as another director says that it is MASTER of one of them. */
  whileServed: z.array(z.string()).optional(),
});

const exchangeState = z.object({
  /** Fingerprint of the key that all directors share, or null: there is none. */
  key: z.string().nullable(),
  peers: z.array(
    z.object({
      director: z.string(),
      address: z.string(),
      /** When it was last believed, or null: never. */
      heardAt: z.number().nullable(),
      /** Of the configuration that it has. */
      generation: z.number().int().nullable(),
      /** It is heard, and knows the same of configuration and realservers. */
      agrees: z.boolean(),
    }),
  ),
});

export const agentState = z.object({
  schema: z.literal(1),
  cluster: z.string(),
  director: z.string(),
  at: z.number(),
  /** Content hash of the release that runs, and the version in it. */
  release: z.string(),
  version: z.string(),
  startedAt: z.number(),
  config: z.object({
    /** SHA-256 of the configuration in force. */
    hash: z.string(),
    generation: z.number().int(),
    /** Why the last one sent was refused or rolled back, or null. */
    error: z.string().nullable(),
  }),
  vrrp: z.object({
    /** Whether the VRRP process answers. */
    alive: z.boolean(),
    /** The release that it runs from: after an upgrade it follows the agent by a moment. */
    release: z.string().optional(),
    latenessMs: z.object({ last: z.number(), worst: z.number() }),
    instances: z.array(instanceState),
  }),
  ipvs: z.object({
    /** The kernel has what is desired. */
    inSync: z.boolean(),
    error: z.string().nullable(),
    /** Realservers removed from the configuration that still drain. */
    leaving: z.array(z.string()),
    services: z.array(serviceState),
  }),
  /** Planned hand-overs of which connections are still relayed to the director that was MASTER before. */
  relays: z
    .array(
      z.object({
        instance: z.string(),
        director: z.string(),
        /** The address that it advertises from. */
        to: z.string(),
        since: z.number(),
        connections: z.number().int(),
      }),
    )
    .optional(),
  /** Kernel settings that the agent has changed for a hand-over or a drain and puts back when that is over, or has just put back. */
  lent: z.record(z.string(), z.object({ before: z.string(), now: z.string() })).optional(),
  /**
   * The kernel's connection sync (ipvsadm --daemon) as last looked at. Absent: this director has nobody to tell, or an agent of an
   * earlier release.
   */
  sync: z
    .object({
      interface: z.string(),
      id: z.number().int(),
      /** The daemon that tells of connections here runs, and the one that hears of those elsewhere. */
      sends: z.boolean(),
      hears: z.boolean(),
    })
    .optional(),
  checks: z.array(checkState),
  /** Of services as a whole; an earlier release tells none. */
  policies: z.array(policyState).optional(),
  /** Services that are neither checked nor in the table here, because this director is not MASTER (`only_when_master`). */
  waiting: z.array(z.string()).optional(),
  overrides: z.array(overrideState),
  /** What keeps instances of this director from becoming MASTER; an earlier release tells none. */
  holds: z.array(holdState).optional(),
  /** What this director hears of the others; an earlier release does not listen. */
  exchange: exchangeState.optional(),
  /** One sentence each. */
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

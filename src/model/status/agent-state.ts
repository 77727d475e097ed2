/**
 * The schema of an agent's state, `GET /v1/state`. It is the contract between the agent, lvsctl and consumers of
 * `status --json`. lvsctl validates every state against it. Times are in epoch ms and durations in ms. Fields may be
 * added, but a change in meaning requires a new `schema` number.
 */

import { z } from 'zod';
import { bgpState } from './bgp-state.ts';
import { blocksState } from './block-state.ts';
import { findingSchema } from './finding-schema.ts';
import { checkState, policyState, selfDrainState } from './health-state.ts';
import { type destinationState, serviceState } from './ipvs-state.ts';
import { directorLoad } from './load-state.ts';
import { notifyState } from './notify-state.ts';
import { openEnum } from './open-enum.ts';
import { shareState } from './shares.ts';
import { instanceState, type trackerState } from './vrrp-instance-state.ts';

const overrideState = z.object({
  realserver: z.string(),
  /** The service to which this manual weight applies. null means all services. */
  service: z.string().nullable(),
  weight: z.number().int(),
  owner: z.string(),
  reason: z.string().nullable(),
  since: z.number(),
  until: z.number().nullable(),
});

const holdState = z.object({
  /** The VRRP instance in which this director is temporarily blocked from becoming MASTER. null means all instances. */
  instance: z.string().nullable(),
  owner: z.string(),
  reason: z.string().nullable(),
  since: z.number(),
  /**
   * The time at which this director may become MASTER again. If null, there is no fixed time, and the director is
   * blocked until a condition ends, such as another director being MASTER for the VIPs in `whileServed`.
   */
  until: z.number().nullable(),
  /**
   * A list of VIPs. This director stays blocked from becoming MASTER as long as another director reports that it is
   * MASTER for one of these VIPs.
   */
  whileServed: z.array(z.string()).optional(),
});

const exchangeState = z.object({
  /**
   * The fingerprint of the shared key that protects the messages between the agents. null if this director has no such
   * key.
   */
  key: z.string().nullable(),
  /** The fingerprint of the new key while `lvsctl replace-key` has not finished. Absent before release 0.26.0. */
  nextKey: z.string().nullable().optional(),
  peers: z.array(
    z.object({
      director: z.string(),
      address: z.string(),
      /** When the last valid message from this peer arrived, or null if never. */
      heardAt: z.number().nullable(),
      /** The generation (version number) of the peer's configuration. */
      generation: z.number().int().nullable(),
      /** Whether the peer is reachable and has the same configuration, drains, manual weights and blocks. */
      agrees: z.boolean(),
    }),
  ),
});

const resyncState = z.object({
  /** The peer whose connection table this director copies. */
  director: z.string(),
  /** `incomplete`: it reached its time limit. `failed`: it is tried again. `unavailable`: the peer offers none now. */
  state: openEnum(['pending', 'running', 'complete', 'incomplete', 'failed', 'unavailable']),
  problem: z.string().nullable(),
  /** When the last attempt began, or null if there was none. */
  startedAt: z.number().nullable(),
  durationMs: z.number(),
  /** How often the whole table has been read. */
  passes: z.number().int(),
  /** The lines that the last pass has read, and about how many the table has. Both include closed connections. */
  listed: z.number().int(),
  size: z.number().int(),
  copied: z.number().int(),
  /** The entries that were left out: those of unknown services, and of tunnels between address families. */
  unknown: z.number().int(),
});

/** The fields are described in config/drain-settings.ts. */
const drainSettingsState = z.object({
  reusesEntries: z.boolean(),
  sourceNat: z.array(z.string()),
  ftp: z.array(z.string()),
  persistent: z.array(z.object({ service: z.string(), timeoutMs: z.number(), netmask: z.number().int() })),
});

const configIdentity = z.object({ generation: z.number().int(), hash: z.string() });

export const undoneTrial = z.object({
  ...configIdentity.shape,
  restored: configIdentity,
  at: z.number().min(0).max(8.64e15),
  cause: openEnum(['requested', 'expired', 'restarted', 'takeover', 'worse', 'fault']),
  /** The cause as a clause. */
  reason: z.string(),
});

export const agentState = z.object({
  schema: z.literal(1),
  cluster: z.string(),
  director: z.string(),
  at: z.number(),
  /** The content hash of the agent release that is running. `version` is the package version of that release. */
  release: z.string(),
  version: z.string(),
  startedAt: z.number(),
  config: z.object({
    /** SHA-256 of the active configuration. */
    hash: z.string(),
    generation: z.number().int(),
    /** The reason why the last configuration was rejected or rolled back. null if there was no such error. */
    error: z.string().nullable(),
  }),
  /** Present while `config` is on trial. The agent returns to `confirmed` at `until`, unless lvsctl renews the trial. */
  trial: z.object({ confirmed: configIdentity, since: z.number(), until: z.number() }).optional(),
  /** Present if `config` is active because a trial was undone. */
  undoneTrial: undoneTrial.optional(),
  vrrp: z.object({
    /** Whether the VRRP process responds. */
    alive: z.boolean(),
    /**
     * The release that the VRRP process runs. After an upgrade, the VRRP process switches to the new release shortly
     * after the rest of the agent.
     */
    release: z.string().optional(),
    latenessMs: z.object({ last: z.number(), worst: z.number() }),
    instances: z.array(instanceState),
  }),
  ipvs: z.object({
    /** Whether the kernel's IPVS table matches the table that the agent wants. */
    inSync: z.boolean(),
    error: z.string().nullable(),
    /** Realservers that were removed from the configuration and are still draining. */
    leaving: z.array(z.string()),
    /**
     * The number of open connections that other directors have forwarded to this host's own realserver. They are not
     * counted in `services`. Present only on a director that is also a realserver.
     */
    delivered: z.number().int().optional(),
    services: z.array(serviceState),
  }),
  /**
   * The connection forwarding that is active on this director, with one entry per planned failover. As an extension to
   * VRRP, the new MASTER forwards existing connections to the old MASTER so that they are not broken.
   */
  relays: z
    .array(
      z.object({
        instance: z.string(),
        director: z.string(),
        /** The address from which the previous MASTER sends its advertisements. */
        to: z.string(),
        since: z.number(),
        connections: z.number().int(),
      }),
    )
    .optional(),
  /**
   * The sysctls that the agent overrides temporarily during a planned failover or a drain, with their original
   * (`before`) and current (`now`) values. Sysctls that the agent has just restored are also listed.
   */
  lent: z.record(z.string(), z.object({ before: z.string(), now: z.string() })).optional(),
  /**
   * The external VIPs of the configuration, each with its interface on this director, or null if the director does not
   * have it. Absent if there are none, or if the agent cannot read the addresses.
   */
  externalVips: z.array(z.object({ address: z.string(), interface: z.string().nullable() })).optional(),
  /** The instances and sync groups that have notify commands. Absent if there are none, and before release 0.23.0. */
  commands: z.array(notifyState).optional(),
  /** Absent if the configuration has no `bgp` section. */
  bgp: bgpState.optional(),
  /** The services that have never had a healthy realserver on this director. Absent in release 0.1.0. */
  neverServed: z.array(z.string()).optional(),
  /** The IPVS timeouts in the kernel. Absent without services, and before release 0.39.0. */
  timeouts: z.object({ tcpMs: z.number(), tcpFinMs: z.number(), udpMs: z.number() }).optional(),
  /**
   * The last known state of IPVS connection sync (`ipvsadm --daemon`). Absent if the director has no peer or runs an
   * older agent.
   */
  sync: z
    .object({
      interface: z.string(),
      id: z.number().int(),
      /**
       * Whether the kernel daemon that sends connection sync messages is running. `hears` tells whether the daemon that
       * receives them is running.
       */
      sends: z.boolean(),
      hears: z.boolean(),
      /** The peers whose test messages do not arrive on the sync channel. Absent before release 0.36.0. */
      unheard: z.array(z.string()).optional(),
    })
    .optional(),
  /** What became of the inherited source NAT connections at the last takeover. Absent if there has been none. */
  sourceNatTakeover: z
    .object({
      isRunning: z.boolean(),
      restored: z.number().int(),
      /** The connections with a VIP as their source that could not be restored, and were reset. */
      lost: z.number().int(),
      problem: z.string().nullable(),
    })
    .optional(),
  /** What this director does about its VIPs, and why. Absent before release 0.31.0. */
  decisions: z
    .array(
      z.object({
        /** The VRRP instances or announcements that have this decision. */
        names: z.array(z.string()),
        action: openEnum(['claim', 'stay', 'yield', 'abstain']),
        /** Continues a sentence that begins with the director's name. */
        reason: z.string(),
      }),
    )
    .optional(),
  /** The last resync from each peer. Absent without connection sync, and before release 0.14.0. */
  resync: z.array(resyncState).optional(),
  /** The averages of the last five seconds. Absent just after a start, and before release 0.37.0. */
  load: directorLoad.optional(),
  checks: z.array(checkState),
  /** Quorum, fail-open and slow start state of each service. Older agents do not report it. */
  policies: z.array(policyState).optional(),
  /**
   * The services that are inactive because they have `only_when_master` and this director is not MASTER. They have no
   * running health checks and are not in the IPVS table.
   */
  waiting: z.array(z.string()).optional(),
  /** Absent unless a realserver drains itself. */
  selfDrains: z.array(selfDrainState).optional(),
  overrides: z.array(overrideState),
  /** Absent unless a service has `shares`. */
  shares: z.array(shareState).optional(),
  /**
   * Why the agent cannot save its drains and manual weights, for example because the disk is full. They are in
   * effect, but only in memory. Absent if they are saved.
   */
  overridesWriteError: z.string().optional(),
  /** Absent before release 0.7.0, and while the agent has no configuration. */
  drainSettings: drainSettingsState.optional(),
  /** The blocked clients. Absent if the agent's release cannot block clients. */
  blocks: blocksState.optional(),
  /** The optional request fields that the agent understands (capabilities.ts). Older agents do not report it. */
  capabilities: z.array(z.string()).optional(),
  /**
   * The holds on this director. A hold temporarily keeps a VRRP instance from becoming MASTER. Older agents do not
   * report holds.
   */
  holds: z.array(holdState).optional(),
  /**
   * The state of peer sync, the protocol with which the agents share their configuration version and their drains.
   * Older agents do not report it.
   */
  exchange: exchangeState.optional(),
  alarms: z.array(z.string()),
  /** The same alarms with their codes, since release 0.33.0. */
  findings: z.array(findingSchema).optional(),
});

export type AgentState = z.infer<typeof agentState>;
export type InstanceState = z.infer<typeof instanceState>;
export type TrackerState = z.infer<typeof trackerState>;
export type ServiceState = z.infer<typeof serviceState>;
export type DestinationState = z.infer<typeof destinationState>;
export type ResyncState = z.infer<typeof resyncState>;
export type UndoneTrial = z.infer<typeof undoneTrial>;
export type HoldState = z.infer<typeof holdState>;
export type OverrideState = z.infer<typeof overrideState>;
export type PolicyState = z.infer<typeof policyState>;
export type CheckState = z.infer<typeof checkState>;
export type SelfDrainState = z.infer<typeof selfDrainState>;

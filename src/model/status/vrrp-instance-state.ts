/** The schema of one VRRP instance in `GET /v1/state`. Times are in epoch ms. */
import { z } from 'zod';
import { openEnum } from './open-enum.ts';
import { VRRP_STATES } from './vrrp-state.ts';

export const trackerState = z.object({
  kind: openEnum(['interface', 'script', 'service', 'file', 'process']),
  /** The name of the tracked object, or the path for a file tracker. */
  name: z.string(),
  /** The tracker's weight. With weight 0, the instance goes to FAULT when the tracker is down. */
  weight: z.number().int(),
  /** Set if the director leaves the VIPs to a healthy peer, instead of going to FAULT. */
  onFail: openEnum(['hand_over']).optional(),
  /** Set if the tracker asks for a role, so that it is no fault while it is down. */
  role: z.literal(true).optional(),
  /** The state of the tracked object. A file tracker is down while the file exists. */
  state: openEnum(['up', 'down', 'unknown']),
  /** Whether the tracker counts as down. A script with `reverse` counts as down while it succeeds. */
  isDown: z.boolean(),
  /** The last error of a tracked script, why a tracked file cannot be checked, or why a process tracker is down. */
  error: z.string().nullable(),
});

/**
 * The VRRP parameters that must match on all directors of an instance. `speakers` maps each director's name to the
 * source address of its advertisements. See model/config/vrrp-compatibility.ts.
 */
const protocolParameters = z.object({
  vrid: z.number().int(),
  version: z.literal([2, 3]),
  family: z.literal([4, 6]),
  transport: openEnum(['unicast', 'multicast']),
  group: z.string().nullable(),
  advertIntervalMs: z.number().nullable(),
  secret: z.string().nullable(),
  hmac: z.string().nullable().optional(),
  speakers: z.record(z.string(), z.string().nullable()),
});

const hmacState = z.object({
  /**
   * The configured mode of HMAC signing for advertisements, an extension to VRRP. `off` appears while signing is being
   * turned off: it is no longer configured here, but other directors may still sign.
   */
  mode: openEnum(['receive', 'permissive', 'enforce', 'off']),
  keyId: z.number().int().nullable(),
  /** The ID of the HMAC key that currently signs advertisements, or null if advertisements are sent unsigned. */
  signsWith: z.number().int().nullable(),
  /**
   * Whether all directors have the same HMAC settings as this director. New settings are used for sending
   * advertisements only after all directors have them.
   */
  agreed: z.boolean(),
  /**
   * Whether the latest change to the key or mode for signing VRRP advertisements is complete. Until then,
   * advertisements that use the old key or mode are still accepted.
   */
  settled: z.boolean(),
  /**
   * When this director last accepted a VRRP advertisement that still used the old signing key or mode after a change of
   * the HMAC settings. null if this never happened.
   */
  formerAt: z.number().nullable(),
});

export const instanceState = z.object({
  name: z.string(),
  vrid: z.number().int(),
  version: z.literal([2, 3]),
  interface: z.string(),
  state: openEnum(VRRP_STATES),
  since: z.number(),
  /** The cause of the last transition, one sentence. */
  cause: z.string(),
  /** The effective priority, which includes tracker weights. `basePriority` is the configured priority. */
  priority: z.number().int(),
  basePriority: z.number().int(),
  /** The instance's virtual addresses. */
  vips: z.array(z.string()),
  /** The source address of the last accepted advertisement from another MASTER. null if no other MASTER is known. */
  master: z.string().nullable(),
  advertIntervalMs: z.number(),
  advertsSent: z.number().int(),
  advertsReceived: z.number().int(),
  /** Number of rejected packets, by reason. */
  dropped: z.record(z.string(), z.number().int()),
  /**
   * What the instance is waiting for before it may become MASTER, such as the check that no other host already uses its
   * VIPs. null if it is not waiting.
   */
  waitingFor: z.string().nullable(),
  /** What a MASTER advertises in place of `priority`, as long as it may be cut off from another MASTER. */
  loweredPriority: z.number().int().optional(),
  /**
   * The number of state changes since the VRRP process started. Older agents report neither this field nor `trackers`.
   */
  transitions: z.number().int().default(0),
  /** The states of the instance's trackers. The interface that the instance runs on is not included. */
  trackers: z.array(trackerState).default([]),
  /**
   * The routes of the instance, keyed by their text in the syntax of ip-route(8). Only the MASTER has them. `error`
   * says why it cannot add one. Absent if the instance has no routes.
   */
  routes: z.record(z.string(), z.object({ isPresent: z.boolean(), error: z.string().nullable() })).optional(),
  /** The interface that carries the VIPs with the virtual router MAC address. Absent if no virtual MAC is used. */
  virtualMac: z.object({ interface: z.string(), mac: z.string() }).optional(),
  /**
   * The source address of this director's advertisements. This field and the next two are absent if an older VRRP
   * process is running.
   */
  source: z.string().optional(),
  /** The last accepted advertisement from another router, or null if none was received. */
  lastAdvert: z.object({ source: z.string(), priority: z.number().int(), at: z.number() }).nullable().optional(),
  /** The source address and time of the last rejected packet, for each rejection reason. */
  lastDropped: z.record(z.string(), z.object({ source: z.string(), at: z.number() })).optional(),
  /**
   * Other hosts that already use the instance's VIPs. As an extension to VRRP, a director runs a duplicate address
   * check before it first becomes MASTER, and a conflict puts the instance into FAULT. A conflict for one of the
   * `probingVips` does not change the state. Absent if the VRRP process is from an older release.
   */
  owners: z.array(z.object({ address: z.string(), interface: z.string(), mac: z.string().nullable() })).optional(),
  /**
   * The VIPs that were added to the running instance and that it does not use yet. Their duplicate address check is
   * still running, or has found one of the `owners`. Absent if there are none.
   */
  probingVips: z.array(z.string()).optional(),
  /**
   * The conflicting VRRP routers that advertised this VRID in the last minute. A router conflicts if it is unknown or
   * has different settings.
   */
  strangers: z
    .array(
      z.object({
        source: z.string(),
        /** Whether the sender of the advertisements is a director in the topology or a configured peer. */
        isKnown: z.boolean(),
        version: z.literal([2, 3]),
        priority: z.number().int(),
        addresses: z.array(z.string()),
        since: z.number(),
        at: z.number(),
      }),
    )
    .optional(),
  /** The configured VRRP protocol parameters. Older agents do not report them. */
  speech: protocolParameters.optional(),
  /**
   * The state of HMAC signing for advertisements, an extension to VRRP. null if signing is not used. The state reveals
   * no secrets: it contains only key IDs, which are also sent in every signed advertisement.
   */
  hmac: hmacState.nullable().optional(),
  /**
   * Details of a hand-over (planned failover), present only while it is in progress. The MASTER keeps serving until
   * another director takes over or the deadline passes.
   */
  handingOver: z.object({ since: z.number(), deadline: z.number(), cause: z.string() }).optional(),
  /**
   * The time until which this director, as the old MASTER, still serves its existing connections. The new MASTER
   * forwards the packets of these connections to this director. Present only after a hand-over (planned failover).
   */
  lameDuckUntil: z.number().optional(),
});

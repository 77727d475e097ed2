/** The schema of one VRRP instance in `GET /v1/state`. Times are in epoch ms. */
import { z } from 'zod';
import { VRRP_STATES } from './vrrp-state.ts';

export const trackerState = z.object({
  kind: z.enum(['interface', 'script', 'service', 'file']),
  /** For a file tracker, the path. */
  name: z.string(),
  /** With weight 0, a down tracker puts the instance into FAULT. */
  weight: z.number().int(),
  /** A file tracker is down while the file exists. */
  state: z.enum(['up', 'down', 'unknown']),
  /** Whether the tracker counts as down. A reversed script counts as down while it succeeds. */
  isDown: z.boolean(),
  /** The script's last error, or why the file cannot be checked. */
  error: z.string().nullable(),
});

/**
 * The VRRP parameters that must match between directors. `speakers` lists the VRRP routers. See the VRRP compatibility
 * rules in the config folder.
 */
const protocolParameters = z.object({
  vrid: z.number().int(),
  version: z.literal([2, 3]),
  family: z.literal([4, 6]),
  transport: z.enum(['unicast', 'multicast']),
  group: z.string().nullable(),
  advertIntervalMs: z.number().nullable(),
  secret: z.string().nullable(),
  hmac: z.string().nullable().optional(),
  speakers: z.record(z.string(), z.string().nullable()),
});

const hmacState = z.object({
  /** The configured mode. `off` means that signing is being disabled, while other directors may still sign. */
  mode: z.enum(['receive', 'permissive', 'enforce', 'off']),
  /** ID of the configured key. */
  keyId: z.number().int().nullable(),
  /** ID of the key in use, or null if advertisements are sent unsigned. */
  signsWith: z.number().int().nullable(),
  /** Whether all directors have this configuration, so that it is used for sending. */
  agreed: z.boolean(),
  /** Whether the rotation is complete: the previous settings are no longer accepted. */
  settled: z.boolean(),
  /** When an advertisement with the previous settings was last accepted, or null if never. */
  formerAt: z.number().nullable(),
});

export const instanceState = z.object({
  name: z.string(),
  vrid: z.number().int(),
  version: z.literal([2, 3]),
  interface: z.string(),
  state: z.enum(VRRP_STATES),
  /** When the instance entered this state. */
  since: z.number(),
  /** The cause of the last transition, one sentence. */
  cause: z.string(),
  /** The effective priority. `basePriority` is the configured one. */
  priority: z.number().int(),
  basePriority: z.number().int(),
  /** The instance's virtual addresses. */
  vips: z.array(z.string()),
  /** Source of the last accepted advertisement of another MASTER, or null. */
  master: z.string().nullable(),
  advertIntervalMs: z.number(),
  advertsSent: z.number().int(),
  advertsReceived: z.number().int(),
  /** Number of rejected packets, by reason. */
  dropped: z.record(z.string(), z.number().int()),
  /** What the start gate is waiting for before the instance may become MASTER, or null. */
  waitingFor: z.string().nullable(),
  /** Number of state changes since the VRRP process started. Older agents report neither this nor `trackers`. */
  transitions: z.number().int().default(0),
  /** Trackers other than the instance's own interface. */
  trackers: z.array(trackerState).default([]),
  /** The interface that carries the VIPs with the virtual router MAC address. Absent if no virtual MAC is used. */
  virtualMac: z.object({ interface: z.string(), mac: z.string() }).optional(),
  /**
   * Source address of its own advertisements. This and the next two fields are absent if an older VRRP process is
   * running.
   */
  source: z.string().optional(),
  /** The last accepted advertisement from another router, or null if none was received. */
  lastAdvert: z.object({ source: z.string(), priority: z.number().int(), at: z.number() }).nullable().optional(),
  /** Source and time of the last rejected packet, by reason. */
  lastDropped: z.record(z.string(), z.object({ source: z.string(), at: z.number() })).optional(),
  /**
   * Conflicting hosts that were using its VIPs before it first became MASTER, which causes FAULT. Absent with an older
   * VRRP process.
   */
  owners: z.array(z.object({ address: z.string(), interface: z.string(), mac: z.string().nullable() })).optional(),
  /** Unknown or mismatched VRRP routers that advertised this VRID in the last minute. */
  strangers: z
    .array(
      z.object({
        source: z.string(),
        /** Whether the source is a director in the topology or a configured peer. */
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
   * The HMAC state, or null if advertisements are not signed. Contains only key IDs, which every advertisement shows
   * anyway.
   */
  hmac: hmacState.nullable().optional(),
  /** Present during a hand-over: the MASTER keeps serving until a successor takes over or the deadline passes. */
  handingOver: z.object({ since: z.number(), deadline: z.number(), cause: z.string() }).optional(),
  /** Present after a hand-over: until this time, the old MASTER serves connections that its successor relays to it. */
  lameDuckUntil: z.number().optional(),
});

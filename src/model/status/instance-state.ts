/** What an agent tells of one VRRP instance on its director, in `GET /v1/state`. Times are epoch milliseconds. */
import { z } from 'zod';
import { VRRP_STATES } from './vrrp-state.ts';

export const trackerState = z.object({
  kind: z.enum(['interface', 'script', 'service', 'file']),
  /** Of a file, its path. */
  name: z.string(),
  /** 0: down means FAULT. */
  weight: z.number().int(),
  /** Of a file: down while it exists. */
  state: z.enum(['up', 'down', 'unknown']),
  /** Whether it counts as down: a reversed script does so while it is up. */
  isDown: z.boolean(),
  /** Why a script failed last, or why a file cannot be looked at. */
  error: z.string().nullable(),
});

/** What directors must agree on to understand each other; src/model/config/vrrp-compatibility.ts says what each field means. */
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
  /** As configured; off: signing ends, and others may still sign. */
  mode: z.enum(['receive', 'permissive', 'enforce', 'off']),
  /** The configured key's. */
  keyId: z.number().int().nullable(),
  /** That of the key in use; null: it does not sign. */
  signsWith: z.number().int().nullable(),
  /** All directors have this configuration, so what it says is sent. */
  agreed: z.boolean(),
  /** Nothing that was sent before it is believed any more. */
  settled: z.boolean(),
  /** When such a thing was believed last, or null: never. */
  formerAt: z.number().nullable(),
});

export const instanceState = z.object({
  name: z.string(),
  vrid: z.number().int(),
  version: z.literal([2, 3]),
  interface: z.string(),
  state: z.enum(VRRP_STATES),
  /** When it came into this state. */
  since: z.number(),
  /** The cause of the last transition, one sentence. */
  cause: z.string(),
  /** Priority as sent now, and as configured. */
  priority: z.number().int(),
  basePriority: z.number().int(),
  /** Addresses that this instance moves. */
  vips: z.array(z.string()),
  /** Source of the last accepted advertisement of another MASTER, or null. */
  master: z.string().nullable(),
  advertIntervalMs: z.number(),
  advertsSent: z.number().int(),
  advertsReceived: z.number().int(),
  /** Packets that were not believed, by reason. */
  dropped: z.record(z.string(), z.number().int()),
  /** Why it is not eligible for MASTER yet (start gate), or null. */
  waitingFor: z.string().nullable(),
  /** Changes of state since the VRRP process started. An agent of an earlier release tells neither these nor trackers. */
  transitions: z.number().int().default(0),
  /** What it tracks besides its own interface. */
  trackers: z.array(trackerState).default([]),
  /** The interface that its addresses are on, with the virtual router's own MAC; absent: none. */
  virtualMac: z.object({ interface: z.string(), mac: z.string() }).optional(),
  /** Source of its own advertisements. This and the two below are absent where an older VRRP process runs. */
  source: z.string().optional(),
  /** The last advertisement of another that counted, or null: nobody was heard. */
  lastAdvert: z.object({ source: z.string(), priority: z.number().int(), at: z.number() }).nullable().optional(),
  /** The last packet that was not believed, by reason: who sent it, and when. */
  lastDropped: z.record(z.string(), z.object({ source: z.string(), at: z.number() })).optional(),
  /** Who else has its addresses, found before it served for the first time; the cause of its FAULT. Absent as those above. */
  owners: z.array(z.object({ address: z.string(), interface: z.string(), mac: z.string().nullable() })).optional(),
  /** Who was heard in the last minute to speak for its VRID and is none of us, or is and says something else. */
  strangers: z
    .array(
      z.object({
        source: z.string(),
        /** A director of the topology, or a peer. */
        isKnown: z.boolean(),
        version: z.literal([2, 3]),
        priority: z.number().int(),
        addresses: z.array(z.string()),
        since: z.number(),
        at: z.number(),
      }),
    )
    .optional(),
  /** As it is configured; an agent of an earlier release does not tell. */
  speech: protocolParameters.optional(),
  /** How its advertisements are signed, or null: they are not. Of keys only the numbers, which stand in every advertisement. */
  hmac: hmacState.nullable().optional(),
  /** A MASTER that serves on until another has taken the role, or until the deadline. */
  handingOver: z.object({ since: z.number(), deadline: z.number(), cause: z.string() }).optional(),
  /** It has given the role away, and still serves connections that its successor relays to it. */
  lameDuckUntil: z.number().optional(),
});

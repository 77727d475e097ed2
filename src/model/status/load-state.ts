/** The schemas of a director's load in `GET /v1/state`, and of the samples of `GET /v1/history`. */
import { z } from 'zod';
import { openEnum } from './open-enum.ts';

const dropCounter = z.object({
  /**
   * `receive` and `send` count at an interface, and `queue` in its queueing discipline. `backlog` is the kernel's queue
   * of received packets, and `conntrack` is connection tracking.
   */
  cause: openEnum(['receive', 'send', 'queue', 'backlog', 'conntrack']),
  interface: z.string().optional(),
  /** The kernel's counter. */
  total: z.number(),
  perSecond: z.number(),
});

export const directorLoad = z.object({
  /** The busy share, from 0 to 1, of all cores and of the busiest one. null if it is unknown. */
  cpu: z.object({ cores: z.number().int(), busy: z.number(), busiestCore: z.number() }).nullable(),
  /** A counter that the kernel does not offer is left out. */
  drops: z.array(dropCounter),
  /** The entries of the IPVS connection table, and the size of its hash table. */
  connections: z.object({ entries: z.number().int(), buckets: z.number().int().nullable() }),
  /** null if connection tracking is not loaded. A `limit` of 0 means no limit. */
  conntrack: z.object({ entries: z.number().int(), limit: z.number().int() }).nullable(),
});

export type DirectorLoad = z.infer<typeof directorLoad>;
export type DropCounter = z.infer<typeof dropCounter>;

const sample = z.object({
  at: z.number(),
  /** The new connections and the bytes per second that this director forwards. */
  connections: z.number(),
  bytes: z.number(),
  /** The busy share of the busiest core, and the dropped packets per second. null means unknown. */
  cpu: z.number().nullable(),
  drops: z.number().nullable(),
  /** The share of the cluster's VRRP instances of which this director is MASTER. It is 0 with announced VIPs. */
  held: z.number(),
  /** The number of directors that this one does not hear. */
  silentPeers: z.number().int(),
});

export type HistorySample = z.infer<typeof sample>;

/** A line of the response. The first one has all stored samples. */
export const historyLine = z.object({ samples: z.array(sample) });

/**
 * The messages of a resync, in which a director copies the IPVS connection table of a peer. Each is one line of JSON.
 * The receiver asks for every batch, so that an entry is only milliseconds old when it is loaded.
 *
 * ```
 *   receiver   open ──▶          next ──▶          next ──▶                next ──▶
 *   peer          ◀── offer         ◀── batch  …      ◀── batch with end      ◀── batch of the next pass
 * ```
 *
 * A channel that starts with `ask-mappings` carries source NAT mappings instead, in batches of the type `mappings`.
 *
 * A peer that cannot list its table sends `failure` in place of its reply. Releases before 0.19.0 call that invalid.
 */
import * as z from 'zod/mini';
import { type Infer, integer } from '../../model/config/field-schemas.ts';

/** A batch ends after the page that reaches this many lines. */
export const BATCH_LINES = 600;

const count = integer(0, Number.MAX_SAFE_INTEGER);

export const openSchema = z.object({
  type: z.literal('open'),
  /** Set if the receiver has just started, so that even a BACKUP may know more than it does. */
  hasStarted: z.boolean(),
});

export const openingSchema = z.union([openSchema, z.object({ type: z.literal('ask-mappings') })]);

const address = z.string().check(z.regex(/^([0-9A-F]{8}|([0-9a-f]{4}:){7}[0-9a-f]{4})$/));
const port = integer(0, 65_535);

export const mappingsSchema = z.object({
  type: z.literal('mappings'),
  mappings: z.array(
    z.object({
      protocol: z.literal(['tcp', 'udp']),
      client: address,
      virtual: address,
      destination: address,
      source: address,
      clientPort: port,
      virtualPort: port,
      destinationPort: port,
      sourcePort: port,
    }),
  ),
  isLast: z.boolean(),
});

export const offerSchema = z.object({
  type: z.literal('offer'),
  /** `none`: there is nothing to copy. `current`: the entries are newer than the receiver's. `older`: they may not be. */
  entries: z.literal(['none', 'current', 'older']),
  /** The number of lines in the table, according to its counters. */
  size: count,
  /** The timeouts in the peer's kernel, which can differ from the topology. */
  timeouts: z.object({ tcpMs: count, udpMs: count }),
});
export type Offer = Infer<typeof offerSchema>;

export const failureSchema = z.object({ type: z.literal('failure'), cause: z.string() });

export const nextSchema = z.object({ type: z.literal('next') });

export const batchSchema = z.object({
  type: z.literal('batch'),
  /** Lines of /proc/net/ip_vs_conn or ip_vs_conn_sync. */
  lines: z.array(z.string()),
  /** The number of lines that this pass has read so far, including those that it has left out. */
  listed: count,
  /** Set in the last batch of a pass. `open` counts the open entries, or is null if they changed during the pass. */
  end: z.optional(z.object({ open: z.nullable(count) })),
});
export type Batch = Infer<typeof batchSchema>;

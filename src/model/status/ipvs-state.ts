/** What an agent tells of its kernel's IPVS table, in `GET /v1/state`: the counters are those of `ipvsadm -Ln --stats`. */
import { z } from 'zod';

/** A second, as `ipvsadm -Ln --rate` has them. */
export const rates = z.object({
  connections: z.number(),
  inPackets: z.number(),
  outPackets: z.number(),
  inBytes: z.number(),
  outBytes: z.number(),
});

export const destinationState = z.object({
  /** The realserver's name, or null for an entry that the topology does not know. */
  name: z.string().nullable(),
  address: z.string(),
  port: z.number().int(),
  forward: z.enum(['dr', 'nat', 'tun', 'local']),
  weight: z.number().int(),
  active: z.number().int(),
  inactive: z.number().int(),
  persistent: z.number().int(),
  connections: z.number(),
  inPackets: z.number(),
  outPackets: z.number(),
  inBytes: z.number(),
  outBytes: z.number(),
  /** Absent: all are 0. */
  rates: rates.optional(),
});

export const serviceState = z.object({
  /** The topology's service, or null for a foreign one. */
  name: z.string().nullable(),
  protocol: z.enum(['tcp', 'udp', 'sctp', 'fwm']),
  /** Empty for a firewall mark. */
  address: z.string(),
  port: z.number().int(),
  mark: z.number().int().nullable(),
  scheduler: z.string(),
  flags: z.array(z.string()),
  /** 0: not persistent. */
  persistenceMs: z.number(),
  destinations: z.array(destinationState),
});

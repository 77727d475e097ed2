/** The schema of the kernel's IPVS table in `GET /v1/state`. The counters are those of `ipvsadm -Ln --stats`. */
import { z } from 'zod';
import { openEnum } from './open-enum.ts';

/** Rates per second, as in `ipvsadm -Ln --rate`. */
export const rates = z.object({
  connections: z.number(),
  inPackets: z.number(),
  outPackets: z.number(),
  inBytes: z.number(),
  outBytes: z.number(),
});

export const destinationState = z.object({
  /** The realserver's name, or null for an entry that is not in the topology. */
  name: z.string().nullable(),
  address: z.string(),
  port: z.number().int(),
  forward: openEnum(['dr', 'nat', 'tun', 'local']),
  /** In the operator's numbers, rounded up. With `slow_start`, the kernel can have 10 or 100 times as much. */
  weight: z.number().int(),
  active: z.number().int(),
  inactive: z.number().int(),
  persistent: z.number().int(),
  connections: z.number(),
  inPackets: z.number(),
  outPackets: z.number(),
  inBytes: z.number(),
  outBytes: z.number(),
  /** The traffic rates. Absent if all rates are 0. */
  rates: rates.optional(),
});

const markedListener = z.object({
  protocol: openEnum(['tcp', 'udp', 'sctp']),
  address: z.string(),
  port: z.number().int(),
  lastPort: z.number().int().optional(),
});

export const serviceState = z.object({
  /** The service name, or null for an entry that is not in the topology. */
  name: z.string().nullable(),
  protocol: openEnum(['tcp', 'udp', 'sctp', 'fwm']),
  /** The VIP. Empty for a firewall mark service. */
  address: z.string(),
  port: z.number().int(),
  mark: z.number().int().nullable(),
  /** The packets to which the agent gives the mark. Absent for an external mark, and before release 0.7.0. */
  listen: z.array(markedListener).optional(),
  scheduler: z.string(),
  flags: z.array(z.string()),
  /** The persistence timeout, or 0 if the service is not persistent. */
  persistenceMs: z.number(),
  destinations: z.array(destinationState),
});

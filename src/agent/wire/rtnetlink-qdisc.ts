/** Lists the queueing disciplines of the interfaces (rtnetlink(7), linux/pkt_sched.h). */
import { getU32 } from './host-byte-order.ts';
import { decodeAttributes } from './netlink-attributes.ts';

export const RTM_GETQDISC = 38;

/** struct tcmsg */
const HEADER = { bytes: 20, interfaceIndexAt: 4, parentAt: 12 } as const;
const TC_H_ROOT = 0xffff_ffff;
const TCA_STATS = 3;
/** The offset of `drops` in struct tc_stats. */
const DROPS_AT = 12;

export function encodeQdiscDump(): Uint8Array {
  return new Uint8Array(HEADER.bytes);
}

/**
 * Returns the index of an interface, and the packets that its queue has dropped.
 * @returns undefined unless this is the root queue, whose counter includes those below it
 * @throws MalformedError
 */
export function decodeQueueDrops(payload: Uint8Array): readonly [number, number] | undefined {
  if (payload.length < HEADER.bytes || getU32(payload, HEADER.parentAt) !== TC_H_ROOT) return undefined;
  const stats = decodeAttributes(payload, HEADER.bytes).get(TCA_STATS);
  if (stats === undefined || stats.length < DROPS_AT + 4) return undefined;
  return [getU32(payload, HEADER.interfaceIndexAt), getU32(stats, DROPS_AT)];
}

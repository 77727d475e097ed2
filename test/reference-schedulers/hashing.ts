/** sh and dh: a table of 256 buckets, filled from the list of servers (net/netfilter/ipvs/ip_vs_sh.c, ip_vs_dh.c). */
import { type Algorithm, isAvailableAt, memoryless, type Server } from './scheduler.ts';

/** CONFIG_IP_VS_SH_TAB_BITS and CONFIG_IP_VS_DH_TAB_BITS, at the default that distributions use. */
const TABLE_BITS = 8;
const TABLE_SIZE = 1 << TABLE_BITS;
/** GOLDEN_RATIO_32 of include/linux/hash.h. */
const GOLDEN_RATIO = 0x61c8_8647;

/** hash_32 of include/linux/hash.h, with as many bits as the table has. */
function hash(value: number): number {
  return Math.imul(value, GOLDEN_RATIO) >>> (32 - TABLE_BITS);
}

/** Converts an IPv4 address to a number, with the first byte most significant. */
export function ipv4ToNumber(address: string): number {
  return address.split('.').reduce((sum, byte) => sum * 256 + Number(byte), 0);
}

export interface HashFlags {
  /** Include the source port in the hash. */
  readonly port: boolean;
  /** Reassign the clients of an unavailable server. */
  readonly fallback: boolean;
}

/**
 * sh: each server gets as many consecutive buckets as its weight, repeated until the table is full. A server with
 * weight 0 gets one bucket per round, which refuses connections.
 */
export function sh({ port, fallback }: HashFlags): Algorithm<undefined> {
  return memoryless((servers, { source, sourcePort }) => {
    const table = buildTable(servers, ({ weight }) => Math.max(1, weight));
    const key = hash((port ? sourcePort : 0) + ipv4ToNumber(source));
    const at = (offset: number) => table[(offset + key) % TABLE_SIZE];
    const offsets = [0, ...(fallback ? table.map((_, offset) => offset + key) : [])];
    return offsets.map(at).find((index) => isAvailableAt(servers, index));
  });
}

/** dh: hashes the destination address. The servers share the buckets equally. */
export const dh: Algorithm<undefined> = memoryless((servers, { destination }) => {
  const index = buildTable(servers, () => 1)[hash(ipv4ToNumber(destination))];
  return isAvailableAt(servers, index) ? index : undefined;
});

/** Returns the server index for each bucket. */
function buildTable(servers: readonly Server[], countBuckets: (server: Server) => number): number[] {
  const round = servers.flatMap((server, index) => new Array<number>(countBuckets(server)).fill(index));
  return Array.from({ length: round.length === 0 ? 0 : TABLE_SIZE }, (_, bucket) => round[bucket % round.length] ?? 0);
}

/**
 * Runs the programs that list firewall rules, unless the kernel shows that the rules are unchanged. Starting these
 * programs every few seconds would be half of an idle agent's CPU time.
 */
import { createHash } from 'node:crypto';
import type { Family } from '../../model/address.ts';
import { getU16, getU32, putU32 } from '../wire/host-byte-order.ts';
import { decodeAttributes } from '../wire/netlink-attributes.ts';
import { AF_INET, AF_INET6, IPPROTO_IP, IPPROTO_IPV6, NETLINK_NETFILTER, SOCK_DGRAM } from './linux-abi.ts';
import { NetlinkSocket } from './netlink-socket.ts';
import { loadRawio } from './rawio.ts';
import { type ProgramResult, runProgram } from './run-program.ts';

/** NFT_MSG_GETGEN with an empty nfgenmsg (uapi/linux/netfilter/nf_tables.h). */
const GENERATION_REQUEST = { type: 0x0a10, flags: 0, payload: new Uint8Array(4) };
const NFTA_GEN_ID = 1;

/** The socket options and structures of uapi/linux/netfilter_ipv4/ip_tables.h and its IPv6 twin, in bytes. */
const GET_INFO = { option: 64, bytes: 84, sizeAt: 80 };
const GET_ENTRIES = { option: 65, sizeAt: 32, entriesAt: 40 };
const LEGACY = {
  4: { domain: AF_INET, level: IPPROTO_IP, nextOffsetAt: 90, countersAt: 96 },
  6: { domain: AF_INET6, level: IPPROTO_IPV6, nextOffsetAt: 142, countersAt: 152 },
};
const COUNTERS_BYTES = 16;

/** The last result of each command. */
const listings = new Map<string, { readonly version: string; readonly result: ProgramResult }>();
let nftSocket: NetlinkSocket | undefined;

export function listWithNft(args: readonly string[]): Promise<ProgramResult> {
  return runUnlessUnchanged('nft', args, readNftVersion);
}

/** @param table - must be in use, because reading it would create it */
export function saveLegacyTable(family: Family, program: string, table: string): Promise<ProgramResult> {
  return runUnlessUnchanged(`${program}-save`, ['-t', table], () => readLegacyVersion(family, table));
}

/** @param readVersion - returns a text that changes with the rules, or undefined if the kernel does not tell */
async function runUnlessUnchanged(
  program: string,
  args: readonly string[],
  readVersion: () => string | undefined,
): Promise<ProgramResult> {
  const key = [program, ...args].join(' ');
  const [version, last] = [readVersion(), listings.get(key)];
  if (last !== undefined && last.version === version) return last.result;
  listings.delete(key);
  const result = await runProgram(program, args);
  if (result.status === 0 && version !== undefined && version === readVersion()) listings.set(key, { version, result });
  return result;
}

/** The generation rises with every change of any nftables table. */
function readNftVersion(): string | undefined {
  try {
    nftSocket ??= new NetlinkSocket(loadRawio(), NETLINK_NETFILTER);
    const reply = nftSocket.request(GENERATION_REQUEST, { operation: 'read nftables generation', target: '' });
    return reply && String(decodeAttributes(reply.payload, 4).u32(NFTA_GEN_ID));
  } catch {
    return undefined;
  }
}

/** iptables-legacy has no generation, so this is the hash of the table without its packet counters. */
function readLegacyVersion(family: Family, table: string): string | undefined {
  const entries = readLegacyEntries(family, table);
  if (entries === undefined) return undefined;
  const { nextOffsetAt, countersAt } = LEGACY[family];
  for (let at = 0; at < entries.length; at += getU16(entries, at + nextOffsetAt) || entries.length)
    entries.fill(0, at + countersAt, at + countersAt + COUNTERS_BYTES);
  return createHash('sha256').update(entries).digest('hex');
}

function readLegacyEntries(family: Family, table: string): Uint8Array | undefined {
  const [rawio, { domain, level }] = [loadRawio(), LEGACY[family]];
  const fd = rawio.socket(domain, SOCK_DGRAM, 0);
  if (fd < 0) return undefined;
  try {
    const info = Buffer.alloc(GET_INFO.bytes);
    info.write(table);
    if (rawio.getsockopt(fd, level, GET_INFO.option, info) < 0) return undefined;
    const size = getU32(info, GET_INFO.sizeAt);
    const reply = Buffer.alloc(GET_ENTRIES.entriesAt + size);
    reply.write(table);
    putU32(reply, GET_ENTRIES.sizeAt, size);
    return rawio.getsockopt(fd, level, GET_ENTRIES.option, reply) < 0
      ? undefined
      : reply.subarray(GET_ENTRIES.entriesAt);
  } finally {
    rawio.close(fd);
  }
}

/**
 * mh: Maglev hashing (net/netfilter/ipvs/ip_vs_mh.c; the algorithm: Eisenbud et al., "Maglev: A Fast and Reliable Software
 * Network Load Balancer", NSDI 2016, section 3.4).
 */
import { type HashFlags, ipv4ToNumber } from './hashing.ts';
import { type Algorithm, isAvailableAt, memoryless, type Server } from './scheduler.ts';
import { sipHash13 } from './siphash.ts';

/**
 * The fifth prime in the kernel's list, selected by CONFIG_IP_VS_MH_TAB_INDEX = 12, the default that distributions use.
 */
const TABLE_SIZE = 4093;
/** Half of CONFIG_IP_VS_MH_TAB_INDEX. Weights are scaled down to this many bits. */
const WEIGHT_BITS = 6;
/** The kernel's two hash keys. Each value fills both halves of its key. */
const FIRST_KEY = 2_654_435_761n;
const SECOND_KEY = 2_654_446_892n;

export function mh({ port, fallback }: HashFlags): Algorithm<undefined> {
  const tables = new Map<string, readonly number[]>();
  return memoryless((servers, { source, sourcePort }) => {
    const cacheKey = JSON.stringify(servers.map(({ address, port, ...rest }) => [address, port, getLastWeight(rest)]));
    const table = tables.get(cacheKey) ?? populate(servers);
    tables.set(cacheKey, table);
    const sum = ipv4ToNumber(source) + (port ? sourcePort : 0);
    const start = hash(sum, FIRST_KEY) % TABLE_SIZE;
    for (let offset = -1; offset < (fallback ? TABLE_SIZE : 0); offset += 1) {
      // Try the client's own slot first. Fallback then hashes each following offset.
      const slot = offset < 0 ? start : hash(sum + ((start + offset) % TABLE_SIZE), FIRST_KEY) % TABLE_SIZE;
      const index = table[slot];
      if (isAvailableAt(servers, index)) return index;
    }
    return undefined;
  });
}

/**
 * Builds the lookup table. In each round, every server claims as many free slots from its permutation as its scaled
 * weight.
 */
function populate(servers: readonly Server[]): number[] {
  const table: (number | undefined)[] = new Array(TABLE_SIZE).fill(undefined);
  const permutations = servers.map(createPermutation);
  const turns = scaleWeights(servers.map(getLastWeight));
  let free = turns.some((count) => count > 0) ? TABLE_SIZE : 0;
  while (free > 0) {
    for (const [index, count] of turns.entries()) {
      for (let turn = 0; turn < count && free > 0; turn += 1, free -= 1) {
        let slot = permutations[index]?.() ?? 0;
        while (table[slot] !== undefined) slot = permutations[index]?.() ?? 0;
        table[slot] = index;
      }
    }
  }
  return table.flatMap((index) => (index === undefined ? [] : [index]));
}

/** Returns a function that yields the server's preferred slots in order. */
function createPermutation({ address, port }: Server): () => number {
  const sum = ipv4ToNumber(address) + port;
  const skip = (hash(sum, SECOND_KEY) % (TABLE_SIZE - 1)) + 1;
  let next = hash(sum, FIRST_KEY) % TABLE_SIZE;
  return () => {
    const slot = next;
    next = (next + skip) % TABLE_SIZE;
    return slot;
  };
}

/**
 * Divides the weights by their greatest common divisor and shifts them until the highest fits in six bits. A non-zero
 * weight stays at least 1.
 */
function scaleWeights(weights: readonly number[]): number[] {
  const divisor = weights.reduce(gcd, 0);
  if (divisor === 0) return weights.map(() => 0);
  const shift = Math.max(0, Math.floor(Math.log2(Math.max(...weights) / divisor)) + 1 - WEIGHT_BITS);
  return weights.map((weight) => (weight === 0 ? 0 : Math.max(1, (weight / divisor) >> shift)));
}

function getLastWeight({ weight, lastWeight = weight }: Pick<Server, 'weight' | 'lastWeight'>): number {
  return weight > 0 ? weight : lastWeight;
}

/** Hashes the sum as an unsigned 32-bit little-endian number, like hsiphash of four bytes on a 64-bit kernel. */
function hash(sum: number, key: bigint): number {
  const bytes = new Uint8Array(4);
  new DataView(bytes.buffer).setUint32(0, sum % 2 ** 32, true);
  return Number(BigInt.asUintN(32, sipHash13(bytes, [key, key])));
}

function gcd(a: number, b: number): number {
  return b === 0 ? a : gcd(b, a % b);
}

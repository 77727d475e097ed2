/**
 * lblc and lblcr: traffic to one destination address stays on one server or set of servers
 * (net/netfilter/ipvs/ip_vs_lblc.c, ip_vs_lblcr.c).
 */
import { findLeastLoaded } from './least-connection.ts';
import type { Algorithm, Server } from './scheduler.ts';

/**
 * Server indexes by destination address. Expiry is not modelled: kernel entries last at least six minutes, longer than
 * any test.
 */
type ByDestination<Entry> = Readonly<Record<string, Entry>>;

/**
 * A server is overloaded if its connections exceed its weight while some server has fewer than half of its own weight.
 */
function isOverloaded(server: Server, servers: readonly Server[]): boolean {
  return server.active > server.weight && servers.some(({ active, weight }) => active * 2 < weight);
}

/**
 * lblc: reuses the destination's server unless it is quiesced or overloaded. Otherwise selects one by wlc and caches
 * it.
 */
export const lblc: Algorithm<ByDestination<number>> = {
  initialMemory: {},
  choose(memory, servers, { destination }) {
    const cached = memory[destination];
    const server = cached === undefined ? undefined : servers[cached];
    if (server !== undefined && server.weight > 0 && !isOverloaded(server, servers)) return { chosen: cached, memory };
    const chosen = findLeastLoaded(servers);
    return { chosen, memory: chosen === undefined ? memory : { ...memory, [destination]: chosen } };
  },
};

/**
 * lblcr: selects by wlc from the destination's server set. If the best member is overloaded, adds another server to the
 * set.
 */
export const lblcr: Algorithm<ByDestination<readonly number[]>> = {
  initialMemory: {},
  choose(memory, servers, { destination }) {
    const set = memory[destination] ?? [];
    const cached = findLeastLoadedInSet(servers, set);
    const server = cached === undefined ? undefined : servers[cached];
    if (server !== undefined && !isOverloaded(server, servers)) return { chosen: cached, memory };
    const chosen = findLeastLoaded(servers);
    if (chosen === undefined) return { chosen, memory };
    const joined = set.includes(chosen) ? set : [chosen, ...set];
    return { chosen, memory: { ...memory, [destination]: joined } };
  },
};

/** The newest member is first in the set, so it wins ties. */
function findLeastLoadedInSet(servers: readonly Server[], set: readonly number[]): number | undefined {
  const members = set.flatMap((index) => servers[index] ?? []);
  const position = findLeastLoaded(members);
  return position === undefined ? undefined : set[position];
}

/** lblc and lblcr: what goes to one destination address stays on one server, or a set (net/netfilter/ipvs/ip_vs_lblc.c, ip_vs_lblcr.c). */
import { findLeastLoaded } from './least-connection.ts';
import type { Algorithm, Server } from './scheduler.ts';

/** Servers of a destination address, as indexes. An entry lives six minutes at the least, longer than anything compared here. */
type ByDestination<Entry> = Readonly<Record<string, Entry>>;

/** More connections than its weight, while another has fewer than half of its own weight. */
function isOverloaded(server: Server, servers: readonly Server[]): boolean {
  return server.active > server.weight && servers.some(({ active, weight }) => active * 2 < weight);
}

/** lblc: the server that the address had before, unless it is quiesced or overloaded; else by wlc, and remembered. */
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

/** lblcr: by wlc among the servers that the address had before; when the best of them is overloaded, another joins them. */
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

/** The newest member is first, so ties are its. */
function findLeastLoadedInSet(servers: readonly Server[], set: readonly number[]): number | undefined {
  const members = set.flatMap((index) => servers[index] ?? []);
  const position = findLeastLoaded(members);
  return position === undefined ? undefined : set[position];
}

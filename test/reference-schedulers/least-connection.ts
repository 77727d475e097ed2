/** lc, wlc, sed and nq: by the number of connections (net/netfilter/ipvs/ip_vs_lc.c, ip_vs_wlc.c, ip_vs_sed.c, ip_vs_nq.c). */
import { type Algorithm, findBest, isAvailable, memoryless, type Server } from './scheduler.ts';

/** An active connection counts as 256 inactive ones (ip_vs_dest_conn_overhead in include/net/ip_vs.h). */
function overhead({ active, inactive }: Server): number {
  return active * 256 + inactive;
}

/** Compares load per weight. Like the kernel, it cross-multiplies instead of dividing. */
function byLoadPerWeight(load: (server: Server) => number): (server: Server, best: Server) => boolean {
  return (server, best) => load(server) * best.weight < load(best) * server.weight;
}

/** Returns the index of the weighted least-connection server among the members. Used by wlc, lblc and lblcr. */
export function findLeastLoaded(
  servers: readonly Server[],
  isMember: (index: number) => boolean = () => true,
): number | undefined {
  return findBest(servers, (server, index) => isMember(index) && isAvailable(server), byLoadPerWeight(overhead));
}

/** lc: the lowest overhead. Weights above 0 are ignored. */
export const lc: Algorithm<undefined> = memoryless((servers) =>
  findBest(servers, isAvailable, (server, best) => overhead(server) < overhead(best)),
);

/** wlc: the lowest overhead per weight. */
export const wlc: Algorithm<undefined> = memoryless((servers) => findLeastLoaded(servers));

/** The expected delay includes the new connection: (active + 1) / weight. */
const countWithNewConnection = ({ active }: Server): number => active + 1;

/** sed: the shortest expected delay; connections that are not established do not count. */
export const sed: Algorithm<undefined> = memoryless((servers) =>
  findBest(servers, isAvailable, byLoadPerWeight(countWithNewConnection)),
);

/** nq: the first idle server, otherwise the same as sed. */
export const nq: Algorithm<undefined> = memoryless((servers) => {
  const idle = servers.findIndex((server) => isAvailable(server) && server.active === 0);
  return idle >= 0 ? idle : findBest(servers, isAvailable, byLoadPerWeight(countWithNewConnection));
});

/** fo and ovf: the greatest weight comes first (net/netfilter/ipvs/ip_vs_fo.c, ip_vs_ovf.c). */
import { type Algorithm, findBest, isAvailable, memoryless, type Server } from './scheduler.ts';

const isHeavier = (server: Server, best: Server): boolean => server.weight > best.weight;

/** fo: all go to the greatest weight that is available. */
export const fo: Algorithm<undefined> = memoryless((servers) => findBest(servers, isAvailable, isHeavier));

/** ovf: to the greatest weight, until it has more active connections than its weight; then to the next. */
export const ovf: Algorithm<undefined> = memoryless((servers) =>
  findBest(servers, (server) => isAvailable(server) && server.active <= server.weight, isHeavier),
);

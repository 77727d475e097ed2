/** fo and ovf: prefer the highest weight (net/netfilter/ipvs/ip_vs_fo.c, ip_vs_ovf.c). */
import { type Algorithm, findBest, isAvailable, memoryless, type Server } from './scheduler.ts';

const isHeavier = (server: Server, best: Server): boolean => server.weight > best.weight;

/** fo: the available server with the highest weight. */
export const fo: Algorithm<undefined> = memoryless((servers) => findBest(servers, isAvailable, isHeavier));

/** ovf: the server with the highest weight whose active connections do not exceed its weight. */
export const ovf: Algorithm<undefined> = memoryless((servers) =>
  findBest(servers, (server) => isAvailable(server) && server.active <= server.weight, isHeavier),
);

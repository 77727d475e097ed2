/**
 * Pure reference implementations of the kernel's IPVS schedulers, which the lab tests compare with real traffic. Each
 * family has one file, which names the kernel source that defines it.
 */

/** The fields of an IPVS destination (struct ip_vs_dest) that schedulers read. */
export interface Server {
  readonly name: string;
  readonly address: string;
  readonly port: number;
  /** 0 means that the server is quiesced. */
  readonly weight: number;
  /** The last non-zero weight, which mh uses to build its table. Defaults to `weight`. */
  readonly lastWeight?: number;
  /** Connections that are established. */
  readonly active: number;
  /** Connections in any other state. */
  readonly inactive: number;
  /** Set when the server reaches its upper connection threshold, and cleared when it falls to the lower one. */
  readonly isOverloaded: boolean;
}

/** The first packet of a connection. */
export interface Packet {
  readonly source: string;
  readonly sourcePort: number;
  readonly destination: string;
}

/** A scheduler. `Memory` is the state that it keeps between connections. */
export interface Algorithm<Memory> {
  readonly initialMemory: Memory;
  /**
   * Selects a server for a new connection.
   * @param servers - in the kernel's order
   * @returns the server's index (undefined if the connection is refused) and the new state
   */
  choose(
    memory: Memory,
    servers: readonly Server[],
    packet: Packet,
  ): { readonly chosen: number | undefined; readonly memory: Memory };
}

/** Builds a stateless scheduler. */
export function memoryless(
  choose: (servers: readonly Server[], packet: Packet) => number | undefined,
): Algorithm<undefined> {
  return {
    initialMemory: undefined,
    choose: (_memory, servers, packet) => ({ chosen: choose(servers, packet), memory: undefined }),
  };
}

/** Returns whether the server accepts new connections. */
export function isAvailable({ weight, isOverloaded }: Server): boolean {
  return weight > 0 && !isOverloaded;
}

/** Returns whether the server at `index` exists and is available. */
export function isAvailableAt(servers: readonly Server[], index: number | undefined): boolean {
  const server = index === undefined ? undefined : servers[index];
  return server !== undefined && isAvailable(server);
}

/** Returns the index of the candidate that is lowest according to `isLess`. The first one in the list wins ties. */
export function findBest(
  servers: readonly Server[],
  isCandidate: (server: Server, index: number) => boolean,
  isLess: (server: Server, best: Server) => boolean,
): number | undefined {
  let best: number | undefined;
  for (const [index, server] of servers.entries()) {
    if (!isCandidate(server, index)) continue;
    const leader = best === undefined ? undefined : servers[best];
    if (leader === undefined || isLess(server, leader)) best = index;
  }
  return best;
}

/** Returns the name of the server selected for each packet, or `refused`. All connections stay established. */
export function simulate<Memory>(
  algorithm: Algorithm<Memory>,
  servers: readonly Server[],
  packets: readonly Packet[],
): string[] {
  let memory = algorithm.initialMemory;
  let now = servers;
  return packets.map((packet) => {
    const step = algorithm.choose(memory, now, packet);
    memory = step.memory;
    now = now.map((server, index) => (index === step.chosen ? { ...server, active: server.active + 1 } : server));
    return step.chosen === undefined ? 'refused' : (now[step.chosen]?.name ?? 'refused');
  });
}

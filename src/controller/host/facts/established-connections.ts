/**
 * Reads a director's established TCP connections to the given VIPs and ports from /proc/net/ip_vs_conn (ip_vs_conn.c).
 */

import type { Address } from '../../../model/address.ts';
import { CLOSED_TCP_STATES, parseConnectionLine, toKernelAddress } from '../../../model/ipvs-connection.ts';
import { buildTableSearch } from './connection-table.ts';
import type { Fact } from './host-fact-interface.ts';
import { parseGrepOutput } from './limited-grep.ts';

export interface EstablishedConnections {
  /** The address to which IPVS forwards each connection, in the hexadecimal notation of /proc/net/ip_vs_conn. */
  readonly connections: ReadonlyMap<string, string>;
  /** False if the table is too large, too slow or unreadable. */
  readonly isWhole: boolean;
}

/** An address and port that clients connect to. */
export interface Endpoint {
  readonly address: Address;
  /** The port number. 0 matches any port. */
  readonly port: number;
  /** The end of a port range that starts at `port`. */
  readonly lastPort?: number | undefined;
}

export interface EstablishedQuery {
  /** The addresses and ports whose connections are read. The list must not be empty. */
  readonly listeners: readonly Endpoint[];
  /** Entries of another director's result. They are listed too if they are closed here and have the same destination. */
  readonly evenIfClosed?: EstablishedConnections['connections'] | undefined;
}

const MAX_SECONDS = 4;

/** Reads the established connections. They are filtered on the host, so that unrelated entries are not transferred. */
export const establishedFact: Fact<EstablishedQuery, EstablishedConnections> = {
  name: 'connections',
  script({ listeners, evenIfClosed = [] }) {
    const established = `[0-9A-Fa-f:]+ [0-9A-F]+ (${listeners.map(toKernelEndpointPattern).join('|')}) .* ESTABLISHED`;
    const named = [...evenIfClosed].map((entry) => entry.join(' ')).join('|');
    const pattern = `^TCP +(${established}${named && `|(${named}) [0-9A-F]+ (${CLOSED_TCP_STATES.join('|')})`}) `;
    return buildTableSearch(pattern, MAX_SECONDS);
  },
  parse(printed) {
    const { items, isWhole } = parseGrepOutput(printed, parseConnection);
    return { connections: new Map(items), isWhole };
  },
};

function parseConnection(line: string): [string, string] | undefined {
  const entry = parseConnectionLine(line);
  if (entry === undefined) return undefined;
  const { client, clientPort, virtual, virtualPort, destination } = entry;
  return [`${client} ${toHexPort(clientPort)} ${virtual} ${toHexPort(virtualPort)}`, destination];
}

function toKernelEndpointPattern(endpoint: Endpoint): string {
  return `${toKernelAddress(endpoint.address)} ${toHexPortPattern(endpoint)}`;
}

/** Returns an extended regular expression for the ports, as the files in /proc/net print them. */
export function toHexPortPattern({ port, lastPort }: Endpoint): string {
  if (port === 0) return '[0-9A-F]+';
  return lastPort === undefined ? toHexPort(port) : `(${listRangePatterns(port, lastPort).join('|')})`;
}

function toHexPort(port: number): string {
  return port.toString(16).toUpperCase().padStart(4, '0');
}

/** Covers a port range with hexadecimal prefixes, such as `753.` for the 16 ports from 30000. */
function listRangePatterns(first: number, last: number): string[] {
  if (first > last) return [];
  const digits = [3, 2, 1].find((count) => first % 16 ** count === 0 && first + 16 ** count - 1 <= last) ?? 0;
  return [
    toHexPort(first)
      .slice(0, 4 - digits)
      .padEnd(4, '.'),
    ...listRangePatterns(first + 16 ** digits, last),
  ];
}

/**
 * Returns the connections of the old MASTER that IPVS connection sync has not yet copied to the new MASTER. After a
 * planned failover, the new MASTER passes packets of unknown connections back to the old MASTER. An entry that points
 * to one of the old MASTER's `addresses` therefore does not count as copied, unless the old MASTER is itself the
 * realserver of that connection. The old MASTER's own probes do not count, because they never reach the new MASTER.
 */
export function findUnsyncedConnections(
  successor: EstablishedConnections,
  old: EstablishedConnections,
  addresses: readonly Address[],
): string[] {
  const own = new Set(addresses.map(toKernelAddress));
  return [...old.connections.keys()].filter((key) => {
    if (own.has(key.slice(0, key.indexOf(' ')))) return false;
    const destination = successor.connections.get(key);
    return destination === undefined || (own.has(destination) && old.connections.get(key) !== destination);
  });
}

/** TCP connections that a director's IPVS has as established, of given listeners; from /proc/net/ip_vs_conn (ip_vs_conn.c). */
import { type Address, addressToBytes, getFamily } from '../../../model/address.ts';
import { type Fact, splitNonEmptyLines } from './fact.ts';

export interface EstablishedConnections {
  /** Client and listener, as the kernel writes them → where its packets go, as the kernel writes it. */
  readonly connections: ReadonlyMap<string, string>;
  /** Whether all were told: of very many the transport brings only a part. */
  readonly isWhole: boolean;
}

/** Where clients connect to. */
export interface Endpoint {
  readonly address: Address;
  /** 0: any. */
  readonly port: number;
}

export interface EstablishedQuery {
  /** At least one. */
  readonly listeners: readonly Endpoint[];
}

/** Costs a fork; what is not asked for does not leave the host. */
export const establishedFact: Fact<EstablishedQuery, EstablishedConnections> = {
  name: 'connections',
  script({ listeners }) {
    const pattern = `^TCP +[0-9A-Fa-f:]+ [0-9A-F]+ (${listeners.map(toKernelEndpointPattern).join('|')}) .* ESTABLISHED `;
    return `[ ! -r /proc/net/ip_vs_conn ] || grep -E '${pattern}' /proc/net/ip_vs_conn || :
echo end`;
  },
  parse(printed) {
    const lines = splitNonEmptyLines(printed);
    return { connections: new Map(lines.flatMap(parseConnection)), isWhole: lines.at(-1) === 'end' };
  },
};

function parseConnection(line: string): [string, string][] {
  const [, client, listener, destination = ''] =
    /^TCP +([0-9A-Fa-f:]+ [0-9A-F]+) ([0-9A-Fa-f:]+ [0-9A-F]+) ([0-9A-Fa-f:]+) /.exec(line) ?? [];
  return client === undefined || listener === undefined ? [] : [[`${client} ${listener}`, destination]];
}

function toKernelEndpointPattern({ address, port }: Endpoint): string {
  const hex = port.toString(16).toUpperCase().padStart(4, '0');
  return `${toKernelAddress(address)} ${port === 0 ? '[0-9A-F]+' : hex}`;
}

/** As the kernel prints addresses there: `0A4D0164`, `2001:0db8:0000:…`. */
export function toKernelAddress(address: Address): string {
  const hex = [...addressToBytes(address)].map((byte) => byte.toString(16).padStart(2, '0')).join('');
  return getFamily(address) === 4 ? hex.toUpperCase() : (hex.match(/.{4}/g) ?? []).join(':');
}

/** Connections of the old MASTER that its successor does not know, or still sends to it (whose addresses these are). */
export function findUnsyncedConnections(
  successor: EstablishedConnections,
  old: EstablishedConnections,
  addresses: readonly Address[],
): string[] {
  const relayed = new Set(addresses.map(toKernelAddress));
  return [...old.connections.keys()].filter((key) => {
    const destination = successor.connections.get(key);
    return destination === undefined || relayed.has(destination);
  });
}

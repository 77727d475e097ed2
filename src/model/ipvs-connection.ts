/** Parses the lines of /proc/net/ip_vs_conn and ip_vs_conn_sync (net/netfilter/ipvs/ip_vs_conn.c). */
import { type Address, addressFromBytes, addressToBytes, getFamily } from './address.ts';

export interface ConnectionEntry {
  /** `tcp`, `udp` or `sctp`. The persistence template of a firewall mark service has `ip`. */
  readonly protocol: string;
  readonly client: Address;
  /** 0 in a persistence template. */
  readonly clientPort: number;
  readonly virtual: Address;
  readonly virtualPort: number;
  readonly destination: Address;
  readonly destinationPort: number;
  /** The kernel's name of the state, such as `ESTABLISHED`. */
  readonly state: string;
  /** Set if connection sync created the entry. Only ip_vs_conn_sync shows this. */
  readonly isSynced?: true;
  /** Each packet of the connection restarts this timer. */
  readonly expiresInSeconds: number;
}

/** The states of a TCP entry after a FIN or a reset. */
export const CLOSED_TCP_STATES: readonly string[] = ['FIN_WAIT', 'TIME_WAIT', 'CLOSE', 'CLOSE_WAIT', 'LAST_ACK'];

const ENDPOINT = '([0-9A-F]{8}|(?:[0-9a-f]{4}:){7}[0-9a-f]{4}) ([0-9A-F]{4})';
const ENTRY = new RegExp(String.raw`^(\w+) +${ENDPOINT} ${ENDPOINT} ${ENDPOINT} (\S+) +(?:(LOCAL|SYNC) +)?(\d+)`);

/** An entry whose addresses are still in the kernel's notation, which is much faster for a whole table. */
export interface ConnectionLine extends Omit<ConnectionEntry, 'client' | 'virtual' | 'destination'> {
  readonly client: string;
  readonly virtual: string;
  readonly destination: string;
}

/** Returns undefined for the header line. */
export function parseConnectionLine(line: string): ConnectionLine | undefined {
  const match = ENTRY.exec(line);
  if (match === null) return undefined;
  const [, protocol = '', client = '', clientPort = '', virtual = '', virtualPort = '', ...rest] = match;
  const [destination = '', destinationPort = '', state = '', origin, expires] = rest;
  const entry = {
    protocol: protocol.toLowerCase(),
    client,
    clientPort: Number.parseInt(clientPort, 16),
    virtual,
    virtualPort: Number.parseInt(virtualPort, 16),
    destination,
    destinationPort: Number.parseInt(destinationPort, 16),
    state,
    expiresInSeconds: Number(expires),
  };
  return origin === 'SYNC' ? { ...entry, isSynced: true } : entry;
}

/** Returns undefined for the header line. */
export function parseConnectionEntry(line: string): ConnectionEntry | undefined {
  const entry = parseConnectionLine(line);
  return entry && toConnectionEntry(entry);
}

export function toConnectionEntry(entry: ConnectionLine): ConnectionEntry {
  const [client, virtual] = [parseKernelAddress(entry.client), parseKernelAddress(entry.virtual)];
  return { ...entry, client, virtual, destination: parseKernelAddress(entry.destination) };
}

/** Before Linux 4.19, a template has the first state of its protocol. */
export function isTemplate({ clientPort, state }: ConnectionLine): boolean {
  return clientPort === 0 && ['NONE', 'ASSURED', 'UDP'].includes(state);
}

export type ConnectionId = Pick<ConnectionLine, 'protocol' | 'client' | 'clientPort' | 'virtual' | 'virtualPort'>;

/** Returns the values by which the kernel looks up the entry. */
export function getConnectionKey({ protocol, client, clientPort, virtual, virtualPort }: ConnectionId): string {
  return `${protocol} ${client} ${clientPort} ${virtual} ${virtualPort}`;
}

/** Formats an address as in those files: `0A4D0164`, `2001:0db8:0000:…`. */
export function toKernelAddress(address: Address): string {
  const hex = [...addressToBytes(address)].map((byte) => byte.toString(16).padStart(2, '0')).join('');
  return getFamily(address) === 4 ? hex.toUpperCase() : (hex.match(/.{4}/g) ?? []).join(':');
}

export function parseKernelAddress(text: string): Address {
  return addressFromBytes(Uint8Array.from(text.match(/\w\w/g) ?? [], (byte) => Number.parseInt(byte, 16)));
}

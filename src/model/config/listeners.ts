/** Formats and compares listeners. A listener accepts one port, a range of ports, or every port (port 0). */
import { type Family, formatEndpoint, getFamily } from '../address.ts';
import type { Listener } from './listen-address-schema.ts';
import type { ServiceConfig } from './virtual-service.ts';

export type Ports = Pick<Listener, 'port' | 'lastPort'>;

/** Returns `80`, or `30000-30999` for a range. */
export function formatPorts({ port, lastPort }: Ports, separator = '-'): string {
  return lastPort === undefined ? `${port}` : `${port}${separator}${lastPort}`;
}

/** Returns `192.0.2.100:80` or `[2001:db8::1]:30000-30999`. */
export function formatListenAddress({ address, port, lastPort }: Ports & { readonly address: string }): string {
  return `${formatEndpoint(address, port)}${lastPort === undefined ? '' : `-${lastPort}`}`;
}

export function acceptsPort({ port, lastPort = port }: Ports, candidate: number): boolean {
  return port === 0 || (candidate >= port && candidate <= lastPort);
}

export function hasSeveralPorts({ port, lastPort }: Ports): boolean {
  return port === 0 || lastPort !== undefined;
}

/**
 * Whether two listeners claim the same packets. One port beside port 0 is no conflict, because the kernel prefers the
 * service with the exact port.
 */
export function areOverlapping(left: Listener, right: Listener): boolean {
  if (left.address !== right.address || left.protocol !== right.protocol) return false;
  if (left.lastPort === undefined && right.lastPort === undefined) return left.port === right.port;
  return acceptsPort(left, right.port) || acceptsPort(right, left.port);
}

/** Returns the address family of a service. Only a service on an external mark can be without listeners. */
export function getServiceFamily({
  listen: [first],
  externalMark,
}: Pick<ServiceConfig, 'listen' | 'externalMark'>): Family {
  return first === undefined ? (externalMark?.family ?? 4) : getFamily(first.address);
}

/**
 * Whether a new MASTER can pass the service's connections to the old MASTER after a hand-over. NAT replies would not
 * return there, and the rules for the relay would overwrite a mark that another program sets.
 */
export function canRelayConnections({ mode, externalMark }: Pick<ServiceConfig, 'mode' | 'externalMark'>): boolean {
  return mode !== 'nat' && externalMark === undefined;
}

/** Compares listeners. A listener accepts one port, a range of ports, or every port (port 0). */
import { type Family, getFamily, type Ports } from '../address.ts';
import type { Listener } from './listen-address-schema.ts';
import type { ServiceConfig } from './virtual-service.ts';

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

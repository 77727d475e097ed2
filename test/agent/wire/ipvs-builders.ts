/** Builds IPVS services and destinations for tests, with defaults for everything that a test does not set. */

import type { Address } from '../../../src/model/address.ts';
import type { IpvsDestination, IpvsService, ServiceId } from '../../../src/model/table/ipvs.ts';

export function buildIpvsService(id: ServiceId, rest: Partial<IpvsService> = {}): IpvsService {
  const plain = { onePacket: false, schedulerFallback: false, schedulerPort: false, persistence: null };
  return { id, scheduler: 'rr', ...plain, ...rest };
}

export function buildIpvsDestination(
  address: string,
  port: number,
  rest: Partial<IpvsDestination> = {},
): IpvsDestination {
  const plain = { weight: 1, upperThreshold: 0, lowerThreshold: 0, tunnel: null };
  return { address: address as Address, port, forward: 'dr', ...plain, ...rest };
}

/** The types that the rules for a realserver's routes share. */
import type { Address } from '../../../model/address.ts';
import type { DestinationConfig, ServiceConfig } from '../../../model/config/virtual-service.ts';
import type { RouteLookup } from '../../host/facts/network.ts';
import type { RouteQuery, RoutingFacts } from '../../host/facts/route-lookup.ts';
import type { PathProblem } from './path-finding.ts';
import type { PublishedPort } from './path-published-ports.ts';

/** One listener of a service on one realserver, with the kernel's routes for it. */
export interface RealserverPath {
  readonly service: ServiceConfig;
  readonly destination: DestinationConfig;
  readonly vip: Address;
  readonly client: Address;
  /** The source address of the answer: the VIP, or with NAT the RIP. */
  readonly source: Address;
  /** What the kernel knows about an answer when it routes it. */
  readonly answerQuery: Omit<RouteQuery, 'to'>;
  /** Set if a NAT rule of the realserver passes the requests on. */
  readonly published?: PublishedPort;
  /** The interface on which requests arrive, and the interface of the RIP. They differ with a tunnel. */
  readonly arrival: string;
  readonly ripDevice: string;
  readonly routing: RoutingFacts;
  readonly isAccepted: boolean;
  readonly answer: RouteLookup | null;
}

export type RouteFault = Omit<PathProblem, 'severity'> & {
  /** A `doubtful` fault may affect no actual client. With `unknown`, lvsctl cannot follow the route. */
  readonly certainty: 'certain' | 'doubtful' | 'unknown';
};

export function describeRoute({ via, device }: RouteLookup): string {
  return via === null ? `directly on ${device}` : `via ${via} on ${device}`;
}

/** Converts the ports of a listener to those of the traffic that a firewall must accept. */
import type { Ports } from '../../../model/address.ts';
import type { InboundTraffic } from './desired-host.ts';

export function toTrafficPorts({ port, lastPort }: Ports): Pick<InboundTraffic, 'port' | 'lastPort'> {
  return { port: port === 0 ? null : port, ...(lastPort !== undefined && { lastPort }) };
}

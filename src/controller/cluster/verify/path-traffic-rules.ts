/** The rule of the path verification that finds NAT rules in front of IPVS on a director. */
import { ALL_RULES, firewallFact } from '../../host/facts/firewall.ts';
import { routingFact } from '../../host/facts/route-lookup.ts';
import { CAPTURE_FIX, describeCapture, findCapture } from '../../host/operations/captured-traffic.ts';
import { findAddressOnLink, findHeldVip, type PathContext, type PathProblem } from './path-finding.ts';

/** Reports NAT rules that take a service's requests. A probe cannot find them, because it starts on the director. */
export async function findCapturedTraffic({ director, services, hosts }: PathContext): Promise<PathProblem[]> {
  const [{ natTables: tables }, { addresses }] = await Promise.all([
    hosts.read(director, firewallFact, ALL_RULES),
    hosts.read(director, routingFact, null),
  ]);
  return services.flatMap(({ name, listen }) =>
    listen.flatMap((listener): PathProblem[] => {
      const arrival = findHeldVip(addresses, listener.address) ?? findAddressOnLink(addresses, listener.address);
      const request = { ...listener, device: arrival?.device };
      const capture = findCapture(tables, request);
      if (capture === undefined) return [];
      const severity = capture.isCertain ? 'failure' : 'warning';
      const message = `on ${director}, ${describeCapture(capture, request)}`;
      return [{ code: 'path.traffic_captured', severity, service: name, message, hints: [CAPTURE_FIX] }];
    }),
  );
}

/**
 * Checks whether `lvsctl apply` can safely skip an unreachable realserver. Skipping is safe for the services that the
 * realserver already serves. It is unsafe for a new service, because the realserver lacks the VIP or the route for NAT
 * replies and would drop the traffic. Health checks would not detect the problem, because they connect to the RIP.
 */
import type { DesiredHost, ServedListener } from '../desired/desired-host.ts';
import type { HostFacts } from '../facts/host-facts.ts';

/**
 * Returns the services for which a director would start sending traffic to this realserver.
 * @param directors - the current state of all reachable directors
 */
export function listUnpreparedServices({ host, serves }: DesiredHost, directors: readonly HostFacts[]): string[] {
  const newListeners = serves.filter(
    (serve) => !directors.every((director) => isAlreadyForwarded(host, serve, director)),
  );
  return [...new Set(newListeners.map(({ service }) => service))];
}

/**
 * Whether a director is already configured to forward this VIP to the realserver, with the same RIP and forwarding
 * method. A realserver that fails its health checks may be missing from the IPVS table. In that case, it is enough that
 * the director runs health checks on it for this service.
 */
function isAlreadyForwarded(
  name: string,
  { service, address, rip, forward }: ServedListener,
  { agent }: HostFacts,
): boolean {
  const state = agent?.state;
  if (!state) return false;
  const vips = [
    ...state.vrrp.instances.flatMap((instance) => instance.vips),
    ...(state.externalVips ?? []).map((vip) => vip.address),
    ...(state.bgp?.announcements ?? []).flatMap((announcement) => announcement.vips),
  ];
  const checked = state.checks.some((check) => check.service === service && check.realserver === name);
  return state.ipvs.services.some(
    (candidate) =>
      candidate.name === service &&
      // A fwmark service has no address in the table, so check that the director has the VIP instead.
      (candidate.mark === null ? candidate.address === address : vips.includes(address)) &&
      (candidate.destinations.find((destination) => destination.address === rip)?.forward ??
        (checked ? forward : null)) === forward,
  );
}

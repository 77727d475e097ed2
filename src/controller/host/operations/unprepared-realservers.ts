/**
 * Checks whether it is safe to skip an unreachable realserver. Directors can continue to send it traffic for the
 * services that it already serves. The realserver would drop traffic for a new service, because the VIP or return route
 * is missing. Health checks would not detect this, because they use the RIP.
 */
import type { DesiredHost, ServedListener } from '../desired/desired-host.ts';
import type { HostFacts } from '../facts/host-facts.ts';

/**
 * Returns the services for which a director would send new traffic to this realserver.
 * @param directors - the facts of all reachable directors
 */
export function listUnpreparedServices({ host, serves }: DesiredHost, directors: readonly HostFacts[]): string[] {
  const newListeners = serves.filter(
    (serve) => !directors.every((director) => isAlreadyForwarded(host, serve, director)),
  );
  return [...new Set(newListeners.map(({ service }) => service))];
}

/**
 * Whether a director already forwards this listener to the realserver. Compares the service, listener, RIP and
 * forwarding method. A realserver with failing checks may be absent from the IPVS table.
 */
function isAlreadyForwarded(
  name: string,
  { service, address, rip, forward }: ServedListener,
  { agent }: HostFacts,
): boolean {
  const state = agent?.state;
  if (!state) return false;
  const vips = state.vrrp.instances.flatMap((instance) => instance.vips);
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

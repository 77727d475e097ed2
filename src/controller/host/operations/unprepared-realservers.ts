/**
 * Realservers that cannot be read now. Directors may go on sending them what they send already; what is new to them they would
 * drop, for the VIP or the return route is not there yet, while a check of the RIP says that all is well.
 */
import type { DesiredHost, ServedListener } from '../desired/desired-host.ts';
import type { HostFacts } from '../facts/host-facts.ts';

/** Names of the services for which some director would send a realserver something new; `directors` are all that could be read. */
export function listUnpreparedServices({ host, serves }: DesiredHost, directors: readonly HostFacts[]): string[] {
  const newListeners = serves.filter(
    (serve) => !directors.every((director) => isAlreadyForwarded(host, serve, director)),
  );
  return [...new Set(newListeners.map(({ service }) => service))];
}

/** Whether a director has it: service, listener, RIP and method of forwarding; while its checks fail it may be out of the table. */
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
      // By mark: the listener's address is not in the table, but the VIP is one that the director has.
      (candidate.mark === null ? candidate.address === address : vips.includes(address)) &&
      (candidate.destinations.find((destination) => destination.address === rip)?.forward ??
        (checked ? forward : null)) === forward,
  );
}

/**
 * Warns about VRRP instances in the FAULT state. `lvsctl apply` does not fix such faults, so its output must not
 * suggest that the director is healthy.
 */
import type { DesiredHost } from '../desired/desired-host.ts';
import type { HostFacts } from '../facts/host-facts.ts';

/**
 * Returns a warning for each VRRP instance of the director that is in the FAULT state. The caller adds the host name to
 * each warning.
 */
export function listVrrpFaultWarnings({ director }: DesiredHost, { agent }: HostFacts): string[] {
  const instanceNames = new Set(director?.instances.map(({ name }) => name));
  return (agent?.state?.vrrp.instances ?? [])
    .filter(({ name, state }) => state === 'FAULT' && instanceNames.has(name))
    .map(
      ({ name, cause }) =>
        `VRRP instance ${name} is in FAULT state (${cause}), so this director cannot become its MASTER. Run lvsctl status for details.`,
    );
}

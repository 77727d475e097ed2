/**
 * Warns about VRRP instances in FAULT state. An apply does not fix them, so it must not suggest that the director is
 * healthy.
 */
import type { DesiredHost } from '../desired/desired-host.ts';
import type { HostFacts } from '../facts/host-facts.ts';

/** The caller adds the host name to each warning. */
export function listVrrpFaultWarnings({ director }: DesiredHost, { agent }: HostFacts): string[] {
  const instanceNames = new Set(director?.instances.map(({ name }) => name));
  return (agent?.state?.vrrp.instances ?? [])
    .filter(({ name, state }) => state === 'FAULT' && instanceNames.has(name))
    .map(
      ({ name, cause }) =>
        `VRRP ${name} is in FAULT here (${cause}), so this director cannot serve it; see lvsctl status.`,
    );
}

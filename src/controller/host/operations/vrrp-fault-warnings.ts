/** Warns about VRRP instances in FAULT, which `apply` does not repair. */

import { type Finding, hostFinding } from '../../../model/finding.ts';
import type { DesiredHost } from '../desired/desired-host.ts';
import type { HostFacts } from '../facts/host-facts.ts';

export function listVrrpFaultWarnings({ director }: DesiredHost, { agent }: HostFacts): Finding[] {
  const instanceNames = new Set(director?.instances.map(({ name }) => name));
  return (agent?.state?.vrrp.instances ?? [])
    .filter(({ name, state }) => state === 'FAULT' && instanceNames.has(name))
    .map(({ name, cause }) =>
      hostFinding(
        'host.vrrp_fault',
        `VRRP instance ${name} is in FAULT state (${cause}), so this director cannot become its MASTER`,
        `Run lvsctl status for details.`,
      ),
    );
}

/** Checks the size of a topology before its services are expanded, which could take all memory. */

import { getFamily } from '../address.ts';
import { describeLimit, INPUT_LIMITS } from '../input-limits.ts';
import { createNodeError, findClosestNode, listSectionNames, type Raw } from './parser/yaml-node-tree.ts';
import { getServiceFamily, type RawService } from './resolve/virtual-service.ts';
import type { RawTopology } from './schema/topology.ts';
import type { RawProblem } from './validation-problem.ts';

function limitSection(limit: number, things: string): { readonly limit: number; readonly message: string } {
  return { limit, message: `the topology has ${describeLimit(limit, things)}` };
}

export const TOO_MANY_DESTINATIONS = `the topology has ${describeLimit(INPUT_LIMITS.destinations, 'destinations')}; a service without \`realservers\` has one for every realserver`;
const TOO_MANY_CHECKS = `the destinations have ${describeLimit(INPUT_LIMITS.checks, 'health checks')}`;

export const SECTION_LIMITS = new Map([
  ['directors', limitSection(INPUT_LIMITS.directors, 'directors')],
  ['realservers', limitSection(INPUT_LIMITS.realservers, 'realservers')],
  ['vrrp', limitSection(INPUT_LIMITS.vrrpInstances, 'VRRP instances')],
  ['services', limitSection(INPUT_LIMITS.services, 'services')],
]);

/** Finds the entries that the check of the text cannot see, because merge keys or aliases add them. */
export function findOversizedSection(root: Raw): RawProblem | undefined {
  const [section, found] =
    [...SECTION_LIMITS].find(([key, { limit }]) => listSectionNames(root, key).length > limit) ?? [];
  return section && found ? createNodeError(findClosestNode(root, [section]), found.message, null) : undefined;
}

/** Returns an error at the service with which the topology exceeds the limit on destinations or on checks. */
export function findOversizedServices(rawTopology: RawTopology, root: Raw): RawProblem | undefined {
  const countDestinations = createDestinationCounter(rawTopology);
  let destinations = 0;
  let checks = 0;
  for (const [name, service] of rawTopology.services) {
    const counts = countDestinations(service);
    destinations += counts.destinations;
    checks += counts.destinations * service.checks.length + counts.ownChecks;
    if (destinations <= INPUT_LIMITS.destinations && checks <= INPUT_LIMITS.checks) continue;
    const message = destinations > INPUT_LIMITS.destinations ? TOO_MANY_DESTINATIONS : TOO_MANY_CHECKS;
    return createNodeError(findClosestNode(root, ['services', name]), message, null);
  }
  return undefined;
}

/** A realserver that several entries of a service name is counted for each entry. */
function createDestinationCounter({
  realservers,
  groups,
}: RawTopology): (service: RawService) => { readonly destinations: number; readonly ownChecks: number } {
  const groupSizes = new Map(groups.map(([name, members]) => [name, members.length]));
  const addresses = Map.groupBy(
    realservers.flatMap(([, { rip }]) => rip),
    getFamily,
  );
  return (service) => {
    if (service.realservers === undefined && service.shares !== undefined)
      return {
        destinations: service.shares.reduce((sum, [name]) => sum + (groupSizes.get(name) ?? 1), 0),
        ownChecks: 0,
      };
    if (service.realservers === undefined)
      return { destinations: addresses.get(getServiceFamily(service))?.length ?? 0, ownChecks: 0 };
    const counts = { destinations: 0, ownChecks: 0 };
    for (const { name, checks } of service.realservers) {
      const size = groupSizes.get(name) ?? 1;
      counts.destinations += size;
      counts.ownChecks += size * checks.length;
    }
    return counts;
  };
}

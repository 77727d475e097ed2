/**
 * Plans the routes for `gateway.scope: host`. `lvsctl apply` first adds them for a limited time, and makes them
 * permanent in a separate step if the host is still reachable.
 */

import { type Address, getFamily } from '../../../model/address.ts';
import { HALF_DEFAULT_ROUTES, ROUTE_TRIAL_SECONDS } from '../desired/default-route-script.ts';
import type { DesiredHost, ReturnRoute } from '../desired/desired-host.ts';
import { MANAGED_PATHS } from '../desired/managed-file.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import { type Operation, runCommand, toOperationResult } from './operation.ts';

export const HOST_ROUTE_LABEL = 'default route';

/**
 * Plans the routes that send all of a realserver's off-link traffic through the director, and removes them when they
 * are obsolete. A missing route is only reported, without commands, because `lvsctl apply` adds and confirms the route
 * in a separate step.
 */
export const hostRouteOperation: Operation = {
  name: 'host route',
  decide(desired, facts) {
    const pending = findPendingHostRoute(desired, facts);
    if (pending !== null) {
      const why = `reverted after ${ROUTE_TRIAL_SECONDS} s unless a new SSH connection confirms that it works`;
      return toOperationResult(
        [{ sign: '+', what: `${HOST_ROUTE_LABEL} via ${pending.via}`, why, code: 'default-route' }],
        [],
        '',
      );
    }
    if (desired.placed.returnRoute?.hostWide) return { nothing: 'the route exists and is confirmed' };
    const obsolete = facts.placed.returnRoute?.hostWide ? facts.network.halfVias : [];
    const hasGatewayFile = facts.files[MANAGED_PATHS.hostRoute] !== undefined;
    return toOperationResult(
      obsolete.map((via) => ({
        sign: '-',
        what: `${HOST_ROUTE_LABEL} via ${via}`,
        why: "no longer needed; the host's own default route applies again",
        code: 'default-route',
      })),
      [
        ...obsolete.flatMap(buildRemoveCommands),
        ...(hasGatewayFile ? [{ kind: 'remove', path: MANAGED_PATHS.hostRoute } as const] : []),
      ],
      'the default route is not managed',
    );
  },
};

/**
 * Returns the route for `gateway.scope: host` if it still has to be added, or confirmed over a new SSH connection.
 * Otherwise returns null.
 */
export function findPendingHostRoute({ placed: { returnRoute } }: DesiredHost, facts: HostFacts): ReturnRoute | null {
  if (!returnRoute?.hostWide) return null;
  const isConfirmed = facts.files[MANAGED_PATHS.hostRoute]?.content.trim() === returnRoute.via;
  return isConfirmed && facts.network.halfVias.includes(returnRoute.via) ? null : returnRoute;
}

function buildRemoveCommands(via: Address) {
  const family = getFamily(via);
  return HALF_DEFAULT_ROUTES[family].map((half) => runCommand('ip', `-${family}`, 'route', 'del', half, 'via', via));
}

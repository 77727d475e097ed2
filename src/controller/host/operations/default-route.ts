/**
 * Plans the routes that make the director the default gateway of a realserver (`gateway.scope: host`). Such routes
 * could cut off SSH access. `lvsctl apply` therefore adds them with a timer that removes them again, and makes them
 * permanent only if the host is still reachable.
 */

import { type Address, getFamily } from '../../../model/address.ts';
import { HALF_DEFAULT_ROUTES, ROUTE_TRIAL_SECONDS } from '../desired/default-route-script.ts';
import type { DesiredHost, ReturnRoute } from '../desired/desired-host.ts';
import { MANAGED_PATHS } from '../desired/managed-file.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import { type Operation, runCommand, toOperationResult } from './host-operation-interface.ts';

export const HOST_ROUTE_LABEL = 'default route';

/** Missing routes get a change but no commands, because `apply` adds them itself and then checks SSH. */
export const hostRouteOperation: Operation = {
  name: 'host route',
  done: 'removed the old default route',
  decide(desired, facts) {
    const pending = findPendingHostRoute(desired, facts);
    if (pending !== null) {
      const why = `reverted after ${ROUTE_TRIAL_SECONDS} s unless a new SSH connection shows that it works`;
      return toOperationResult(
        [{ sign: '+', what: `${HOST_ROUTE_LABEL} via ${pending.via}`, why, code: 'default-route' }],
        [],
        '',
      );
    }
    if (desired.placed.returnRoute?.hostWide) return { nothing: 'the route exists and is tested' };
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

/** The route of `gateway.scope: host` is pending until a new SSH connection has succeeded with it. */
export function findPendingHostRoute({ placed: { returnRoute } }: DesiredHost, facts: HostFacts): ReturnRoute | null {
  if (!returnRoute?.hostWide) return null;
  const isConfirmed = facts.files[MANAGED_PATHS.hostRoute]?.content.trim() === returnRoute.via;
  return isConfirmed && facts.network.halfVias.includes(returnRoute.via) ? null : returnRoute;
}

function buildRemoveCommands(via: Address) {
  const family = getFamily(via);
  return HALF_DEFAULT_ROUTES[family].map((half) => runCommand('ip', `-${family}`, 'route', 'del', half, 'via', via));
}

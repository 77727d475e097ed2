/** `gateway.scope: host`, as far as a plan can tell it; how it is tried out and confirmed is in src/controller/cluster/apply/default-route.ts. */

import { type Address, familyOf } from '../../../model/address.ts';
import { HALVES, TRIAL_SECONDS } from '../desired/default-route-script.ts';
import type { ReturnRoute, Wanted } from '../desired/desired-host.ts';
import { PATHS } from '../desired/managed-file.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import { type Operation, outcome, run } from './operation.ts';

/** Begins a change that is waited for elsewhere. */
export const HOST_ROUTE = 'default route of the host';

export const hostRoute: Operation = {
  name: 'host route',
  decide(wanted, facts) {
    const pending = pendingHostRoute(wanted, facts);
    if (pending !== null) {
      const why = `taken back after ${TRIAL_SECONDS} s unless a new SSH connection has come by it`;
      return outcome([{ sign: '+', what: `${HOST_ROUTE} by ${pending.via}`, why }], [], '');
    }
    if (wanted.placed.returnRoute?.hostWide) return { nothing: 'confirmed, and there' };
    const former = facts.placed.returnRoute?.hostWide ? facts.network.halfVias : [];
    const isNoted = facts.files[PATHS.hostRoute] !== undefined;
    return outcome(
      former.map((via) => ({
        sign: '-',
        what: `${HOST_ROUTE} by ${via}`,
        why: 'no longer wanted; its own one counts again',
      })),
      [...former.flatMap(removal), ...(isNoted ? [{ kind: 'remove', path: PATHS.hostRoute } as const] : [])],
      'stays as it is',
    );
  },
};

/** What is wanted and not there, or never confirmed; null: nothing. */
export function pendingHostRoute({ placed: { returnRoute } }: Wanted, facts: HostFacts): ReturnRoute | null {
  if (!returnRoute?.hostWide) return null;
  const isConfirmed = facts.files[PATHS.hostRoute]?.content.trim() === returnRoute.via;
  return isConfirmed && facts.network.halfVias.includes(returnRoute.via) ? null : returnRoute;
}

function removal(via: Address) {
  const family = familyOf(via);
  return HALVES[family].map((half) => run('ip', `-${family}`, 'route', 'del', half, 'via', via));
}

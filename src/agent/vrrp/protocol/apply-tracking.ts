/**
 * Applies the current tracker states to all instances. Each instance gets events that set its priority, its faults, and
 * whether it may become MASTER (the `gate` event).
 */

import type { InstanceSetup } from './instance-setup.ts';
import type { Instance } from './instance-state.ts';
import { findRestraintChange } from './restraints.ts';
import type { RouterDraft } from './router-draft.ts';
import { listHoldFaults } from './takeover-hold.ts';
import type { Eligibility } from './tracked-state.ts';

/** A large sync group has a fault for each member on a failed interface, and each other member would list them all. */
const MAX_GROUP_FAULTS = 5;

export function applyTracking(draft: RouterDraft): void {
  const members = draft.list().map((instance) => ({ instance, eligibility: draft.getEligibility(instance) }));
  const groupFaults = listGroupFaults(members);
  for (const { instance, eligibility } of members) {
    const { name, syncGroup } = instance.setup;
    const { faults: own } = eligibility;
    applyEligibility(draft, instance, eligibility);
    const restraintChange = findRestraintChange(instance, draft.around.restraints);
    if (restraintChange !== undefined) draft.dispatch(name, restraintChange);
    if (syncGroup !== null && draft.scope?.skipsGroups) continue;
    const faults = own.length > 0 ? own : (groupFaults?.get(syncGroup) ?? own);
    if (instance.faults.join() !== faults.join())
      draft.dispatch(name, { type: 'faults', faults, canServe: canServe(instance.setup, draft) });
  }
}

function applyEligibility(
  draft: RouterDraft,
  instance: Instance,
  { priority, waitingFor, lostRole }: Eligibility,
): void {
  const { name } = instance.setup;
  if (instance.priority !== priority) draft.dispatch(name, { type: 'priority', priority });
  if (instance.waitingFor !== waitingFor) draft.dispatch(name, { type: 'gate', waitingFor });
  // There is no hand-over, because clients must not reach a former primary.
  if (instance.state === 'MASTER' && lostRole !== undefined)
    draft.dispatch(name, { type: 'demote', cause: lostRole, yielded: false, isAtOnce: true });
}

/** Returns, by sync group, the faults of the members that have none of their own. */
function listGroupFaults(
  members: readonly { readonly instance: Instance; readonly eligibility: Eligibility }[],
): ReadonlyMap<string | null, readonly string[]> | undefined {
  const faulty = members.filter(
    ({ instance, eligibility }) => instance.setup.syncGroup !== null && eligibility.faults.length > 0,
  );
  if (faulty.length === 0) return undefined;
  return new Map(
    [...Map.groupBy(faulty, ({ instance }) => instance.setup.syncGroup)].map(([group, own]) => {
      const faults = own.flatMap(({ instance, eligibility }) =>
        eligibility.faults.map((fault) => `${instance.setup.name} of sync group ${group} has a fault: ${fault}`),
      );
      const more = faults.length > MAX_GROUP_FAULTS ? [`and ${faults.length - MAX_GROUP_FAULTS} more`] : [];
      return [group, [...faults.slice(0, MAX_GROUP_FAULTS), ...more]];
    }),
  );
}

/**
 * Whether a MASTER with a fault can keep serving until a peer takes over. For that, it must still be able to send and
 * receive advertisements, and clients must still be able to reach its VIPs. If the fault is a hold,
 * another director already serves the VIPs.
 */
function canServe(setup: InstanceSetup, { around, holds, nowMs }: RouterDraft): boolean {
  const { interfaces, socketProblems = {} } = around;
  if (Object.hasOwn(socketProblems, setup.name) || listHoldFaults(holds, setup.name, nowMs).length > 0) return false;
  const isUp = (name: string): boolean => (interfaces[name]?.upSinceMs ?? null) !== null;
  const hasSource = setup.source !== null && interfaces[setup.interface]?.addresses.includes(setup.source);
  const tracked = setup.addresses.filter(({ noTrack }) => !noTrack);
  return hasSource === true && [setup.interface, ...tracked.map((address) => address.interface)].every(isUp);
}

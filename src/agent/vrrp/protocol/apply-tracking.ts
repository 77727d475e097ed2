/**
 * Applies the current tracker states to all instances. Each instance gets events that set its priority, its faults, and
 * whether it may become MASTER (the `gate` event).
 */

import type { InstanceSetup } from './instance-setup.ts';
import type { Instance } from './instance-state.ts';
import type { RouterDraft } from './router-draft.ts';
import { listHoldFaults } from './takeover-hold.ts';
import type { Eligibility } from './tracked-state.ts';

export function applyTracking(draft: RouterDraft): void {
  const eligibilities = new Map(
    draft.instances.map((instance) => [instance.setup.name, draft.getEligibility(instance)]),
  );
  for (const [name, { priority, waitingFor }] of eligibilities) {
    const instance = draft.get(name);
    if (instance === undefined) continue;
    const faults = listFaults(draft, instance, eligibilities);
    if (instance.priority !== priority) draft.dispatch(name, { type: 'priority', priority });
    if (instance.waitingFor !== waitingFor) draft.dispatch(name, { type: 'gate', waitingFor });
    if (instance.faults.join() !== faults.join())
      draft.dispatch(name, { type: 'faults', faults, canServe: canServe(instance.setup, draft) });
  }
}

/** Returns the instance's own faults or, if it has none, those of the other members of its sync group. */
function listFaults(
  draft: RouterDraft,
  { setup }: Instance,
  eligibilities: ReadonlyMap<string, Eligibility>,
): readonly string[] {
  const own = eligibilities.get(setup.name)?.faults ?? [];
  if (own.length > 0 || setup.syncGroup === null) return own;
  return draft.instances
    .filter((other) => other.setup.syncGroup === setup.syncGroup)
    .flatMap((other) =>
      (eligibilities.get(other.setup.name)?.faults ?? []).map(
        (fault) => `${other.setup.name} of sync group ${setup.syncGroup} has a fault: ${fault}`,
      ),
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

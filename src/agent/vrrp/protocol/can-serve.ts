/** Decides whether a MASTER with a fault can keep serving until a peer takes over. */
import type { InstanceSetup } from './instance-setup.ts';
import type { TrackedState } from './tracking.ts';

/** True if the instance can still send and receive advertisements, and clients can still reach its VIPs. */
export function canServe(setup: InstanceSetup, { interfaces }: Pick<TrackedState, 'interfaces'>): boolean {
  const isUp = (name: string): boolean => (interfaces[name]?.upSinceMs ?? null) !== null;
  const hasSource = setup.source !== null && interfaces[setup.interface]?.addresses.includes(setup.source);
  return hasSource === true && [setup.interface, ...setup.addresses.map((address) => address.interface)].every(isUp);
}

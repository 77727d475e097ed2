/**
 * Limits how long signed advertisements with a wrong timestamp postpone a takeover. They come from a live MASTER whose
 * clock differs from ours, or from someone who replays a recording. Only the live MASTER answers ARP or neighbour
 * discovery for its VIP, whichever program it runs. A host that forges such answers could take the VIP's traffic anyway.
 * Does no I/O.
 */
import { getFamily } from '../../../model/address.ts';
import type { Claim, ProbedLink } from './address-conflicts.ts';
import type { InstanceSetup } from './instance-setup.ts';
import type { RouterDraft } from './router-draft.ts';
import type { RouterMaps } from './router-table.ts';
import { getProbeInterface } from './virtual-mac.ts';

/** The time after the first stale advertisement, or after an answer, in which no probe is sent. */
const TRUST_MS = 10_000;
const PROBE_PAUSE_MS = 500;
const MAX_UNANSWERED_PROBES = 5;

/**
 * Handles a stale advertisement, which also times the probes.
 * @returns whether it still shows that a MASTER is alive
 */
export function checkStaleMaster(draft: RouterDraft, name: string): boolean {
  const instance = draft.get(name);
  const target = instance?.state === 'BACKUP' ? findTarget(instance.setup) : undefined;
  if (target === undefined || draft.around.interfaces[target.interface]?.hasNoMac) return true;
  const { nowMs } = draft;
  const { probeAtMs, unanswered } = draft.staleMasters.get(name) ?? { probeAtMs: nowMs + TRUST_MS, unanswered: 0 };
  const isDue = nowMs >= probeAtMs;
  if (isDue)
    draft.effects.push({ type: 'probe', instance: name, interface: target.interface, addresses: [target.address] });
  const next = isDue ? { probeAtMs: nowMs + PROBE_PAUSE_MS, unanswered: unanswered + 1 } : { probeAtMs, unanswered };
  draft.staleMasters.set(name, next);
  return unanswered < MAX_UNANSWERED_PROBES;
}

export function recordMasterClaim(draft: RouterDraft, claim: Claim): void {
  for (const name of draft.staleMasters.keys()) {
    const target = findTarget(draft.get(name)?.setup);
    if (target?.interface === claim.interface && target.address === claim.address) draft.staleMasters.delete(name);
  }
}

export function forgetStaleMastersOfOtherStates(draft: RouterDraft): void {
  for (const name of draft.staleMasters.keys())
    if (draft.get(name)?.state !== 'BACKUP') draft.staleMasters.delete(name);
}

/** Returns the link on which an instance expects an answer of its MASTER, if any. */
export function listStaleMasterLinks({ staleMasters, instances }: RouterMaps, name: string): ProbedLink[] {
  const target = staleMasters.get(name)?.unanswered ? findTarget(instances.get(name)?.setup) : undefined;
  return target === undefined ? [] : [{ interface: target.interface, family: getFamily(target.address) }];
}

/** Returns undefined if a live MASTER might not answer. The wait then has no limit, because two MASTERs are worse. */
function findTarget(setup: InstanceSetup | undefined): Omit<Claim, 'mac'> | undefined {
  const vip = setup?.addresses[0];
  if (setup === undefined || vip === undefined || setup.isRouted) return undefined;
  return { interface: getProbeInterface(setup, vip), address: vip.address };
}

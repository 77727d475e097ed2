/**
 * Duplicate address detection for the VIPs that are added to a running instance. The instance keeps its role and serves
 * its other VIPs, but runs without a new VIP until a round of probes finds no other host that uses it. Every director
 * probes, so a rolling update finds the conflict on the BACKUP. Advertisements list the configured VIPs all the time,
 * because keepalived drops an advertisement whose list differs from its own. Does no I/O.
 */
import type { Address } from '../../../model/address.ts';
import { type Claim, findConflictingHosts, type ProbeTargets } from './address-conflicts.ts';
import {
  addClaim,
  advanceRound,
  getProbeTargets,
  newProbing,
  scheduleNextRound,
} from './duplicate-address-detection.ts';
import type { InstanceSetup } from './instance-setup.ts';
import type { Instance } from './instance-state.ts';
import type { RouterDraft } from './router-draft.ts';
import type { AddedVips } from './router-state.ts';
import { getProbeInterface } from './virtual-mac.ts';

/**
 * Starts probing the VIPs of running instances that are new to this director. Probes that are already running continue.
 * @param known - the addresses that need no probe
 */
export function withholdAddedVips(
  draft: RouterDraft,
  setups: readonly InstanceSetup[],
  known: ReadonlySet<Address>,
): void {
  const entries = setups.flatMap((setup): [string, AddedVips][] => {
    const addresses = setup.addresses.map(({ address }) => address).filter((address) => !known.has(address));
    if (addresses.length === 0) return [];
    const before = draft.addedVips.get(setup.name)?.probing;
    const probing = before?.addresses.join() === addresses.join() ? before : newProbing(addresses, draft.nowMs);
    return [[setup.name, { setup, probing }]];
  });
  draft.addedVips.clear();
  for (const [name, added] of entries) draft.addedVips.set(name, added);
}

/** Returns the settings without the VIPs that the instance may not use yet. */
export function getUsableSetup({ addedVips }: RouterDraft, setup: InstanceSetup): InstanceSetup {
  const withheld = addedVips.get(setup.name)?.probing.addresses ?? [];
  return { ...setup, addresses: setup.addresses.filter(({ address }) => !withheld.includes(address)) };
}

/** Sends the probes that are due. At the end of a round, gives each instance the VIPs that no other host uses. */
export function advanceAddedVips(draft: RouterDraft): void {
  for (const [name, added] of draft.addedVips) {
    const instance = draft.get(name);
    if (instance === undefined || instance.state === 'INIT') {
      setAddedVips(draft, name, undefined);
      continue;
    }
    const probing = advanceRound(draft, added.probing, instance, listTargets(draft, added));
    if (probing === 'finished') finishRound(draft, added, instance);
    else if (probing !== added.probing) setAddedVips(draft, name, { ...added, probing });
  }
}

/** Stores a neighbour's reply if its address is being probed. */
export function recordAddedVipClaim(draft: RouterDraft, claim: Claim): void {
  for (const [name, added] of draft.addedVips)
    setAddedVips(draft, name, { ...added, probing: addClaim(added.probing, claim, listTargets(draft, added)) });
}

function finishRound(draft: RouterDraft, added: AddedVips, instance: Instance): void {
  const { setup, probing } = added;
  const owners = findConflictingHosts(probing.claims, listTargets(draft, added), setup);
  const addresses = probing.addresses.filter((address) => owners.some((owner) => owner.address === address));
  const next = scheduleNextRound({ ...probing, addresses }, owners, instance, draft.nowMs);
  setAddedVips(draft, setup.name, addresses.length === 0 ? undefined : { setup, probing: next });
  if (addresses.length < probing.addresses.length)
    draft.dispatch(setup.name, { type: 'setup', setup: getUsableSetup(draft, setup) });
}

/**
 * Returns the addresses to probe. They include one of the instance's other VIPs on each interface. The reply for that
 * VIP reveals the MAC of the MASTER, which may have been updated first and then answers for the new VIP too.
 */
function listTargets(draft: RouterDraft, { setup, probing }: AddedVips): ProbeTargets[] {
  const established = setup.addresses.filter(({ address }) => !probing.addresses.includes(address));
  return getProbeTargets(draft, setup, probing).map((targets) => {
    const served = established.find((vip) => getProbeInterface(setup, vip) === targets.interface);
    return served === undefined ? targets : { ...targets, identifying: [...targets.identifying, served.address] };
  });
}

function setAddedVips(draft: RouterDraft, name: string, added: AddedVips | undefined): void {
  if (added === undefined) draft.addedVips.delete(name);
  else draft.addedVips.set(name, added);
}

/**
 * Implements sync groups (an extension to the RFC): either all members are MASTER or none is. The group becomes MASTER
 * when every member is ready. A fault of one member counts as a fault of all members. When one member loses the MASTER
 * role, the other members give up the role too.
 *
 * A hand-over covers all members. As soon as one member receives the successor's advertisement, all members stop
 * announcing their VIPs and serve only existing connections. This period is called the lame-duck period.
 */

import { getHandOverDeadlineMs } from './hand-over.ts';
import type { InstanceSetup } from './instance-setup.ts';
import type { EventOf, FoundAddressState, Instance } from './instance-state.ts';
import type { RouterDraft } from './router-draft.ts';
import { isStalled, step } from './state-machine.ts';

/** Brings all members of each sync group into the same VRRP state, in a single pass over the groups. */
export function alignSyncGroups(draft: RouterDraft): void {
  for (const members of listSyncGroups(draft).values()) {
    demoteGroup(draft, members);
    promoteGroup(draft, members);
  }
}

/**
 * Starts handing over the MASTER role of an instance and of all other members of its sync group. All members share one
 * deadline, so that no member resumes its role while another is still waiting for a successor.
 * @param cause - why the role is handed over. A supervisor of release 0.1.0 does not give a cause.
 */
export function handOverGroup(draft: RouterDraft, name: string, cause = 'manual or automatic failover'): void {
  const instance = draft.get(name);
  if (instance === undefined) return;
  const { syncGroup } = instance.setup;
  const members = syncGroup === null ? [instance] : (listSyncGroups(draft).get(syncGroup) ?? []);
  const deadlineMs = Math.max(...members.map((member) => getHandOverDeadlineMs(member, draft.nowMs)));
  for (const { setup } of members) draft.dispatch(setup.name, { type: 'hand-over', cause, deadlineMs });
}

/**
 * Passes an advertisement to an instance. If the instance keeps its role against a second MASTER, all members announce
 * their VIPs. That MASTER's whole group steps down at once, and a final unicast advertisement is lost if ARP has no
 * answer yet. If a member has stalled, the group is about to lose the role, so it steps down instead.
 */
export function dispatchAdvertisement(draft: RouterDraft, name: string, event: EventOf<'advertisement'>): void {
  const members = listReclaimingMembers(draft, name, event);
  const stalled = members.filter((member) => isStalled(member, draft.nowMs));
  for (const { setup } of stalled) draft.dispatch(setup.name, { type: 'time' });
  if (stalled.length > 0) alignSyncGroups(draft);
  draft.dispatch(name, event);
  if (stalled.length > 0) return;
  for (const { setup, reclaimAtMs } of members)
    if (setup.name !== name && reclaimAtMs === null) draft.dispatch(setup.name, { type: 'reclaim' });
}

/** Returns the members of the instance's sync group if the advertisement would make it defend its role. */
function listReclaimingMembers(draft: RouterDraft, name: string, event: EventOf<'advertisement'>): Instance[] {
  const instance = draft.get(name);
  if (instance?.state !== 'MASTER' || instance.setup.syncGroup === null) return [];
  if (!beginsReclaim(instance, step(instance, event, draft.nowMs).instance)) return [];
  return draft.list().filter(({ setup }) => setup.syncGroup === instance.setup.syncGroup);
}

function beginsReclaim(before: Instance, after: Instance): boolean {
  return before.reclaimAtMs === null && after.reclaimAtMs !== null;
}

/**
 * Returns a function that gives the state of an instance's VIPs in the kernel at start-up, adjusted for the instance's
 * sync group. If any member of the group is still MASTER, all members start as MASTER. This includes a member that is
 * new or has lost its VIP.
 */
export function adjustFoundStates(
  draft: RouterDraft,
  setups: readonly InstanceSetup[],
  found: Readonly<Record<string, FoundAddressState>>,
): (setup: InstanceSetup) => FoundAddressState {
  const masters = setups.filter(({ name }) => found[name] === 'fresh' || draft.get(name)?.state === 'MASTER');
  const heldGroups = new Set(masters.map(({ syncGroup }) => syncGroup));
  return ({ name, syncGroup }) =>
    syncGroup !== null && heldGroups.has(syncGroup) ? 'fresh' : (found[name] ?? 'absent');
}

/**
 * Whether a member has changed in a way that its group may have to act on. It lists what `demoteGroup`, `promoteGroup`
 * and `dispatchAdvertisement` read.
 */
export function concernsGroup(before: Instance, after: Instance): boolean {
  return (
    before.state !== after.state ||
    before.handingOver !== after.handingOver ||
    isReady(before) !== isReady(after) ||
    beginsReclaim(before, after) ||
    (before.lameDuck === null && after.lameDuck !== null)
  );
}

/** `waitingFor` counts too: a new reason to wait may have appeared since the member became ready. */
function isReady({ wantsMaster, waitingFor }: Instance): boolean {
  return wantsMaster && waitingFor === null;
}

function listSyncGroups(draft: RouterDraft): Map<string, Instance[]> {
  const grouped = draft.list().filter(({ setup }) => setup.syncGroup !== null);
  return Map.groupBy(grouped, ({ setup }) => setup.syncGroup ?? '');
}

/** Makes all members of a sync group give up the MASTER role if any member is not MASTER. */
function demoteGroup(draft: RouterDraft, members: readonly Instance[]): void {
  const lost = members.find(({ state }) => state !== 'MASTER');
  if (lost === undefined) return;
  const cause = `${lost.setup.name} of sync group ${lost.setup.syncGroup} is ${lost.state}: ${lost.cause}`;
  const isSilenced = members.some(({ state, lameDuck }) => state !== 'MASTER' && lameDuck !== null);
  for (const { state, setup } of members) {
    if (state !== 'MASTER') continue;
    if (isSilenced) draft.dispatch(setup.name, { type: 'silence', cause });
    else draft.dispatch(setup.name, { type: 'demote', cause, yielded: lost.yielded });
  }
}

/**
 * Makes all members of the sync group MASTER when all are ready. One member may still be handing over its role because
 * another member had a fault that has since cleared. That hand-over is cancelled, because otherwise the whole group
 * would wait for the hand-over to time out.
 */
function promoteGroup(draft: RouterDraft, members: readonly Instance[]): void {
  const now = members.flatMap(({ setup }) => draft.get(setup.name) ?? []);
  if (!now.some(isReady) || !now.every((member) => isReady(member) || isAwaitingSuccessor(member))) return;
  for (const member of now) {
    const { name, syncGroup } = member.setup;
    if (isReady(member)) draft.dispatch(name, { type: 'promote' });
    else
      draft.dispatch(name, {
        type: 'go-on',
        cause: `sync group ${syncGroup} recovered before a peer took over`,
      });
  }
}

function isAwaitingSuccessor({ state, handingOver }: Instance): boolean {
  if (state !== 'MASTER' || handingOver === null) return false;
  return handingOver.towards === 'BACKUP' && handingOver.otherwise === 'let-go' && !handingOver.yielded;
}

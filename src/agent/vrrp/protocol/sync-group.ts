/**
 * Sync groups (ours; no RFC knows them): all members are MASTER or none is. They take over when every member would; a fault
 * of one is a fault of all; when one loses the role the others give it away. A hand-over is one of all members, and when a
 * successor has been heard by one of them, all are silenced.
 */

import { getHandOverDeadlineMs } from './hand-over.ts';
import type { InstanceSetup } from './instance-setup.ts';
import type { FoundAddressState, Instance } from './instance-state.ts';
import type { RouterDraft } from './router-draft.ts';

/** Keeps every group whole. Each round moves a member one way only, so it ends. */
export function alignSyncGroups(draft: RouterDraft): void {
  for (const members of listSyncGroups(draft).values()) {
    demoteGroup(draft, members);
    promoteGroup(draft, members);
  }
}

/** Hands an instance over, its sync group as a whole, with one deadline: else one would be taken back while another still waits. */
export function handOverGroup(draft: RouterDraft, name: string): void {
  const instance = draft.get(name);
  if (instance === undefined) return;
  const { syncGroup } = instance.setup;
  const members = syncGroup === null ? [instance] : (listSyncGroups(draft).get(syncGroup) ?? []);
  const deadlineMs = Math.max(...members.map((member) => getHandOverDeadlineMs(member, draft.nowMs)));
  for (const { setup } of members)
    draft.dispatch(setup.name, { type: 'hand-over', cause: 'given away on request', deadlineMs });
}

/** A sync group that was MASTER goes on as a whole, also when one member is new or had lost its address. */
export function getFoundStateInGroup(
  draft: RouterDraft,
  setup: InstanceSetup,
  setups: readonly InstanceSetup[],
  found: Readonly<Record<string, FoundAddressState>>,
): FoundAddressState {
  const own = found[setup.name] ?? 'absent';
  if (setup.syncGroup === null || own === 'fresh') return own;
  const others = setups.filter((other) => other.syncGroup === setup.syncGroup && other.name !== setup.name);
  const held = others.some(({ name }) => found[name] === 'fresh' || draft.get(name)?.state === 'MASTER');
  return held ? 'fresh' : own;
}

function listSyncGroups(draft: RouterDraft): Map<string, Instance[]> {
  const grouped = draft.instances.filter(({ setup }) => setup.syncGroup !== null);
  return Map.groupBy(grouped, ({ setup }) => setup.syncGroup ?? '');
}

/** One member is not MASTER: none may be. */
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
 * A member that was to be handed over because another had a fault, and was not taken by anybody before that is mended, rises with
 * the rest: by itself it would wait for its successor to the end, and all would wait for it.
 */
function promoteGroup(draft: RouterDraft, members: readonly Instance[]): void {
  const now = members.flatMap(({ setup }) => draft.get(setup.name) ?? []);
  // a gate may have closed again since it wanted
  const isReady = ({ wantsMaster, waitingFor }: Instance): boolean => wantsMaster && waitingFor === null;
  if (!now.some(isReady) || !now.every((member) => isReady(member) || isAwaitingSuccessor(member))) return;
  for (const member of now) {
    const { name, syncGroup } = member.setup;
    if (isReady(member)) draft.dispatch(name, { type: 'promote' });
    else
      draft.dispatch(name, {
        type: 'go-on',
        cause: `sync group ${syncGroup} is whole again, and nobody has taken it over`,
      });
  }
}

function isAwaitingSuccessor({ state, handingOver }: Instance): boolean {
  if (state !== 'MASTER' || handingOver === null) return false;
  return handingOver.towards === 'BACKUP' && handingOver.otherwise === 'let-go' && !handingOver.yielded;
}

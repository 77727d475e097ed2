/**
 * The router contains all VRRP instances of one director. It passes events to the instances and keeps sync groups
 * consistent. From the tracker states it derives each instance's priority, its faults, and whether the instance may
 * become MASTER.
 *
 * This module does no I/O. It takes the current time as an argument, and returns the new state and the actions to
 * perform (effects) as JSON values.
 */
import type { Address } from '../../../model/address.ts';
import { advanceAddedVips, recordAddedVipClaim } from './added-vips.ts';
import { applyTracking } from './apply-tracking.ts';
import { advanceProbes, getProbingDeadlineMs, recordClaim, stopProbing } from './duplicate-address-detection.ts';
import { getAddressLossDeadlineMs, mergeTrackerStates, updateInterfaceFacts } from './evaluate-trackers.ts';
import type { Instance } from './instance-state.ts';
import { reconfigureRouter } from './reconfigure-router.ts';
import { computeEligibility, RouterDraft } from './router-draft.ts';
import type { Router, RouterEvent } from './router-state.ts';
import type { RouterMaps, RouterTable } from './router-table.ts';
import { checkStaleMaster, forgetStaleMastersOfOtherStates, recordMasterClaim } from './stale-master.ts';
import { nextDeadlineMs } from './state-machine.ts';
import { alignSyncGroups, dispatchAdvertisement, handOverGroup } from './sync-group.ts';

const NEVER = Number.POSITIVE_INFINITY;

export function newRouter(startedAtMs: number): Router {
  const around = { interfaces: {}, scripts: {}, services: {}, files: {}, ready: false, startedAtMs };
  return { instances: {}, around, holds: [], probing: {} };
}

/** Returns the new state of the instances in the event's scope, and the effects. Does not change the table. */
export function applyEvent(table: RouterTable, event: RouterEvent, nowMs: number): RouterDraft {
  const draft = new RouterDraft(table, event.scope, nowMs);
  handleEvent(draft, event);
  if (event.type !== 'stop') reconcile(draft);
  return draft;
}

/** Returns the time at which an instance needs its next `time` event, or null if none of its timers is running. */
export function getDeadlineMs(router: RouterMaps, instance: Instance, nowMs: number): number | null {
  const { around, probing, addedVips } = router;
  const { setup, waitingFor } = instance;
  const [atStartUp, added] = [probing.get(setup.name), addedVips.get(setup.name)?.probing];
  const earliestMs = Math.min(
    nextDeadlineMs(instance) ?? NEVER,
    (atStartUp && getProbingDeadlineMs(atStartUp, instance, around)) ?? NEVER,
    (added && getProbingDeadlineMs(added, instance, around)) ?? NEVER,
    waitingFor === null ? NEVER : (computeEligibility(router, instance, nowMs).opensAtMs ?? NEVER),
    getAddressLossDeadlineMs(setup, around, nowMs) ?? NEVER,
  );
  return earliestMs === NEVER ? null : earliestMs;
}

function handleEvent(draft: RouterDraft, event: RouterEvent): void {
  switch (event.type) {
    case 'config':
      reconfigureRouter(draft, event);
      break;
    case 'interfaces':
      draft.around = {
        ...draft.around,
        interfaces: updateInterfaceFacts(draft.around.interfaces, event.interfaces, draft.nowMs),
      };
      break;
    case 'tracking':
      onTracking(draft, event);
      break;
    case 'sockets':
      draft.around = { ...draft.around, socketProblems: event.problems };
      break;
    case 'ready':
      draft.around = { ...draft.around, ready: true };
      break;
    case 'holds':
      draft.holds = event.holds;
      break;
    case 'restraints':
      draft.around = { ...draft.around, restraints: event.restraints };
      break;
    case 'time':
      draft.dispatchToAll({ type: 'time' });
      break;
    case 'advertisement':
      onAdvertisement(draft, event);
      break;
    case 'claim':
      onClaim(draft, event);
      break;
    case 'dropped':
      onDropped(draft, event);
      break;
    case 'yield':
      handOverGroup(draft, event.instance, event.cause);
      break;
    case 'relay-ready':
    case 'end-lame-duck':
    case 'announce':
    case 'reclaim':
      draft.dispatch(event.instance, { type: event.type });
      break;
    case 'concede':
      draft.dispatch(event.instance, { type: 'silence', cause: event.cause });
      break;
    case 'addresses-removed':
      onAddressesRemoved(draft, event.interface, event.addresses);
      break;
    case 'stop':
      stop(draft, event.release);
      break;
  }
}

/**
 * Brings the router up to date after each event. It advances duplicate address detection, applies the tracker states,
 * and keeps the members of each sync group in the same state.
 */
function reconcile(draft: RouterDraft): void {
  advanceProbes(draft);
  advanceAddedVips(draft);
  applyTracking(draft);
  if (!draft.scope?.skipsGroups) alignSyncGroups(draft);
  applyTracking(draft); // Again, because holds now apply to an instance that has just left MASTER.
  forgetStaleMastersOfOtherStates(draft);
}

function onTracking(draft: RouterDraft, event: Extract<RouterEvent, { type: 'tracking' }>): void {
  const { scripts, services, files, processes = {}, ...rest } = draft.around;
  draft.around = {
    ...rest,
    scripts: mergeTrackerStates(scripts, event.scripts),
    services: mergeTrackerStates(services, event.services),
    files: mergeTrackerStates(files, event.files ?? {}),
    ...(event.processes && { processes: mergeTrackerStates(processes, event.processes) }),
  };
}

function onClaim(draft: RouterDraft, event: Extract<RouterEvent, { type: 'claim' }>): void {
  const { type: _type, scope: _scope, ...claim } = event;
  recordClaim(draft, claim);
  recordAddedVipClaim(draft, claim);
  recordMasterClaim(draft, claim);
}

function onDropped(draft: RouterDraft, { isAlive, ...event }: Extract<RouterEvent, { type: 'dropped' }>): void {
  const showsMaster = isAlive && checkStaleMaster(draft, event.instance);
  if (showsMaster) stopProbing(draft, event.instance);
  draft.dispatch(event.instance, showsMaster ? { ...event, isAlive } : event);
}

function onAddressesRemoved(draft: RouterDraft, interfaceName: string, addresses: readonly Address[]): void {
  const missing = new Set(addresses);
  for (const { setup, state } of draft.list()) {
    if (state !== 'MASTER') continue;
    const removed = setup.addresses.filter(
      ({ interface: addressInterface, address }) => addressInterface === interfaceName && missing.has(address),
    );
    if (removed.length > 0)
      draft.dispatch(setup.name, { type: 'addresses-removed', addresses: removed.map(({ address }) => address) });
  }
}

function stop(draft: RouterDraft, release: boolean): void {
  const cause = release ? 'stopped' : 'restarting';
  for (const { setup, state } of draft.list())
    if (state !== 'INIT') draft.dispatch(setup.name, { type: 'shutdown', release, cause, awaitSuccessor: release });
}

function onAdvertisement(draft: RouterDraft, event: Extract<RouterEvent, { type: 'advertisement' }>): void {
  draft.staleMasters.delete(event.instance);
  // Stopping the probes opens the gate, which must happen before the advertisement is handled.
  if (stopProbing(draft, event.instance)) applyTracking(draft);
  dispatchAdvertisement(draft, event.instance, event);
}

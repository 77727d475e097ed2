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
import type { Router, RouterEvent, RouterStep } from './router-state.ts';
import {
  checkStaleMaster,
  forgetStaleMaster,
  forgetStaleMastersOfOtherStates,
  recordMasterClaim,
} from './stale-master.ts';
import { nextDeadlineMs as instanceDeadlineMs } from './state-machine.ts';
import { alignSyncGroups, handOverGroup } from './sync-group.ts';

export function newRouter(startedAtMs: number): Router {
  const around = { interfaces: {}, scripts: {}, services: {}, files: {}, ready: false, startedAtMs };
  return { instances: {}, around, holds: [], probing: {} };
}

/** Applies one event to the router. Never throws. An event for an unknown instance is ignored. */
export function stepRouter(router: Router, event: RouterEvent, nowMs: number): RouterStep {
  const draft = new RouterDraft(router, nowMs);
  handleEvent(draft, event);
  if (event.type !== 'stop') reconcile(draft);
  return draft.result();
}

/** Returns the time at which the router needs its next `time` event, or null if no timer is running. */
export function nextDeadlineMs(router: Router, nowMs: number): number | null {
  const deadlines = Object.values(router.instances).flatMap((instance) => [
    instanceDeadlineMs(instance),
    ...listProbeDeadlinesMs(router, instance),
    instance.waitingFor === null ? null : computeEligibility(router, instance, nowMs).opensAtMs,
    getAddressLossDeadlineMs(instance.setup, router.around, nowMs),
  ]);
  const known = deadlines.filter((atMs) => atMs !== null);
  return known.length === 0 ? null : Math.min(...known);
}

function listProbeDeadlinesMs({ probing = {}, addedVips = {}, around }: Router, instance: Instance): (number | null)[] {
  const { name } = instance.setup;
  const running = [probing[name], addedVips[name]?.probing].filter((own) => own !== undefined);
  return running.map((own) => getProbingDeadlineMs(own, instance, around));
}

/**
 * Whether all instances have stopped. After a `stop` event, the result can remain false until other directors have
 * taken over the MASTER roles.
 */
export function hasStopped(router: Router): boolean {
  return Object.values(router.instances).every(({ state }) => state === 'INIT');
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
    case 'time':
      draft.dispatchToAll({ type: 'time' });
      break;
    case 'advertisement':
      forgetStaleMaster(draft, event.instance);
      if (stopProbing(draft, event.instance)) applyTracking(draft); // Stopping the probes opens the gate, which must happen before the advertisement is handled.
      draft.dispatch(event.instance, event);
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
      draft.dispatch(event.instance, { type: event.type });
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
  alignSyncGroups(draft);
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

function onClaim(draft: RouterDraft, { type: _type, ...claim }: Extract<RouterEvent, { type: 'claim' }>): void {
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
  for (const { setup, state } of draft.instances) {
    if (state !== 'MASTER') continue;
    const removed = setup.addresses.filter(
      ({ interface: addressInterface, address }) => addressInterface === interfaceName && addresses.includes(address),
    );
    if (removed.length > 0)
      draft.dispatch(setup.name, { type: 'addresses-removed', addresses: removed.map(({ address }) => address) });
  }
}

function stop(draft: RouterDraft, release: boolean): void {
  const cause = release ? 'stopped' : 'restarting';
  for (const { setup, state } of draft.instances)
    if (state !== 'INIT') draft.dispatch(setup.name, { type: 'shutdown', release, cause, awaitSuccessor: release });
}

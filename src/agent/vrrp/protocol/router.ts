/**
 * All instances of one director together: routes events to them, keeps sync groups whole, and turns what is watched into
 * priorities, faults and gates. Pure like the machine; the state is JSON, the effects are data, time is an argument.
 */
import type { Address } from '../../../model/address.ts';
import type { Advertisement } from '../../wire/vrrp.ts';
import type { Claim } from './address-conflicts.ts';
import { applyTracking } from './apply-tracking.ts';
import {
  advanceProbes,
  getProbingDeadlineMs,
  type Probing,
  recordClaim,
  stopProbing,
} from './duplicate-address-detection.ts';
import type { InstanceSetup } from './instance-setup.ts';
import type { Effect, FoundAddressState, Instance } from './instance-state.ts';
import { reconfigureRouter } from './reconfigure-router.ts';
import { computeEligibility, RouterDraft } from './router-draft.ts';
import { nextDeadlineMs as instanceDeadlineMs } from './state-machine.ts';
import type { TrackerState } from './supervisor-messages.ts';
import { alignSyncGroups, handOverGroup } from './sync-group.ts';
import type { Hold } from './takeover-hold.ts';
import {
  getAddressLossDeadlineMs,
  type InterfaceState,
  mergeTrackerStates,
  type TrackedState,
  updateInterfaceFacts,
} from './tracking.ts';

export interface Router {
  readonly instances: Readonly<Record<string, Instance>>;
  readonly around: TrackedState;
  readonly holds: readonly Hold[];
  /** By instance: those that ask who has their addresses; a recording of an earlier release has none. */
  readonly probing?: Readonly<Record<string, Probing>>;
}

export type RouterEvent =
  /**
   * Also the first one. `found`: what the kernel has of each instance's addresses, `silentMs`: for how long yet a lame duck's
   * are on the loopback, `probes`: whether neighbours are asked for what was not found; all looked at for new instances only.
   */
  | {
      readonly type: 'config';
      readonly setups: readonly InstanceSetup[];
      readonly found: Readonly<Record<string, FoundAddressState>>;
      readonly probes?: boolean;
      readonly silentMs?: Readonly<Record<string, number>>;
    }
  | { readonly type: 'interfaces'; readonly interfaces: Readonly<Record<string, InterfaceState>> }
  | {
      readonly type: 'tracking';
      readonly scripts: Readonly<Record<string, TrackerState>>;
      readonly services: Readonly<Record<string, TrackerState>>;
      readonly files?: Readonly<Record<string, TrackerState>>;
    }
  | { readonly type: 'ready' }
  /** All that hold from now on. */
  | { readonly type: 'holds'; readonly holds: readonly Hold[] }
  | { readonly type: 'time' }
  | {
      readonly type: 'advertisement';
      readonly instance: string;
      readonly advertisement: Advertisement;
      readonly source: Address;
    }
  | {
      readonly type: 'dropped';
      readonly instance: string;
      readonly reason: string;
      readonly isAlive?: true;
      readonly source?: Address;
    }
  /** A neighbour says that it has an address. */
  | ({ readonly type: 'claim' } & Claim)
  | { readonly type: 'yield'; readonly instance: string }
  | { readonly type: 'relay-ready'; readonly instance: string }
  | { readonly type: 'end-lame-duck'; readonly instance: string }
  | { readonly type: 'addresses-removed'; readonly interface: string; readonly addresses: readonly Address[] }
  | { readonly type: 'stop'; readonly release: boolean };

export interface RouterStep {
  readonly router: Router;
  readonly effects: readonly Effect[];
}

export function newRouter(startedAtMs: number): Router {
  const around = { interfaces: {}, scripts: {}, services: {}, files: {}, ready: false, startedAtMs };
  return { instances: {}, around, holds: [], probing: {} };
}

/** The one way in. Never throws; an event for an instance that is not there changes nothing. */
export function stepRouter(router: Router, event: RouterEvent, nowMs: number): RouterStep {
  const draft = new RouterDraft(router, nowMs);
  handleEvent(draft, event);
  if (event.type !== 'stop') reconcile(draft);
  return draft.result();
}

/** The next moment at which a `time` event is due, or null. */
export function nextDeadlineMs(router: Router, nowMs: number): number | null {
  const deadlines = Object.values(router.instances).flatMap((instance) => [
    instanceDeadlineMs(instance),
    getProbeDeadlineMs(router, instance),
    instance.waitingFor === null ? null : computeEligibility(router, instance, nowMs).opensAtMs,
    getAddressLossDeadlineMs(instance.setup, router.around, nowMs),
  ]);
  const known = deadlines.filter((atMs) => atMs !== null);
  return known.length === 0 ? null : Math.min(...known);
}

function getProbeDeadlineMs({ probing = {}, around }: Router, instance: Instance): number | null {
  const own = probing[instance.setup.name];
  return own === undefined ? null : getProbingDeadlineMs(own, instance, around);
}

/** Whether every instance has ended: after a `stop` that waits for successors. */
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
      draft.around = {
        ...draft.around,
        scripts: mergeTrackerStates(draft.around.scripts, event.scripts),
        services: mergeTrackerStates(draft.around.services, event.services),
        files: mergeTrackerStates(draft.around.files, event.files ?? {}),
      };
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
      if (stopProbing(draft, event.instance)) applyTracking(draft); // it waits for no answers any more when it hears this
      draft.dispatch(event.instance, event);
      break;
    case 'claim':
      recordClaim(draft, { interface: event.interface, address: event.address, mac: event.mac });
      break;
    case 'dropped':
      if (event.isAlive) stopProbing(draft, event.instance);
      draft.dispatch(event.instance, event);
      break;
    case 'yield':
      handOverGroup(draft, event.instance);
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

/** Neighbours and watched things, then sync groups, until nothing changes any more. */
function reconcile(draft: RouterDraft): void {
  advanceProbes(draft);
  applyTracking(draft);
  alignSyncGroups(draft);
  applyTracking(draft); // one that was MASTER and no longer is may be held
}

function onAddressesRemoved(draft: RouterDraft, interfaceName: string, addresses: readonly Address[]): void {
  for (const { setup, state } of draft.instances) {
    if (state !== 'MASTER') continue;
    const ours = setup.addresses.filter(
      ({ interface: addressInterface, address }) => addressInterface === interfaceName && addresses.includes(address),
    );
    if (ours.length > 0)
      draft.dispatch(setup.name, { type: 'addresses-removed', addresses: ours.map(({ address }) => address) });
  }
}

function stop(draft: RouterDraft, release: boolean): void {
  const cause = release ? 'stopped' : 'restarting';
  for (const { setup, state } of draft.instances)
    if (state !== 'INIT') draft.dispatch(setup.name, { type: 'shutdown', release, cause, awaitSuccessor: release });
}

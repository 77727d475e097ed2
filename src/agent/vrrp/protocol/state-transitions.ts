/**
 * The state transitions of a VRRP instance, and the actions that the RFC requires for each transition. state-machine.ts
 * decides when a transition happens.
 */
import type { Address } from '../../../model/address.ts';
import type { Advertisement, Authentication } from '../../wire/vrrp.ts';
import type { InstanceSetup } from './instance-setup.ts';
import type { Effect, Instance, InstanceStateName, Step } from './instance-state.ts';
import { ANSWER_WAIT_MS, choosePriorityForTakeover, getAdvertisedPriority } from './restraints.ts';
import { addressLifetimeSeconds, addressRefreshMs, masterDownMs } from './timer-intervals.ts';

const MASTER_TIMERS_OFF = {
  advertAtMs: null,
  lastAdvertMs: null,
  addressRefreshAtMs: null,
  announceAtMs: [],
  awaitsAnswer: undefined,
  predecessor: undefined,
  tie: undefined,
  announceRefreshAtMs: null,
  reclaimedMs: null,
  reclaimAtMs: null,
  handingOver: null,
  relay: null,
} as const;

/**
 * The delay before the new MASTER announces the VIPs once more after a hand-over. This announcement is needed because
 * the old MASTER answers ARP for the VIPs until it receives the first advertisement of the new MASTER.
 */
const POST_HAND_OVER_ANNOUNCE_MS = 250;

export function buildAdvertisement(instance: Instance, priority = getAdvertisedPriority(instance)): Advertisement {
  const { setup } = instance;
  const { version, vrid, advertised: addresses, advertIntervalMs } = setup;
  const authentication = version === 2 ? getAuthentication(setup) : null;
  return { version, vrid, priority, addresses, advertIntervalMs, authentication };
}

/** Returns the authentication fields of a version 2 advertisement (RFC 2338 section 5.3.6). */
export function getAuthentication({ password, usesAh }: InstanceSetup): Authentication {
  if (password === null) return { type: 0, data: '' };
  return usesAh ? { type: 2, data: '' } : { type: 1, data: password };
}

/**
 * Sends an advertisement. An advertisement with priority 0 tells the peers that the instance gives up the MASTER role.
 */
export function send(instance: Instance, nowMs: number, priority = getAdvertisedPriority(instance)): Step {
  const { name, interface: interfaceName, advertIntervalMs: toldIntervalMs } = instance.setup;
  return {
    instance: { ...instance, lastAdvertMs: nowMs, toldIntervalMs, advertsSent: instance.advertsSent + 1 },
    effects: [
      { type: 'send', instance: name, interface: interfaceName, advertisement: buildAdvertisement(instance, priority) },
    ],
  };
}

/**
 * Enters the MASTER state (RFC 9568 section 6.4.2). Sends an advertisement, adds and announces the VIPs, and sets the
 * Adver_Timer.
 */
export function becomeMaster(instance: Instance, nowMs: number, cause: string): Step {
  const taken = chain(send(choosePriorityForTakeover(instance, nowMs), nowMs), (next) => takeAddresses(next, nowMs));
  const handedOver = instance.relay?.handsOver && { predecessor: instance.relay.to };
  return {
    instance: enterState({ ...taken.instance, ...handedOver }, 'MASTER', nowMs, cause),
    effects: [...taken.effects, createTransitionEffect(instance, 'MASTER', cause)],
  };
}

/**
 * Continues as MASTER after a restart of the VRRP process, so that peers and clients see no change. This function is
 * used if the previous process was MASTER shortly before the restart (vips-found-at-startup.ts).
 * @param announces - whether the neighbours may not know where the VIPs are
 */
export function adoptMaster(instance: Instance, nowMs: number, announces: boolean): Step {
  const kept = (next: Instance): Step => ({ instance: startMasterTimers(next, nowMs), effects: addAddresses(next) });
  const held = chain(send(instance, nowMs), announces ? (next) => takeAddresses(next, nowMs) : kept);
  const cause = 'adopted the VIPs after a restart or reconfiguration';
  return { instance: enterState(held.instance, 'MASTER', nowMs, cause), effects: held.effects };
}

function takeAddresses(instance: Instance, nowMs: number): Step {
  const { garp } = instance.setup;
  const again = Array.from({ length: garp.again }, () => nowMs + garp.againAfterMs);
  const afterSilence = instance.relay === null || garp.count === 0 ? [] : [nowMs + POST_HAND_OVER_ANNOUNCE_MS];
  const announceAtMs = [...afterSilence, ...again].sort((a, b) => a - b);
  const master = { ...startMasterTimers(instance, nowMs), announceAtMs };
  // Only a director that has never seen a MASTER waits. If one has fallen silent, clients need the announcement now.
  if (instance.lowersPriority && instance.heardAtMs === null)
    return { instance: postponeAnnouncement(master, garp.count, nowMs), effects: addAddresses(instance) };
  return { instance: master, effects: [...addAddresses(instance), announce(instance, garp.count)] };
}

/** Call this right after an advertisement, to which another MASTER can answer. */
export function postponeAnnouncement(instance: Instance, rounds: number, nowMs: number): Instance {
  const postponed = Array.from({ length: rounds }, () => nowMs + ANSWER_WAIT_MS);
  const announceAtMs = [...postponed, ...instance.announceAtMs].sort((a, b) => a - b);
  return { ...instance, announceAtMs, awaitsAnswer: true };
}

/** Starts the timers of a MASTER, and clears the fields that only a BACKUP uses. */
function startMasterTimers(instance: Instance, nowMs: number): Instance {
  const { advertIntervalMs, garp } = instance.setup;
  return {
    ...instance,
    masterAdvertMs: advertIntervalMs,
    master: null,
    masterDownAtMs: null,
    wantsMaster: false,
    yielded: false,
    masterPriority: null,
    preemptFromMs: null,
    holdsAddresses: true,
    lameDuck: null,
    relay: null,
    advertAtMs: nowMs + advertIntervalMs,
    addressRefreshAtMs: nowMs + addressRefreshMs(advertIntervalMs),
    announceRefreshAtMs: garp.refreshMs > 0 ? nowMs + garp.refreshMs : null,
  };
}

/**
 * Enters BACKUP and sets the Active_Down_Timer (RFC 9568 sections 6.4.1 and 6.4.3).
 * @param waitMs - the time to wait instead of master_down, for example when a crashed process left VIPs behind
 */
export function becomeBackup(instance: Instance, nowMs: number, cause: string, waitMs?: number): Step {
  const next: Instance = {
    ...instance,
    ...MASTER_TIMERS_OFF,
    wantsMaster: false,
    masterDownAtMs: nowMs + (waitMs ?? getMasterDownMs(instance)),
  };
  return {
    instance: enterState(next, 'BACKUP', nowMs, cause),
    effects: [createTransitionEffect(instance, 'BACKUP', cause)],
  };
}

/** Gives up the MASTER role. Priority 0 is sent first, so that peers wait only for their skew time. */
export function resign(instance: Instance, nowMs: number): Step {
  return chain(send(instance, nowMs, 0), releaseAddresses);
}

/** Deletes the instance's VIPs, unless the instance knows that they are not on their interfaces. */
export function releaseAddresses(instance: Instance): Step {
  if (!instance.holdsAddresses) return { instance, effects: [] };
  const { name, addresses } = instance.setup;
  return {
    instance: { ...instance, holdsAddresses: false },
    effects: [{ type: 'delete-addresses', instance: name, addresses }],
  };
}

/** Enters FAULT or INIT and stops the VRRP timers. */
export function becomeInactive(instance: Instance, state: 'FAULT' | 'INIT', nowMs: number, cause: string): Step {
  const next: Instance = {
    ...instance,
    ...MASTER_TIMERS_OFF,
    wantsMaster: false,
    masterDownAtMs: null,
    preemptFromMs: null,
    master: null,
    masterAdvertMs: instance.setup.advertIntervalMs,
  };
  return { instance: enterState(next, state, nowMs, cause), effects: [createTransitionEffect(instance, state, cause)] };
}

/**
 * Adds the VIPs to their interfaces. A former MASTER may still have them on the loopback to serve its existing
 * connections. They are removed from there afterwards.
 */
function addAddresses(instance: Instance): Effect[] {
  const { name, addresses } = instance.setup;
  const added: Effect = {
    type: 'add-addresses',
    instance: name,
    addresses,
    lifetimeSeconds: getVipLifetimeSeconds(instance),
  };
  return [added, ...endLameDuck(instance).effects];
}

/**
 * Ends the lame-duck period, in which a former MASTER keeps the VIPs on the loopback to serve its existing connections.
 * Removes the VIPs from the loopback if they are there.
 */
export function endLameDuck(instance: Instance): Step {
  if (instance.lameDuck === null) return noEffects(instance);
  const { name, addresses } = instance.setup;
  return {
    instance: { ...instance, lameDuck: null },
    effects: [{ type: 'unsilence-addresses', instance: name, addresses }],
  };
}

export function announce(instance: Instance, rounds: number, only?: readonly Address[]): Effect {
  const { name, addresses, garp } = instance.setup;
  const chosen = only === undefined ? addresses : addresses.filter(({ address }) => only.includes(address));
  return { type: 'announce', instance: name, addresses: chosen, rounds, intervalMs: garp.intervalMs };
}

export function getVipLifetimeSeconds({ setup, priority }: Instance): number {
  return addressLifetimeSeconds(masterDownMs(setup.version, priority, setup.advertIntervalMs));
}

/** Returns the master_down interval, computed from the advertisement interval of the last known MASTER. */
export function getMasterDownMs({ setup, priority, masterAdvertMs }: Instance): number {
  return masterDownMs(setup.version, priority, masterAdvertMs);
}

export function noEffects(instance: Instance): Step {
  return { instance, effects: [] };
}

/**
 * Runs two state machine steps in sequence. Returns the final state of the instance and the actions (effects) of both
 * steps.
 */
export function chain(first: Step, next: (instance: Instance) => Step): Step {
  const second = next(first.instance);
  return { instance: second.instance, effects: [...first.effects, ...second.effects] };
}

function enterState(instance: Instance, state: InstanceStateName, nowMs: number, cause: string): Instance {
  return { ...instance, state, sinceMs: nowMs, cause, transitions: instance.transitions + 1 };
}

function createTransitionEffect(from: Instance, to: InstanceStateName, cause: string): Effect {
  return { type: 'transition', instance: from.setup.name, from: from.state, to, cause };
}

/**
 * The VRRP state machine of one instance as a pure function. It follows RFC 9568 section 6.4 (and RFC 5798 and RFC 3768
 * where they differ), with the branches in RFC order. Behaviour beyond the RFC is marked "Extension":
 * - the FAULT state and sync groups
 * - the start gate: conditions that must be met before an instance may become MASTER
 * - the planned hand-over of the MASTER role
 * - restraints on a director that has been away
 * - adoption: a restarted process keeps the VIPs of the previous process and stays MASTER
 * - stepping down after a stall, that is, after the process could not run for too long
 *
 * ```
 *            startup                    Active_Down_Timer expires
 *   INIT ─────────────▶ BACKUP ────────────────────────────────────────▶ MASTER
 *     │ owner (255) or    ▲ │ ◀───────────────────────────────────────────  │
 *     │ adopted           │ │   higher priority seen, hand-over, stall      │
 *     └──────▶ MASTER     │ ▼ faults                                 faults │
 *                         FAULT ◀───────────────────────────────────────────┘
 * ```
 */
import {
  onBackupAdvertisement,
  onBackupPriorityChange,
  onBackupTimer,
  postponeTakeover,
  promoteBackup,
} from './backup-state.ts';
import {
  handOver,
  leaveMaster,
  onGroupTakenOver,
  onHandOverCancelled,
  onHandOverRequest,
  onMasterFaultsCleared,
  shortenLameDuck,
  stepDownFor,
} from './hand-over.ts';
import { onRelayReady } from './hand-over-connection-forwarding.ts';
import type { EventOf, Instance, InstanceEvent, InstanceStateName, Step } from './instance-state.ts';
import {
  demoteMaster,
  onAnnounceRequest,
  onMasterAdvertisement,
  onMasterTimer,
  onReclaimRequest,
  reclaim,
  restoreRemovedAddresses,
} from './master-state.ts';
import { hasNoPeers } from './peers.ts';
import { reconfigureInstance } from './reconfigure-instance.ts';
import { onRestrain } from './restraints.ts';
import {
  adoptMaster,
  becomeBackup,
  becomeInactive,
  becomeMaster,
  chain,
  endLameDuck,
  noEffects,
  releaseAddresses,
  resign,
} from './state-transitions.ts';
import { masterDownMs, skewMs } from './timer-intervals.ts';

type Handlers = {
  readonly [Type in InstanceEvent['type']]?: (instance: Instance, event: EventOf<Type>, nowMs: number) => Step;
};

/** Default handlers that ignore the hand-over events. Only some states need to react to these events. */
const IGNORED_HAND_OVER_EVENTS: Handlers = {
  'hand-over': noEffects,
  silence: noEffects,
  reclaim: noEffects,
  announce: noEffects,
  'go-on': noEffects,
  'relay-ready': noEffects,
  'end-lame-duck': noEffects,
};

/**
 * The event handlers for each state. An event that has no handler in the current state changes nothing, and is reported
 * with an effect of type `unexpected`.
 */
const HANDLERS: Readonly<Record<InstanceStateName, Handlers>> = {
  INIT: {
    ...IGNORED_HAND_OVER_EVENTS,
    startup: onStartup,
    advertisement: noEffects,
    time: noEffects,
    dropped: countDrop,
    demote: noEffects,
    'addresses-removed': noEffects,
    priority: setPriority,
    faults: (instance, { faults }) => noEffects({ ...instance, faults }),
    gate: setGate,
    restrain: onRestrain,
    setup: reconfigureInstance,
  },
  BACKUP: {
    ...IGNORED_HAND_OVER_EVENTS,
    shutdown: onShutdown,
    advertisement: onBackupAdvertisement,
    time: (instance, event, nowMs) =>
      chain(expireLameDuck(instance, nowMs), (next) => onBackupTimer(next, event, nowMs)),
    dropped: onBackupPacketDropped,
    priority: onBackupPriorityChange,
    faults: onFaults,
    gate: onBackupGateChange,
    restrain: onRestrain,
    promote: promoteBackup,
    demote: noEffects,
    'relay-ready': onRelayReady,
    'end-lame-duck': endLameDuck,
    'addresses-removed': noEffects,
    setup: reconfigureInstance,
  },
  MASTER: {
    ...IGNORED_HAND_OVER_EVENTS,
    shutdown: onShutdown,
    advertisement: onMasterAdvertisement,
    time: onMasterTimer,
    dropped: onMasterPacketDropped,
    priority: setPriority,
    faults: onFaults,
    gate: setGate,
    restrain: onRestrain,
    demote: demoteMaster,
    'hand-over': onHandOverRequest,
    silence: onGroupTakenOver,
    reclaim: onReclaimRequest,
    announce: onAnnounceRequest,
    'go-on': onHandOverCancelled,
    'addresses-removed': restoreRemovedAddresses,
    setup: reconfigureInstance,
  },
  FAULT: {
    ...IGNORED_HAND_OVER_EVENTS,
    shutdown: onShutdown,
    advertisement: (instance) => noEffects({ ...instance, advertsReceived: instance.advertsReceived + 1 }),
    time: (instance, _event, nowMs) => expireLameDuck(instance, nowMs),
    'end-lame-duck': endLameDuck,
    dropped: countDrop,
    priority: setPriority,
    faults: onFaultsWhileInFault,
    gate: setGate,
    restrain: onRestrain,
    demote: noEffects,
    'addresses-removed': noEffects,
    setup: reconfigureInstance,
  },
};

/**
 * Applies one event to an instance, and returns the new state and the actions to perform. The function is deterministic
 * and never throws.
 */
export function step(instance: Instance, event: InstanceEvent, nowMs: number): Step {
  const steppedDown = stepDownIfStalled(instance, event, nowMs);
  if (steppedDown !== undefined) return chain(steppedDown, (next) => step(next, event, nowMs));
  const handle = HANDLERS[instance.state][event.type] as
    | ((instance: Instance, event: InstanceEvent, nowMs: number) => Step)
    | undefined;
  if (handle !== undefined) return handle(instance, event, nowMs);
  const { setup, state } = instance;
  return { instance, effects: [{ type: 'unexpected', instance: setup.name, state, event: event.type }] };
}

/** Returns the time at which the instance needs its next `time` event, or null if no timer is running. */
export function nextDeadlineMs(instance: Instance): number | null {
  const timers = [
    instance.masterDownAtMs,
    instance.advertAtMs,
    instance.addressRefreshAtMs,
    instance.announceAtMs[0] ?? null,
    instance.announceRefreshAtMs,
    instance.reclaimAtMs,
    instance.handingOver?.deadlineMs ?? null,
    instance.state === 'INIT' ? null : (instance.lameDuck?.untilMs ?? null),
  ].filter((atMs) => atMs !== null);
  return timers.length === 0 ? null : Math.min(...timers);
}

/**
 * Makes a MASTER step down if it has sent no advertisement for the master_down interval (an extension to the RFC).
 * Another router has probably become MASTER by then. The instance steps down before it sends anything, so that it does
 * not compete with that router. A shutdown event skips this check, so that priority 0 is still sent.
 *
 * As BACKUP, the instance then waits only one advertisement interval plus the skew time. A new MASTER would advertise
 * within that time. If there is no new MASTER, the short wait keeps the outage short.
 */
function stepDownIfStalled(instance: Instance, event: InstanceEvent, nowMs: number): Step | undefined {
  if (!isStalled(instance, nowMs) || event.type === 'shutdown') return undefined;
  const { lastAdvertMs, toldIntervalMs, setup, priority } = instance;
  const limitMs = masterDownMs(setup.version, priority, toldIntervalMs);
  const silentMs = nowMs - (lastAdvertMs ?? nowMs);
  const cause = `VRRP process stalled: no advertisement sent for ${Math.round(silentMs)} ms, longer than master_down (${Math.round(limitMs)} ms)`;
  const waitMs = toldIntervalMs + skewMs(setup.version, priority, toldIntervalMs);
  return chain(releaseAddresses(instance), (next) =>
    next.handingOver === null
      ? becomeBackup(next, nowMs, cause, waitMs)
      : leaveMaster(next, next.handingOver, nowMs, cause),
  );
}

export function isStalled({ state, lastAdvertMs, toldIntervalMs, setup, priority }: Instance, nowMs: number): boolean {
  if (state !== 'MASTER' || lastAdvertMs === null) return false;
  if (nowMs - lastAdvertMs <= masterDownMs(setup.version, priority, toldIntervalMs)) return false;
  // A unicast instance without peers stays MASTER, because no other router can have taken over.
  return !(setup.transport === 'unicast' && hasNoPeers(setup));
}

function expireLameDuck(instance: Instance, nowMs: number): Step {
  return instance.lameDuck !== null && nowMs >= instance.lameDuck.untilMs ? endLameDuck(instance) : noEffects(instance);
}

/** Handles the Startup event of RFC 9568 section 6.4.1. */
function onStartup(
  instance: Instance,
  { found, silentMs, announces = false }: EventOf<'startup'>,
  nowMs: number,
): Step {
  const lameDuck = silentMs === undefined ? null : { untilMs: nowMs + silentMs };
  const updated: Instance = { ...instance, holdsAddresses: found !== 'absent', lameDuck };
  const { setup, faults: startupFaults } = instance;
  if (startupFaults.length > 0)
    return chain(releaseAddresses(updated), (next) => becomeInactive(next, 'FAULT', nowMs, startupFaults.join(', ')));
  if (found === 'fresh') return adoptMaster(updated, nowMs, announces); // Extension: hitless restart.
  // The address owner becomes MASTER immediately.
  if (updated.priority === 255 && setup.syncGroup === null && updated.waitingFor === null)
    return becomeMaster(updated, nowMs, 'address owner (priority 255)');
  // Extension: leftover VIPs show that this director was MASTER recently, so wait only one interval for another MASTER.
  if (found === 'stale')
    return becomeBackup(updated, nowMs, 'started with VIPs left by the previous process', setup.advertIntervalMs);
  return becomeBackup(updated, nowMs, 'started', updated.priority === 255 ? 0 : undefined);
}

/**
 * Handles the Shutdown event of RFC 9568 sections 6.4.2 and 6.4.3. Extension: if `release` is false, the VIPs stay on
 * their interfaces, so that the next VRRP process can continue with them.
 */
function onShutdown(instance: Instance, event: EventOf<'shutdown'>, nowMs: number): Step {
  const { release, cause, awaitSuccessor = false } = event;
  if (!release) return noEffects(becomeInactive(instance, 'INIT', nowMs, cause).instance); // No effects: a restart is invisible to the network.
  if (instance.state === 'MASTER' && awaitSuccessor)
    return handOver(instance, { towards: 'INIT', cause, yielded: false, otherwise: 'let-go' }, nowMs);
  const released = instance.state === 'MASTER' ? resign(instance, nowMs) : releaseAddresses(instance);
  const silent = chain(released, (next) => (awaitSuccessor ? shortenLameDuck(next, nowMs) : endLameDuck(next)));
  return chain(silent, (next) => becomeInactive(next, 'INIT', nowMs, cause));
}

function countDrop(instance: Instance, { reason }: EventOf<'dropped'>): Step {
  return noEffects({ ...instance, dropped: { ...instance.dropped, [reason]: (instance.dropped[reason] ?? 0) + 1 } });
}

/**
 * Counts a packet that a MASTER has dropped.
 *
 * Extension to the RFC: a MASTER that hands over its role keeps serving until a peer advertises. An advertisement with
 * a valid HMAC signature counts for this even if it was dropped for a wrong timestamp. Otherwise the hand-over would
 * time out, and there would be two MASTERs.
 *
 * A router that is not a peer but advertises our VIPs has also announced them, so the MASTER announces them again.
 */
function onMasterPacketDropped(instance: Instance, event: EventOf<'dropped'>, nowMs: number): Step {
  const { instance: counted } = countDrop(instance, event);
  const { isAlive, hasOwnVip, source, reason } = event;
  if (hasOwnVip && counted.handingOver === null) return reclaim(counted, nowMs);
  if (counted.handingOver === null || !isAlive || source === undefined) return noEffects(counted);
  return stepDownFor({ ...counted, master: source }, source, `${source} advertises (packet dropped: ${reason})`, nowMs);
}

function onBackupPacketDropped(instance: Instance, event: EventOf<'dropped'>, nowMs: number): Step {
  const { instance: counted } = countDrop(instance, event);
  return noEffects(event.isAlive === true ? postponeTakeover(counted, nowMs) : counted);
}

function setPriority(instance: Instance, { priority }: EventOf<'priority'>): Step {
  return noEffects({ ...instance, priority });
}

function setGate(instance: Instance, { waitingFor }: EventOf<'gate'>): Step {
  return noEffects({ ...instance, waitingFor });
}

/**
 * Handles the event that allows or forbids a BACKUP to become MASTER.
 *
 * A ban cancels the preparations for a takeover. The instance forgets that it asked the supervisor to forward existing
 * connections to the old MASTER, and asks again after the ban. A sync group member stops counting as ready, and checks
 * the ban again every advertisement interval.
 */
function onBackupGateChange(instance: Instance, event: EventOf<'gate'>, nowMs: number): Step {
  if (event.waitingFor === null) return setGate(instance, event);
  const { wantsMaster, masterDownAtMs, masterAdvertMs } = instance;
  const atMs = wantsMaster ? nowMs + masterAdvertMs : masterDownAtMs;
  return setGate({ ...instance, relay: null, wantsMaster: false, masterDownAtMs: atMs }, event);
}

/**
 * Puts the instance into the FAULT state when a fault is reported (an extension to the RFC). A MASTER that can still
 * serve traffic first hands over its role. A MASTER that cannot serve traffic first sends priority 0.
 */
function onFaults(instance: Instance, event: EventOf<'faults'>, nowMs: number): Step {
  const updated: Instance = { ...instance, faults: event.faults };
  const isMaster = instance.state === 'MASTER';
  if (event.faults.length === 0) return isMaster ? onMasterFaultsCleared(updated) : noEffects(updated);
  const cause = event.faults.join(', ');
  const isStopping = instance.handingOver?.towards === 'INIT';
  if (isMaster && event.canServe) {
    if (isStopping) return noEffects(updated);
    return handOver(updated, { towards: 'FAULT', cause, yielded: false, otherwise: 'let-go' }, nowMs);
  }
  const released = isMaster ? resign(updated, nowMs) : releaseAddresses(updated);
  return chain(released, (next) => becomeInactive(next, isStopping ? 'INIT' : 'FAULT', nowMs, cause));
}

function onFaultsWhileInFault(instance: Instance, event: EventOf<'faults'>, nowMs: number): Step {
  const updated: Instance = { ...instance, faults: event.faults };
  if (event.faults.length > 0) return noEffects({ ...updated, cause: event.faults.join(', ') });
  return becomeBackup(updated, nowMs, `recovered; the fault was: ${instance.cause}`);
}

/**
 * The MASTER state (Active in RFC 9568 section 6.4.3), with the branches in RFC order. Behaviour beyond the RFC is
 * marked "Extension".
 */

import { type Address, compareAddresses } from '../../../model/address.ts';
import { cancelHandOver, checkHandOverTimeout, handOver, leaveMaster, stepDownFor } from './hand-over.ts';
import type { InstanceSetup } from './instance-setup.ts';
import type { EventOf, Instance, Step } from './instance-state.ts';
import { ANSWER_WAIT_MS, getAdvertisedPriority } from './restraints.ts';
import {
  announce,
  chain,
  getVipLifetimeSeconds,
  noEffects,
  postponeAnnouncement,
  resign,
  send,
} from './state-transitions.ts';
import { addressRefreshMs } from './timer-intervals.ts';

/** A successor ignores its predecessor for one interval, so the member that breaks a tie can need that long. */
const TIE_WAIT_INTERVALS = 1.5;
/** An older tie belongs to an earlier contest. */
const TIE_MEMORY_INTERVALS = 4;

/** Handles an advertisement that arrives in the MASTER state (RFC 9568 section 6.4.3). */
export function onMasterAdvertisement(instance: Instance, event: EventOf<'advertisement'>, nowMs: number): Step {
  const updated: Instance = { ...instance, advertsReceived: instance.advertsReceived + 1 };
  const { setup } = updated;
  const { priority, advertIntervalMs } = event.advertisement;
  if (updated.handingOver !== null && priority === 0) return onMutualHandOver(updated, event.source, nowMs);
  // Another MASTER is resigning: advertise immediately.
  if (priority === 0) return chain(advertiseNow(updated, nowMs), (next) => keepRole(next, event, nowMs));
  // The higher priority wins. On a tie, the higher address wins.
  const own = getAdvertisedPriority(updated);
  const higher = priority > own || (priority === own && losesTie(setup, event.source));
  // Extension: advertisements have no sequence number, and one from before a hand-over can arrive after it.
  if (higher && event.source === updated.predecessor && updated.handingOver === null) return noEffects(updated);
  const waiting = higher && priority === own ? postponeTie(updated, advertIntervalMs, nowMs) : undefined;
  if (waiting !== undefined) return noEffects(waiting);
  // Extension: during a hand-over, any router that advertises is the successor.
  if (higher || updated.handingOver !== null) {
    const masterAdvertMs = setup.version === 3 ? advertIntervalMs : setup.advertIntervalMs;
    const cause = describePriorities(updated, event);
    return stepDownFor({ ...updated, masterAdvertMs, master: event.source }, event.source, cause, nowMs);
  }
  // The sender has a lower priority, so RFC 9568 requires an immediate advertisement. RFC 5798 sends none.
  const answered = setup.answerLowerPriority === false ? noEffects(updated) : advertiseNow(updated, nowMs);
  return chain(answered, (next) => keepRole(next, event, nowMs));
}

/**
 * Extension: one member breaks a tie for its whole sync group. Another member may not know that member's addresses,
 * and with the opposite order both directors would step down. It therefore gives way only if the tie goes on.
 */
function postponeTie(instance: Instance, peerIntervalMs: number, nowMs: number): Instance | undefined {
  const { setup, handingOver, tie } = instance;
  if (!setup.postponesTies || handingOver !== null) return undefined;
  const intervalMs = Math.max(setup.advertIntervalMs, peerIntervalMs);
  if (tie === undefined || nowMs > tie.sinceMs + TIE_MEMORY_INTERVALS * intervalMs)
    return { ...instance, tie: { sinceMs: nowMs } };
  return nowMs < tie.sinceMs + TIE_WAIT_INTERVALS * intervalMs ? instance : undefined;
}

function describePriorities(instance: Instance, { advertisement, source }: EventOf<'advertisement'>): string {
  const own = getAdvertisedPriority(instance);
  const why = own < instance.priority ? ' (lowered, because this director may have been cut off)' : '';
  return `${source} advertises priority ${advertisement.priority}, local priority is ${own}${why}`;
}

/** Extension: takes back what the other MASTER may have claimed, in the ARP caches and through a notify command. */
function keepRole(instance: Instance, event: EventOf<'advertisement'>, nowMs: number): Step {
  const step = reclaim(instance, nowMs);
  const { name, reportsLowerPriority } = instance.setup;
  if (!reportsLowerPriority) return step;
  const cause = describePriorities(instance, event);
  return { ...step, effects: [...step.effects, { type: 'lower-priority', instance: name, cause }] };
}

/**
 * Handles two MASTERs that both send priority 0 and keep serving until a peer takes over (an extension to the RFC).
 * Each would wait for the other, and both would keep the VIPs. This instance therefore resumes its normal priority, if
 * it is allowed to stay MASTER.
 */
function onMutualHandOver(instance: Instance, other: Address, nowMs: number): Step {
  if (instance.handingOver?.otherwise !== 'go-on') return noEffects(instance);
  return chain(cancelHandOver(instance, `${other} is also handing over`, nowMs), (next) => reclaim(next, nowMs));
}

/** The higher address wins. An instance without a source address always loses. */
function losesTie({ source, winsTies }: InstanceSetup, theirs: Address): boolean {
  return !(winsTies?.[theirs] ?? (source !== null && compareAddresses(theirs, source) <= 0));
}

/** Sends an advertisement immediately and restarts the Adver_Timer. */
function advertiseNow(instance: Instance, nowMs: number): Step {
  return chain(send(instance, nowMs), (next) =>
    noEffects({ ...next, advertAtMs: nowMs + next.setup.advertIntervalMs }),
  );
}

/**
 * Announces the VIPs after a second MASTER was seen, because neighbours may have that router's MAC in their ARP caches
 * (an extension, `garp.lower_priority`). The VIPs are announced now, and again when that router has sent nothing for a
 * while, to override its last announcement. The announcements are rate-limited in case that router keeps advertising.
 */
export function reclaim(instance: Instance, nowMs: number): Step {
  const { garp, advertIntervalMs } = instance.setup;
  const { count, afterMs } = garp.lowerPriority;
  if (count === 0) return noEffects(instance);
  const { reclaimedMs } = instance;
  const reclaimAtMs = nowMs + afterMs;
  if (reclaimedMs !== null && nowMs < reclaimedMs + Math.max(afterMs, advertIntervalMs)) {
    // A prompt second advertisement is the loser's final one. Its announcement may have arrived after ours.
    const isFinal = nowMs - reclaimedMs < ANSWER_WAIT_MS && instance.reclaimAtMs === reclaimedMs + afterMs;
    return {
      instance: { ...instance, reclaimAtMs },
      effects: isFinal && !instance.awaitsAnswer ? [announce(instance, 1)] : [],
    };
  }
  return announceReclaim({ ...instance, reclaimedMs: nowMs }, nowMs);
}

/** It leaves `reclaimedMs` alone, so that the instance still answers at once if it sees the second MASTER itself. */
export function onReclaimRequest(instance: Instance, _event: EventOf<'reclaim'>, nowMs: number): Step {
  const isNeeded = instance.setup.garp.lowerPriority.count > 0 && instance.handingOver === null;
  return isNeeded ? announceReclaim(instance, nowMs) : noEffects(instance);
}

/** Announces the VIPs once more, unless the topology turns the repetitions after a takeover off. */
export function onAnnounceRequest(instance: Instance): Step {
  const { count, again } = instance.setup.garp;
  const isWanted = count > 0 && again > 0 && instance.handingOver === null && !instance.lowersPriority;
  return { instance, effects: isWanted ? [announce(instance, 1)] : [] };
}

function announceReclaim(instance: Instance, nowMs: number): Step {
  const { count, afterMs } = instance.setup.garp.lowerPriority;
  const next = { ...instance, reclaimAtMs: nowMs + afterMs };
  // A unicast advertisement can be old, because it has waited for ARP. A newer one with a normal priority may follow.
  if (instance.lowersPriority) return noEffects(postponeAnnouncement(next, count, nowMs));
  return { instance: next, effects: [announce(instance, count)] };
}

/**
 * Runs the Adver_Timer (RFC 9568 section 6.4.3). Extensions: hand-over timeout, VIP lifetime renewal and announcements.
 */
export function onMasterTimer(instance: Instance, _event: EventOf<'time'>, nowMs: number): Step {
  const ended = checkHandOverTimeout(instance, nowMs);
  if (ended !== undefined) return ended;
  return chain(
    chain(advertiseIfDue(instance, nowMs), (next) => renewAddressesIfDue(next, nowMs)),
    (next) => announceIfDue(next, nowMs),
  );
}

/**
 * Sends an advertisement if one is due. Advertisements follow a fixed schedule, so delays do not accumulate. Missed
 * advertisements are skipped.
 */
function advertiseIfDue(instance: Instance, nowMs: number): Step {
  const { advertAtMs, setup, handingOver } = instance;
  if (advertAtMs === null || nowMs < advertAtMs) return noEffects(instance);
  const next = {
    ...instance,
    predecessor: undefined,
    advertAtMs: nextOnGrid(advertAtMs, setup.advertIntervalMs, nowMs),
  };
  return send(next, nowMs, handingOver === null ? getAdvertisedPriority(instance) : 0); // Priority 0 is repeated, so a lost packet costs only one interval.
}

function renewAddressesIfDue(instance: Instance, nowMs: number): Step {
  const { addressRefreshAtMs, setup } = instance;
  if (addressRefreshAtMs === null || nowMs < addressRefreshAtMs) return noEffects(instance);
  const nextMs = nextOnGrid(addressRefreshAtMs, addressRefreshMs(setup.advertIntervalMs), nowMs);
  const { name, addresses } = setup;
  return {
    instance: { ...instance, addressRefreshAtMs: nextMs },
    effects: [
      { type: 'refresh-addresses', instance: name, addresses, lifetimeSeconds: getVipLifetimeSeconds(instance) },
    ],
  };
}

function announceIfDue(instance: Instance, nowMs: number): Step {
  const { announceAtMs, announceRefreshAtMs, reclaimAtMs, setup } = instance;
  const { garp } = setup;
  const refresh = announceRefreshAtMs !== null && nowMs >= announceRefreshAtMs;
  const reclaims = reclaimAtMs !== null && nowMs >= reclaimAtMs;
  const again = announceAtMs.filter((atMs) => atMs <= nowMs).length;
  // If several announcements are due at once, use the largest count instead of the sum.
  const rounds = Math.max(again, refresh ? garp.refreshCount : 0, reclaims ? garp.lowerPriority.count : 0);
  if (rounds === 0) return noEffects(instance);
  const nextRefreshMs = refresh ? nextOnGrid(announceRefreshAtMs, garp.refreshMs, nowMs) : announceRefreshAtMs;
  const next: Instance = {
    ...instance,
    announceAtMs: announceAtMs.filter((atMs) => atMs > nowMs),
    awaitsAnswer: undefined,
    announceRefreshAtMs: nextRefreshMs,
    reclaimAtMs: reclaims ? null : reclaimAtMs,
  };
  if (!instance.lowersPriority || instance.awaitsAnswer || instance.handingOver !== null)
    return { instance: next, effects: [announce(instance, rounds)] };
  const postponed = postponeAnnouncement(next, rounds, nowMs);
  return instance.lastAdvertMs === nowMs ? noEffects(postponed) : send(postponed, nowMs);
}

function nextOnGrid(atMs: number, intervalMs: number, nowMs: number): number {
  return atMs + intervalMs * (Math.floor((nowMs - atMs) / intervalMs) + 1);
}

/**
 * Makes a MASTER give up its role. If a hand-over is already running, it continues with its original cause, but now
 * releases the VIPs even if no peer takes over.
 */
export function demoteMaster(instance: Instance, { cause, yielded, isAtOnce }: EventOf<'demote'>, nowMs: number): Step {
  const { handingOver } = instance;
  if (isAtOnce) return chain(resign(instance, nowMs), (next) => leaveMaster(next, handingOver, nowMs, cause));
  if (handingOver !== null) return noEffects({ ...instance, handingOver: { ...handingOver, otherwise: 'let-go' } });
  return handOver(instance, { towards: 'BACKUP', cause, yielded, otherwise: 'let-go' }, nowMs);
}

export function restoreRemovedAddresses(instance: Instance, { addresses }: EventOf<'addresses-removed'>): Step {
  const missing = instance.setup.addresses.filter(({ address }) => addresses.includes(address));
  if (missing.length === 0) return noEffects(instance);
  const { name } = instance.setup;
  return {
    instance,
    effects: [
      { type: 'add-addresses', instance: name, addresses: missing, lifetimeSeconds: getVipLifetimeSeconds(instance) },
      announce(instance, 1, addresses),
    ],
  };
}

/** The Active state, which we call MASTER: RFC 9568 section 6.4.3, the branches in its order; additions of ours marked. */
import { type Address, compareAddresses } from '../../../model/address.ts';
import { cancelHandOver, checkHandOverTimeout, handOver, stepDownFor } from './hand-over.ts';
import type { EventOf, Instance, Step } from './instance-state.ts';
import { announce, chain, getVipLifetimeSeconds, noEffects, send } from './state-transitions.ts';
import { addressRefreshMs } from './timer-intervals.ts';

/** RFC 9568 section 6.4.3. */
export function onMasterAdvertisement(instance: Instance, event: EventOf<'advertisement'>, nowMs: number): Step {
  const updated: Instance = { ...instance, advertsReceived: instance.advertsReceived + 1 };
  const { setup } = updated;
  const { priority, advertIntervalMs } = event.advertisement;
  if (updated.handingOver !== null && priority === 0) return onMutualHandOver(updated, event.source, nowMs);
  // the other gives up: say that we are here
  if (priority === 0) return chain(advertiseNow(updated, nowMs), (next) => reclaim(next, nowMs));
  // higher priority, or the same and a higher address: it wins
  const higher =
    priority > updated.priority || (priority === updated.priority && isHigherAddress(event.source, setup.source));
  // ours: whoever speaks while we hand over is the successor
  if (higher || updated.handingOver !== null) {
    const masterAdvertMs = setup.version === 3 ? advertIntervalMs : setup.advertIntervalMs;
    const cause = `${event.source} advertises priority ${priority}, ours is ${updated.priority}`;
    return stepDownFor({ ...updated, masterAdvertMs, master: event.source }, event.source, cause, nowMs);
  }
  // lower: RFC 9568 answers at once
  return chain(advertiseNow(updated, nowMs), (next) => reclaim(next, nowMs));
}

/** Ours: each would wait for the other, and both keep the addresses meanwhile. So one that may stay says that it does. */
function onMutualHandOver(instance: Instance, other: Address, nowMs: number): Step {
  if (instance.handingOver?.otherwise !== 'go-on') return noEffects(instance);
  return chain(cancelHandOver(instance, `${other} gives the role away, too`, nowMs), (next) => reclaim(next, nowMs));
}

/** One without an address to speak from cannot insist. */
function isHigherAddress(theirs: Address, ours: Address | null): boolean {
  return ours === null || compareAddresses(theirs, ours) > 0;
}

/** An advertisement out of turn, which sets the Adver_Timer anew. */
function advertiseNow(instance: Instance, nowMs: number): Step {
  return chain(send(instance, nowMs), (next) =>
    noEffects({ ...next, advertAtMs: nowMs + next.setup.advertIntervalMs }),
  );
}

/**
 * Ours, `garp.lower_priority`: there was another MASTER, so neighbours may take our addresses for its own. They hear from us at
 * once, and again when it has been silent for a while: what it sent last is outlived. One that does not give up and keeps talking
 * is not answered with a burst each time.
 */
function reclaim(instance: Instance, nowMs: number): Step {
  const { garp, advertIntervalMs } = instance.setup;
  const { count, afterMs } = garp.lowerPriority;
  if (count === 0) return noEffects(instance);
  const { reclaimedMs } = instance;
  const reclaimAtMs = nowMs + afterMs;
  if (reclaimedMs !== null && nowMs < reclaimedMs + Math.max(afterMs, advertIntervalMs))
    return noEffects({ ...instance, reclaimAtMs });
  return { instance: { ...instance, reclaimedMs: nowMs, reclaimAtMs }, effects: [announce(instance, count)] };
}

/** RFC 9568 section 6.4.3, the Adver_Timer; and ours: the end of a hand-over, lifetimes and announcements. */
export function onMasterTimer(instance: Instance, _event: EventOf<'time'>, nowMs: number): Step {
  const ended = checkHandOverTimeout(instance, nowMs);
  if (ended !== undefined) return ended;
  return chain(
    chain(advertiseIfDue(instance, nowMs), (next) => renewAddressesIfDue(next, nowMs)),
    (next) => announceIfDue(next, nowMs),
  );
}

/** On a fixed grid: lateness does not add up, and turns that were missed altogether are not made up for. */
function advertiseIfDue(instance: Instance, nowMs: number): Step {
  const { advertAtMs, setup, handingOver, priority } = instance;
  if (advertAtMs === null || nowMs < advertAtMs) return noEffects(instance);
  const next = { ...instance, advertAtMs: nextOnGrid(advertAtMs, setup.advertIntervalMs, nowMs) };
  return send(next, nowMs, handingOver === null ? priority : 0); // a lost priority 0 costs an interval, no more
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
  // causes that meet are not added up
  const rounds = Math.max(again, refresh ? garp.refreshCount : 0, reclaims ? garp.lowerPriority.count : 0);
  if (rounds === 0) return noEffects(instance);
  const nextRefreshMs = refresh ? nextOnGrid(announceRefreshAtMs, garp.refreshMs, nowMs) : announceRefreshAtMs;
  return {
    instance: {
      ...instance,
      announceAtMs: announceAtMs.filter((atMs) => atMs > nowMs),
      announceRefreshAtMs: nextRefreshMs,
      reclaimAtMs: reclaims ? null : reclaimAtMs,
    },
    effects: [announce(instance, rounds)],
  };
}

function nextOnGrid(atMs: number, intervalMs: number, nowMs: number): number {
  return atMs + intervalMs * (Math.floor((nowMs - atMs) / intervalMs) + 1);
}

/** One that hands over already does so for a reason of its own, and no longer goes on when nobody takes it. */
export function demoteMaster(instance: Instance, { cause, yielded }: EventOf<'demote'>, nowMs: number): Step {
  const { handingOver } = instance;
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

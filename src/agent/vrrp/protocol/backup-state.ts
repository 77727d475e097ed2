/** The Backup state: RFC 9568 section 6.4.2, the branches in its order; additions of ours marked. */

import { awaitRelay, getRelayWaitEndMs, prepareRelay } from './hand-over-relay.ts';
import type { EventOf, Instance, Step } from './instance-state.ts';
import { becomeMaster, chain, getMasterDownMs, noEffects, releaseAddresses } from './state-transitions.ts';
import { skewMs } from './timer-intervals.ts';

/** RFC 9568 section 6.4.2. */
export function onBackupAdvertisement(instance: Instance, event: EventOf<'advertisement'>, nowMs: number): Step {
  const { priority, advertIntervalMs } = event.advertisement;
  const updated = recordAdvertisement(instance, event, nowMs);
  // the MASTER gives up: wait the skew only
  if (priority === 0) {
    const { setup, relay } = updated;
    // ours: it says so again each interval; the time runs from the first
    if (relay?.to === event.source && relay.handsOver) return noEffects(updated);
    const dueMs = nowMs + skewMs(setup.version, updated.priority, updated.masterAdvertMs);
    const waiting = chain(releaseAddresses(updated), (next) =>
      noEffects({ ...next, wantsMaster: false, masterDownAtMs: dueMs }),
    );
    return updated.waitingFor === null
      ? chain(waiting, (next) => prepareRelay(next, event.source, dueMs, nowMs))
      : waiting;
  }
  // not pre-empting, or not better: it is the MASTER
  if (priority >= updated.priority || !mayPreempt(updated, nowMs)) {
    const masterAdvertMs = updated.setup.version === 3 ? advertIntervalMs : updated.setup.advertIntervalMs;
    const preemptFromMs = priority >= updated.priority ? null : getPreemptFromMs(updated, nowMs);
    const accepted: Instance = {
      ...updated,
      masterAdvertMs,
      master: event.source,
      wantsMaster: false,
      preemptFromMs,
      relay: null,
    };
    return chain(releaseAddresses(accepted), (next) =>
      noEffects({ ...next, masterDownAtMs: nowMs + getMasterDownMs(next) }),
    );
  }
  // pre-empt: discard, the timer runs on
  return updated.waitingFor === null ? prepareRelay(updated, event.source, null, nowMs) : noEffects(updated);
}

/** Ours: whoever got the role on request and then fails what it tracks is no longer the one that was wished for. */
function recordAdvertisement(
  instance: Instance,
  { advertisement, source }: EventOf<'advertisement'>,
  nowMs: number,
): Instance {
  const updated = { ...instance, advertsReceived: instance.advertsReceived + 1, heardAtMs: nowMs };
  const { priority } = advertisement;
  if (priority === 0) return updated;
  // of two that both take themselves for MASTER one is weaker from the start
  const before = source === updated.master ? (updated.masterPriority ?? 0) : 0;
  return { ...updated, masterPriority: priority, yielded: updated.yielded && priority >= before };
}

/** The owner of the addresses always may (RFC 9568 section 6.1, Preempt_Mode), unless it gave the role away. */
function mayPreempt(instance: Instance, nowMs: number): boolean {
  const { setup, priority, yielded } = instance;
  return (setup.preempt || priority === 255) && !yielded && nowMs >= getPreemptFromMs(instance, nowMs);
}

/** preempt_delay (ours, as keepalived's): counted from when a lower-priority MASTER is first heard. */
function getPreemptFromMs({ preemptFromMs, setup }: Instance, nowMs: number): number {
  return preemptFromMs ?? nowMs + setup.preemptDelayMs;
}

/** RFC 9568 section 6.4.2, the Active_Down_Timer. */
export function onBackupTimer(instance: Instance, _event: EventOf<'time'>, nowMs: number): Step {
  const { masterDownAtMs, setup } = instance;
  if (masterDownAtMs === null || nowMs < masterDownAtMs) return noEffects(instance);
  // ours: not eligible yet; listen one interval more
  if (instance.waitingFor !== null)
    return noEffects({ ...instance, master: null, masterDownAtMs: nowMs + instance.masterAdvertMs });
  // ours: whoever hands over to us serves meanwhile
  const untilMs = getRelayWaitEndMs(instance, nowMs);
  if (untilMs !== undefined) return awaitRelay(instance, masterDownAtMs, untilMs);
  // ours: a sync group goes as a whole
  if (setup.syncGroup !== null) return noEffects({ ...instance, masterDownAtMs: null, wantsMaster: true });
  return becomeMaster(instance, nowMs, describeTakeover(instance));
}

/** Ours: every member of its sync group wants the role. */
export function promoteBackup(instance: Instance, _event: EventOf<'promote'>, nowMs: number): Step {
  return becomeMaster(
    instance,
    nowMs,
    `${describeTakeover(instance)}; sync group ${instance.setup.syncGroup} rises as a whole`,
  );
}

function describeTakeover({ master, relay }: Instance): string {
  if (relay !== null) return relay.handsOver ? `${relay.to} hands over` : `${relay.to} is pre-empted`;
  return master === null ? 'nobody else advertises' : `${master} is not heard any more`;
}

/** The running timer moves by the difference of the skews (keepalived's vrrp_set_effective_priority). */
export function onBackupPriorityChange(instance: Instance, { priority }: EventOf<'priority'>): Step {
  const { masterDownAtMs, setup, masterAdvertMs } = instance;
  const shiftMs =
    skewMs(setup.version, priority, masterAdvertMs) - skewMs(setup.version, instance.priority, masterAdvertMs);
  return noEffects({
    ...instance,
    priority,
    masterDownAtMs: masterDownAtMs === null ? null : masterDownAtMs + shiftMs,
  });
}

/**
 * Ours: somebody who has the key advertises, and its clock is so far from ours that it is not believed. That one of the two clocks
 * is wrong is no reason for a second MASTER.
 */
export function postponeTakeover(instance: Instance, nowMs: number): Instance {
  const waitsUntilMs = Math.max(instance.masterDownAtMs ?? 0, nowMs + getMasterDownMs(instance));
  return { ...instance, wantsMaster: false, masterDownAtMs: waitsUntilMs };
}

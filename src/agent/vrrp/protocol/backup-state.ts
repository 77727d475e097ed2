/**
 * The Backup state (RFC 9568 section 6.4.2), with the branches in RFC order. Behaviour beyond the RFC is marked
 * "Extension".
 */

import { awaitRelay, getRelayWaitEndMs, prepareRelay } from './hand-over-connection-forwarding.ts';
import type { EventOf, Instance, Step } from './instance-state.ts';
import { becomeMaster, chain, getMasterDownMs, noEffects, releaseAddresses } from './state-transitions.ts';
import { skewMs } from './timer-intervals.ts';

/** Handles an advertisement that arrives in the BACKUP state (RFC 9568 section 6.4.2). */
export function onBackupAdvertisement(instance: Instance, event: EventOf<'advertisement'>, nowMs: number): Step {
  const { priority, advertIntervalMs } = event.advertisement;
  const updated = recordAdvertisement(instance, event, nowMs);
  // The MASTER is resigning: wait only for the skew time.
  if (priority === 0) {
    const { setup, relay } = updated;
    // Extension: a MASTER that hands over its role keeps serving, and repeats priority 0 until a peer takes over.
    // Ignore the repeats, because each would restart the takeover timer.
    if (relay?.to === event.source && relay.handsOver) return noEffects(updated);
    const dueMs = nowMs + skewMs(setup.version, updated.priority, updated.masterAdvertMs);
    const waiting = chain(releaseAddresses(updated), (next) =>
      noEffects({ ...next, wantsMaster: false, masterDownAtMs: dueMs }),
    );
    return updated.waitingFor === null
      ? chain(waiting, (next) => prepareRelay(next, event.source, dueMs, nowMs))
      : waiting;
  }
  // Accept the sender as MASTER if its priority is at least ours, or if we may not preempt it.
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
  // Preempt: discard the advertisement and let the timer run.
  return updated.waitingFor === null ? prepareRelay(updated, event.source, null, nowMs) : noEffects(updated);
}

/**
 * Stores the priority in the MASTER's advertisement. Extension: an instance that gave up the MASTER role on request
 * does not preempt. That restriction ends here if the new MASTER's priority drops, because this means that one of its
 * trackers has failed.
 */
function recordAdvertisement(
  instance: Instance,
  { advertisement, source }: EventOf<'advertisement'>,
  nowMs: number,
): Instance {
  const updated = { ...instance, advertsReceived: instance.advertsReceived + 1, heardAtMs: nowMs };
  const { priority } = advertisement;
  if (priority === 0) return updated;
  // Detect a priority drop only between advertisements from the same sender. In a split brain, two MASTERs with
  // different priorities would otherwise look like one MASTER whose priority has dropped.
  const before = source === updated.master ? (updated.masterPriority ?? 0) : 0;
  return { ...updated, masterPriority: priority, yielded: updated.yielded && priority >= before };
}

/**
 * Returns whether this instance may preempt a lower-priority MASTER now. The address owner (priority 255) preempts even
 * if preemption is off (RFC 9568 section 6.1, Preempt_Mode), unless it handed over the role on request.
 */
function mayPreempt(instance: Instance, nowMs: number): boolean {
  const { setup, priority, yielded, restraint } = instance;
  if (restraint?.isPreempting) return true;
  const preempts = priority === 255 || (setup.preempt && !restraint?.isNonPreempting);
  return preempts && !yielded && nowMs >= getPreemptFromMs(instance, nowMs);
}

/**
 * Returns the earliest time at which this instance may preempt. Extension, as in keepalived: the delay set in
 * `preempt_delay` starts with the first advertisement from a lower-priority MASTER.
 */
function getPreemptFromMs({ preemptFromMs, setup }: Instance, nowMs: number): number {
  return preemptFromMs ?? nowMs + setup.preemptDelayMs;
}

/** Handles the expiry of the Active_Down_Timer (RFC 9568 section 6.4.2). */
export function onBackupTimer(instance: Instance, _event: EventOf<'time'>, nowMs: number): Step {
  const { masterDownAtMs, setup } = instance;
  if (masterDownAtMs === null || nowMs < masterDownAtMs) return noEffects(instance);
  // Extension: not yet allowed to become MASTER, so wait one more interval.
  if (instance.waitingFor !== null)
    return noEffects({ ...instance, master: null, masterDownAtMs: nowMs + instance.masterAdvertMs });
  // Extension: delay the takeover until IPVS is ready to forward existing connections to the old MASTER, so that they
  // do not break. The old MASTER keeps serving in the meantime.
  const untilMs = getRelayWaitEndMs(instance, nowMs);
  if (untilMs !== undefined) return awaitRelay(instance, masterDownAtMs, untilMs);
  // Extension: the members of a sync group become MASTER together.
  if (setup.syncGroup !== null) return noEffects({ ...instance, masterDownAtMs: null, wantsMaster: true });
  return becomeMaster(instance, nowMs, describeTakeover(instance));
}

/**
 * Makes a BACKUP instance MASTER. Extension: this function is called when every member of the instance's sync group is
 * ready to become MASTER.
 */
export function promoteBackup(instance: Instance, _event: EventOf<'promote'>, nowMs: number): Step {
  return becomeMaster(
    instance,
    nowMs,
    `${describeTakeover(instance)}; sync group ${instance.setup.syncGroup} takes over together`,
  );
}

/** The words in the cause of a takeover that the former MASTER did not announce. */
export const SILENT_MASTER_CAUSE = 'stopped advertising';

function describeTakeover({ master, relay }: Instance): string {
  if (relay !== null) return relay.handsOver ? `${relay.to} handed over` : `${relay.to} was preempted (lower priority)`;
  return master === null ? 'no advertisements from another MASTER' : `${master} ${SILENT_MASTER_CAUSE}`;
}

/**
 * Handles a priority change in the BACKUP state. The skew time depends on the priority, so the running master_down
 * timer is shifted by the change in skew time (as keepalived's vrrp_set_effective_priority does).
 */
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
 * Postpones the takeover by a BACKUP. Extension: advertisements can be signed and timestamped, and are dropped if the
 * sender's clock is wrong. Their sender is probably a live MASTER, so taking over would create a second one.
 * stale-master.ts limits the wait.
 */
export function postponeTakeover(instance: Instance, nowMs: number): Instance {
  const waitsUntilMs = Math.max(instance.masterDownAtMs ?? 0, nowMs + getMasterDownMs(instance));
  return { ...instance, wantsMaster: false, masterDownAtMs: waitsUntilMs };
}

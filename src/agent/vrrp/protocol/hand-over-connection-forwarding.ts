/**
 * Keeps existing connections alive when a BACKUP takes over from a director that is still serving (hand-over.ts).
 * Before the takeover, the BACKUP asks its supervisor to forward those connections to the old MASTER. The code calls
 * this forwarding the relay. The BACKUP waits for it only while the old MASTER is alive.
 */
import type { Address } from '../../../model/address.ts';
import { RELAY_TIMEOUT_MS } from './hand-over.ts';
import type { EventOf, Instance, Step } from './instance-state.ts';
import { isManagedPeer } from './peers.ts';
import { getMasterDownMs, noEffects } from './state-transitions.ts';

/**
 * Prepares a takeover from a MASTER that is still serving. Asks the supervisor to forward existing connections to that
 * MASTER, at address `to`, so that they do not break.
 * @param dueMs - when to take over, if the MASTER has sent priority 0. null if this instance is preempting, because the
 * master_down timer then sets the time.
 */
export function prepareRelay(instance: Instance, to: Address, dueMs: number | null, nowMs: number): Step {
  const { setup, relay } = instance;
  if (!isManagedPeer(setup, to)) return noEffects(instance);
  const handsOver = dueMs !== null;
  if (relay?.to === to) {
    if (!handsOver) return noEffects(instance);
    return noEffects({ ...instance, relay: { ...relay, handsOver, dueMs } });
  }
  const patienceEndsMs = nowMs + RELAY_TIMEOUT_MS;
  return {
    instance: { ...instance, relay: { to, handsOver, isReady: false, patienceEndsMs, dueMs } },
    effects: [{ type: 'prepare-relay', instance: setup.name, to }],
  };
}

/**
 * Returns the latest time to which a takeover is postponed, or undefined if it need not wait. The takeover waits for
 * the supervisor to set up the forwarding of existing connections to the old MASTER.
 */
export function getRelayWaitEndMs(instance: Instance, nowMs: number): number | undefined {
  const { relay, heardAtMs } = instance;
  if (relay === null || relay.isReady) return undefined;
  // The old MASTER advertises every interval while it serves. If nothing arrives for the master_down interval, the old
  // MASTER is dead.
  const masterDownAtMs = (heardAtMs ?? nowMs) + getMasterDownMs(instance);
  const untilMs = Math.min(relay.patienceEndsMs, masterDownAtMs);
  return nowMs < untilMs ? untilMs : undefined;
}

/**
 * Postpones a takeover that was due at `firedMs`, until `untilMs` at the latest. This gives the supervisor time to set
 * up the forwarding of existing connections to the old MASTER.
 */
export function awaitRelay(instance: Instance, firedMs: number, untilMs: number): Step {
  const { relay } = instance;
  if (relay === null) return noEffects(instance);
  return noEffects({ ...instance, masterDownAtMs: untilMs, relay: { ...relay, dueMs: relay.dueMs ?? firedMs } });
}

export function onRelayReady(instance: Instance, _event: EventOf<'relay-ready'>, nowMs: number): Step {
  const { relay, masterDownAtMs } = instance;
  if (relay === null) return noEffects(instance);
  const isDelayed = masterDownAtMs !== null && relay.dueMs !== null && masterDownAtMs > relay.dueMs;
  return noEffects({
    ...instance,
    relay: { ...relay, isReady: true },
    masterDownAtMs: isDelayed ? Math.max(nowMs, relay.dueMs) : masterDownAtMs,
  });
}

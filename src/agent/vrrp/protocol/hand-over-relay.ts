/**
 * The successor's side of the planned hand-over (hand-over.ts). Before the successor takes over from a director that is
 * still serving, the successor's supervisor sets up a relay. The relay forwards existing connections to the old MASTER.
 * The successor waits for the relay only while the old MASTER is alive.
 */
import type { Address } from '../../../model/address.ts';
import { RELAY_TIMEOUT_MS } from './hand-over.ts';
import type { EventOf, Instance, Step } from './instance-state.ts';
import { isManagedPeer } from './peers.ts';
import { getMasterDownMs, noEffects } from './state-transitions.ts';

/**
 * Asks the supervisor to forward existing connections to the current MASTER at address `to`, before this instance takes
 * over.
 * @param dueMs - when to take over from a MASTER that is handing over. It is null when this instance preempts the
 * MASTER, because the master_down timer then sets the time.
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
 * Returns how long the takeover waits for the supervisor to set up forwarding to the old MASTER (the relay). The result
 * is a deadline, or undefined if there is no need to wait.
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
 * Postpones the Active_Down_Timer, which fired at `firedMs`. The takeover waits until forwarding to the old MASTER (the
 * relay) is set up, but no longer than until `untilMs`.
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

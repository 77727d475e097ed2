/**
 * The planned hand-over, make before break (ours; no RFC knows it). Priority 0 of a director means: "I serve until you
 * advertise; then I am a silent lame duck that still knows my connections".
 *
 * ```
 *   old MASTER                                  successor
 *   priority 0, each interval: serves on  ───▶  skew; meanwhile the relay for unknown connections is prepared
 *   addresses to the loopback, silent     ◀───  MASTER: advertises, announces
 *   lame duck, until its connections have ended or are known to the successor
 * ```
 *
 * A speaker that is no director of ours has let go when it sends priority 0, and relays nothing when it takes over: towards
 * it everything is as in the RFC, but for the addresses staying until it speaks.
 */
import type { Address } from '../../../model/address.ts';
import type { EventOf, HandingOver, Instance, Step } from './instance-state.ts';
import { hasNoPeers, isManagedPeer } from './peers.ts';
import { becomeBackup, becomeInactive, chain, noEffects, releaseAddresses, resign, send } from './state-transitions.ts';
import { masterDownMs } from './timer-intervals.ts';

/** A relay is an entry in a table; a second more goes by until the kernel has forgotten connections that have ended. */
export const RELAY_TIMEOUT_MS = 3_000;
/** Long downloads and idle connections; whoever watches the table ends it earlier. */
const LAME_DUCK_MS = 600_000;
/** Nobody is left to end it but the kernel. */
const LAME_DUCK_AFTER_STOP_MS = 60_000;
/** Whoever stops the process waits for it; its unit allows twice as much. */
const STOP_TIMEOUT_MS = 5_000;

type HandOverPlan = Pick<HandingOver, 'towards' | 'cause' | 'yielded' | 'otherwise'>;

/** By when any other speaker would have taken over, even one that heard no priority 0 at all. */
export function getHandOverDeadlineMs({ setup }: Instance, nowMs: number): number {
  return nowMs + masterDownMs(setup.version, 1, setup.advertIntervalMs) + RELAY_TIMEOUT_MS;
}

/** MASTER gives the role away and serves on meanwhile; where nobody else speaks there is nothing to wait for. */
export function handOver(instance: Instance, plan: HandOverPlan, nowMs: number): Step {
  if (hasNoPeers(instance.setup))
    return chain(resign(instance, nowMs), (next) => leaveMaster(next, plan, nowMs, plan.cause));
  return beginHandOver(instance, plan, getHandOverDeadlineMs(instance, nowMs), nowMs);
}

/** One that hands over already only gets another plan. */
function beginHandOver(instance: Instance, plan: HandOverPlan, byMs: number, nowMs: number): Step {
  const { setup, handingOver: before } = instance;
  const latestMs = plan.towards === 'INIT' ? nowMs + STOP_TIMEOUT_MS : Number.POSITIVE_INFINITY;
  const deadlineMs = Math.min(before?.deadlineMs ?? byMs, latestMs);
  const handingOver: HandingOver = { ...plan, sinceMs: before?.sinceMs ?? nowMs, deadlineMs };
  if (before !== null) return noEffects({ ...instance, handingOver });
  const sent = send(instance, nowMs, 0);
  const { name, advertIntervalMs } = setup;
  return {
    instance: {
      ...sent.instance,
      handingOver,
      advertAtMs: nowMs + advertIntervalMs,
      announceAtMs: [],
      announceRefreshAtMs: null,
      reclaimAtMs: null,
    },
    effects: [...sent.effects, { type: 'hand-over', instance: name, outcome: 'begun', cause: plan.cause }],
  };
}

/** Asked for by a person: without anybody to take it, it stays. Who listens to a multicast group is not known. */
export function onHandOverRequest(instance: Instance, event: EventOf<'hand-over'>, nowMs: number): Step {
  const { cause, deadlineMs } = event;
  const { setup, handingOver } = instance;
  if (setup.transport === 'unicast' && hasNoPeers(setup))
    return reportStillMaster(instance, `nobody else speaks for it (${cause})`);
  if (handingOver !== null) return noEffects(instance);
  return beginHandOver(instance, { towards: 'BACKUP', cause, yielded: true, otherwise: 'go-on' }, deadlineMs, nowMs);
}

/** The successor speaks: a director of ours relays what it does not know, another does not. */
export function stepDownFor(instance: Instance, successor: Address, cause: string, nowMs: number): Step {
  const plan = instance.handingOver;
  const fullCause = plan === null ? cause : `handed over (${plan.cause}): ${cause}`;
  const released = isManagedPeer(instance.setup, successor)
    ? becomeLameDuck(instance, nowMs)
    : releaseAddresses(instance);
  return chain(
    chain(released, (next) => sendFinalAdvertisement(next, nowMs)),
    (next) => leaveMaster(next, plan, nowMs, fullCause),
  );
}

/**
 * As keepalived's vrrp_higher_prio_send_advert: having let go of the addresses it says once more that it had them, or the winner
 * may never know that there were two, and leave neighbours believing the loser. One that handed over has said so.
 */
function sendFinalAdvertisement(instance: Instance, nowMs: number): Step {
  return instance.handingOver === null ? send(instance, nowMs) : noEffects(instance);
}

/** Another member of the sync group was told so by its successor. */
export function onGroupTakenOver(instance: Instance, { cause }: EventOf<'silence'>, nowMs: number): Step {
  const resigned = instance.handingOver === null ? send(instance, nowMs, 0) : noEffects(instance);
  return chain(
    chain(resigned, (next) => becomeLameDuck(next, nowMs)),
    (next) => leaveMaster(next, next.handingOver, nowMs, cause),
  );
}

/** The deadline of the hand-over, or undefined while it is still to come. */
export function checkHandOverTimeout(instance: Instance, nowMs: number): Step | undefined {
  const plan = instance.handingOver;
  if (plan === null || nowMs < plan.deadlineMs) return undefined;
  const cause = `nobody took it over within ${Math.round(nowMs - plan.sinceMs)} ms (${plan.cause})`;
  if (plan.otherwise === 'let-go')
    return chain(releaseAddresses(instance), (next) => leaveMaster(next, plan, nowMs, cause));
  return cancelHandOver(instance, cause, nowMs);
}

/** The hand-over is called off: it advertises its own priority again. */
export function cancelHandOver(instance: Instance, cause: string, nowMs: number): Step {
  const { advertIntervalMs, garp } = instance.setup;
  const announceRefreshAtMs = garp.refreshMs > 0 ? nowMs + garp.refreshMs : null;
  const next = { ...instance, handingOver: null, advertAtMs: nowMs + advertIntervalMs, announceRefreshAtMs };
  return chain(send(next, nowMs), (sent) => reportStillMaster(sent, cause));
}

/** Its sync group rises as a whole before anybody has taken this member over. */
export function onHandOverCancelled(instance: Instance, { cause }: EventOf<'go-on'>, nowMs: number): Step {
  return instance.handingOver === null ? noEffects(instance) : cancelHandOver(instance, cause, nowMs);
}

/** What went wrong is mended before anybody took over. */
export function onMasterFaultsCleared(instance: Instance): Step {
  const plan = instance.handingOver;
  if (plan?.towards !== 'FAULT') return noEffects(instance);
  // a sync group is not left half here, half there
  const otherwise = instance.setup.syncGroup === null ? 'go-on' : 'let-go';
  return noEffects({ ...instance, handingOver: { ...plan, towards: 'BACKUP', otherwise } });
}

/** Where the way out of MASTER leads. */
export function leaveMaster(
  instance: Instance,
  plan: Pick<HandingOver, 'towards' | 'yielded'> | null,
  nowMs: number,
  cause: string,
): Step {
  const towards = plan?.towards ?? 'BACKUP';
  if (towards === 'BACKUP') {
    return becomeBackup({ ...instance, yielded: plan?.yielded ?? instance.yielded }, nowMs, cause);
  }
  return becomeInactive(instance, towards, nowMs, towards === 'FAULT' ? instance.faults.join(', ') : cause);
}

function reportStillMaster(instance: Instance, cause: string): Step {
  return {
    instance: { ...instance, cause: `still MASTER: ${cause}` },
    effects: [{ type: 'hand-over', instance: instance.setup.name, outcome: 'kept', cause }],
  };
}

function becomeLameDuck(instance: Instance, nowMs: number): Step {
  const isStopping = instance.handingOver?.towards === 'INIT';
  return moveToLoopback(instance, nowMs, isStopping ? LAME_DUCK_AFTER_STOP_MS : LAME_DUCK_MS);
}

/** A lame duck that stops leaves its addresses to the kernel, for a while. */
export function shortenLameDuck(instance: Instance, nowMs: number): Step {
  if (instance.lameDuck === null) return noEffects(instance);
  return moveToLoopback(instance, nowMs, Math.min(LAME_DUCK_AFTER_STOP_MS, instance.lameDuck.untilMs - nowMs));
}

function moveToLoopback(instance: Instance, nowMs: number, forMs: number): Step {
  const { name, addresses } = instance.setup;
  const lifetimeSeconds = Math.max(1, Math.ceil(forMs / 1000));
  return {
    instance: { ...instance, holdsAddresses: false, lameDuck: { untilMs: nowMs + forMs } },
    effects: [{ type: 'silence-addresses', instance: name, addresses, lifetimeSeconds }],
  };
}

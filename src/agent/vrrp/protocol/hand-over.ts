/**
 * The planned hand-over, a make-before-break extension to the RFC. An lvsctl director that sends priority 0 keeps
 * serving until its successor advertises. It then becomes a lame duck: it no longer announces the VIPs, but still
 * serves its existing connections, which the successor relays to it.
 *
 * ```
 *   old MASTER                                        successor
 *   sends priority 0 every interval, serves   ───▶    waits for the skew time and sets up the relay
 *   moves the VIPs to the loopback            ◀───    becomes MASTER, advertises, announces the VIPs
 *   stays a lame duck until its connections have ended or are known to the successor
 * ```
 *
 * A foreign router (such as keepalived) releases its VIPs when it sends priority 0, and relays nothing when it takes
 * over. With such a peer the behaviour follows the RFC, except that the VIPs stay until the peer advertises.
 */
import type { Address } from '../../../model/address.ts';
import type { EventOf, HandingOver, Instance, Step } from './instance-state.ts';
import { hasNoPeers, isManagedPeer } from './peers.ts';
import { becomeBackup, becomeInactive, chain, noEffects, releaseAddresses, resign, send } from './state-transitions.ts';
import { masterDownMs } from './timer-intervals.ts';

/**
 * How long a takeover waits for the supervisor to set up the forwarding of existing connections to the old MASTER. The
 * supervisor must add an IPVS service, and wait a second for the kernel to expire closed connections.
 */
export const RELAY_TIMEOUT_MS = 3_000;
/**
 * How long the old MASTER keeps serving its existing connections. This is long enough for downloads and idle
 * connections. The supervisor ends the period earlier when no connections remain.
 */
const LAME_DUCK_MS = 600_000;
/**
 * How long a director still serves its existing connections after it has handed over and its VRRP
 * process has exited. The VIPs stay on the loopback for this time. It is shorter than {@link LAME_DUCK_MS} because no
 * process is left to remove the VIPs when the last connection ends.
 */
const LAME_DUCK_AFTER_STOP_MS = 60_000;
/** Maximum hand-over time during a stop. The systemd unit's timeout is twice as long. */
const STOP_TIMEOUT_MS = 5_000;

type HandOverPlan = Pick<HandingOver, 'towards' | 'cause' | 'yielded' | 'otherwise'>;

/** Returns the time by which any peer would have taken over, even a peer that missed every priority-0 advertisement. */
export function getHandOverDeadlineMs({ setup }: Instance, nowMs: number): number {
  return nowMs + masterDownMs(setup.version, 1, setup.advertIntervalMs) + RELAY_TIMEOUT_MS;
}

/** Starts a hand-over, during which the MASTER keeps serving. Without peers, it resigns immediately. */
export function handOver(instance: Instance, plan: HandOverPlan, nowMs: number): Step {
  if (hasNoPeers(instance.setup))
    return chain(resign(instance, nowMs), (next) => leaveMaster(next, plan, nowMs, plan.cause));
  return beginHandOver(instance, plan, getHandOverDeadlineMs(instance, nowMs), nowMs);
}

/**
 * Starts handing over the MASTER role: the instance sends priority 0 and keeps serving. If it is already handing over,
 * `plan` replaces the cause and the state to enter afterwards.
 */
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

/**
 * Handles a requested hand-over. The instance stays MASTER if no peer takes over. With multicast, the hand-over is
 * attempted even if no peers are configured, because unknown peers may be listening.
 */
export function onHandOverRequest(instance: Instance, event: EventOf<'hand-over'>, nowMs: number): Step {
  const { cause, deadlineMs } = event;
  const { setup, handingOver } = instance;
  if (setup.transport === 'unicast' && hasNoPeers(setup))
    return reportStillMaster(instance, `there is no peer to take over (${cause})`);
  if (handingOver !== null) return noEffects(instance);
  return beginHandOver(instance, { towards: 'BACKUP', cause, yielded: true, otherwise: 'go-on' }, deadlineMs, nowMs);
}

/**
 * Steps down after the successor has advertised. The instance keeps serving its existing connections (as a lame duck)
 * only if lvsctl manages the successor, because other routers do not forward connections to the old MASTER.
 */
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
 * Sends one last advertisement after losing to a second MASTER, like keepalived's vrrp_higher_prio_send_advert. This
 * tells the winner about the split brain, so that it corrects the neighbours' ARP caches. Nothing is sent after a
 * planned hand-over.
 */
function sendFinalAdvertisement(instance: Instance, nowMs: number): Step {
  return instance.handingOver === null ? send(instance, nowMs) : noEffects(instance);
}

/** Steps down because a successor has taken over another member of the sync group. */
export function onGroupTakenOver(instance: Instance, { cause }: EventOf<'silence'>, nowMs: number): Step {
  const resigned = instance.handingOver === null ? send(instance, nowMs, 0) : noEffects(instance);
  return chain(
    chain(resigned, (next) => becomeLameDuck(next, nowMs)),
    (next) => leaveMaster(next, next.handingOver, nowMs, cause),
  );
}

/** Ends a hand-over whose deadline has passed. Returns undefined if there is nothing to end. */
export function checkHandOverTimeout(instance: Instance, nowMs: number): Step | undefined {
  const plan = instance.handingOver;
  if (plan === null || nowMs < plan.deadlineMs) return undefined;
  const cause = `no peer took over within ${Math.round(nowMs - plan.sinceMs)} ms (${plan.cause})`;
  if (plan.otherwise === 'go-on') return cancelHandOver(instance, cause, nowMs);
  // The hand-over has outlasted master_down. Waiting for it again would delay a sync group that has just recovered.
  return chain(releaseAddresses(instance), (next) => leaveMaster(next, plan, nowMs, cause, 0));
}

/** Cancels the hand-over and advertises the normal priority again. */
export function cancelHandOver(instance: Instance, cause: string, nowMs: number): Step {
  const { advertIntervalMs, garp } = instance.setup;
  const announceRefreshAtMs = garp.refreshMs > 0 ? nowMs + garp.refreshMs : null;
  const next = { ...instance, handingOver: null, advertAtMs: nowMs + advertIntervalMs, announceRefreshAtMs };
  return chain(send(next, nowMs), (sent) => reportStillMaster(sent, cause));
}

/**
 * Cancels this instance's hand-over, because its sync group is becoming MASTER again and no peer has taken over this
 * instance yet.
 */
export function onHandOverCancelled(instance: Instance, { cause }: EventOf<'go-on'>, nowMs: number): Step {
  return instance.handingOver === null ? noEffects(instance) : cancelHandOver(instance, cause, nowMs);
}

/** Handles faults that clear during a hand-over, before any peer has taken over. */
export function onMasterFaultsCleared(instance: Instance): Step {
  const plan = instance.handingOver;
  if (plan?.towards !== 'FAULT') return noEffects(instance);
  // A sync group member must still release its VIPs, so that the group is not split between directors.
  const otherwise = instance.setup.syncGroup === null ? 'go-on' : 'let-go';
  return noEffects({ ...instance, handingOver: { ...plan, towards: 'BACKUP', otherwise } });
}

/**
 * Leaves the MASTER state. The instance enters the state in `plan.towards`, or BACKUP if `plan` is null.
 * @param waitMs - how long a BACKUP waits for an advertisement, if not for master_down
 */
export function leaveMaster(
  instance: Instance,
  plan: Pick<HandingOver, 'towards' | 'yielded'> | null,
  nowMs: number,
  cause: string,
  waitMs?: number,
): Step {
  const towards = plan?.towards ?? 'BACKUP';
  if (towards === 'BACKUP') {
    return becomeBackup({ ...instance, yielded: plan?.yielded ?? instance.yielded }, nowMs, cause, waitMs);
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

/**
 * Shortens the time for which a former MASTER keeps its VIPs on the loopback to serve existing connections. This is
 * done when the VRRP process stops. The kernel removes the VIPs when that time is over.
 */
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

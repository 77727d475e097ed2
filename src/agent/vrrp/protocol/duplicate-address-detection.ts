/**
 * Before an instance becomes MASTER for the first time, it checks whether another host already uses its VIPs. This is
 * the probe of RFC 5227 section 2.1 (RFC 4862 section 5.4 for IPv6), adapted to a virtual router. Does no I/O.
 *
 * - **When it runs.** Probing runs at start-up if none of the VIPs is in the kernel, and for an instance that is added
 * to a running process. It does not run for VIPs that a previous process left, or that this process already had. It
 * stops permanently when the first advertisement arrives. From then on the MASTER answers for the VIPs, and a failover
 * must not be delayed. For the VIPs that are added to a running instance, see added-vips.ts.
 * - **Timing.** Three probes are sent 200 ms apart (RFC 5227 waits seconds: PROBE_MIN, ANNOUNCE_WAIT). This round of
 * probes ends together with the link-up delay, so it usually adds no start-up time.
 * - **A reply counts only if no advertisement arrives within the master_down interval.** A MASTER also answers for the
 * VIPs, and a new MASTER may announce them before its first unicast advertisement arrives.
 * - **Probes from other directors are ignored.** RFC 5227 section 2.1.1 treats them as a conflict, but two directors
 * that start together are expected to probe for the same VIPs.
 * - **Replies from directors and proxy ARP routers are ignored** (address-conflicts.ts). A director that has a VIP but
 * does not advertise is about to resume as MASTER or to release the VIP.
 * - **A conflict causes FAULT** on every director that detects it, even if no director is then left to serve. This is
 * deliberate: nothing was being served yet (first start, or after a power failure), and the other host would take part
 * of the traffic unnoticed. A director that detects no conflict becomes MASTER, and its first advertisement clears the
 * fault on the other directors. Probing repeats every master_down interval (at least 3 s), so the fault clears
 * automatically when the conflict ends.
 *
 * A probe that is lost or cannot be sent finds no conflict, so it does not prevent the instance from serving.
 */
import { type Address, getFamily } from '../../../model/address.ts';
import {
  type Claim,
  findConflictingHosts,
  listProbeTargets,
  type ProbedLink,
  type ProbeTargets,
} from './address-conflicts.ts';
import type { InstanceSetup } from './instance-setup.ts';
import type { Effect, Instance } from './instance-state.ts';
import type { RouterDraft } from './router-draft.ts';
import type { Probing } from './router-state.ts';
import type { RouterMaps } from './router-table.ts';
import { getMasterDownMs } from './state-transitions.ts';
import { PROBE_COUNT, PROBE_INTERVAL_MS, PROBE_ROUND_MS } from './timer-intervals.ts';
import type { TrackedState } from './tracked-state.ts';
import { getProbeInterface } from './virtual-mac.ts';

const MIN_RETRY_INTERVAL_MS = 3_000;
/** The maximum number of probe replies that are stored. It limits memory use under a flood of replies. */
const MAX_CLAIMS = 256;

export function newProbing(addresses: readonly Address[], nowMs: number): Probing {
  return { addresses, sinceMs: null, sent: 0, nextAtMs: null, againAtMs: nowMs, claims: [], owners: [] };
}

/**
 * Continues each instance's check for other hosts that use its VIPs: sends the probes that are due, or evaluates the
 * replies.
 */
export function advanceProbes(draft: RouterDraft): void {
  for (const [name, probing] of draft.probing) {
    const instance = draft.get(name);
    const isWaiting = instance?.state === 'BACKUP' || instance?.state === 'FAULT';
    setProbing(draft, name, isWaiting ? advance(draft, probing, instance) : undefined);
  }
}

/**
 * Stops duplicate address detection for an instance. This is done when an advertisement arrives, because the MASTER now
 * answers the probes for the VIPs.
 * @returns whether the instance was probing
 */
export function stopProbing(draft: RouterDraft, name: string): boolean {
  return draft.probing.delete(name);
}

/** Stores a neighbour's reply if its address is being probed. */
export function recordClaim(draft: RouterDraft, claim: Claim): void {
  for (const [name, probing] of draft.probing) {
    const setup = draft.get(name)?.setup;
    if (setup !== undefined) setProbing(draft, name, addClaim(probing, claim, getProbeTargets(draft, setup, probing)));
  }
}

/** Adds a neighbour's reply to the running round of probes, if the round probes the reply's address. */
export function addClaim(probing: Probing, claim: Claim, targets: readonly ProbeTargets[]): Probing {
  const isKnown = probing.claims.some((candidate) => isSameClaim(candidate, claim));
  if (probing.nextAtMs === null || isKnown || probing.claims.length >= MAX_CLAIMS) return probing;
  const isProbed = targets.some(
    ({ interface: interfaceName, wanted, identifying }) =>
      interfaceName === claim.interface && [...wanted, ...identifying].includes(claim.address),
  );
  return isProbed ? { ...probing, claims: [...probing.claims, claim] } : probing;
}

export function getProbeTargets(draft: RouterDraft, setup: InstanceSetup, { addresses }: Probing): ProbeTargets[] {
  return listProbeTargets(addresses, setup, draft.around, draft.vips);
}

/**
 * Sets the duplicate address detection state of an instance.
 * @param probing - the new state, or undefined to end probing for the instance
 */
function setProbing(draft: RouterDraft, name: string, probing: Probing | undefined): void {
  if (probing === undefined) draft.probing.delete(name);
  else draft.probing.set(name, probing);
}

/**
 * Returns when the check for other hosts that use the VIPs must next send a probe or evaluate the replies. Returns null
 * while the interface is down.
 */
export function getProbingDeadlineMs(probing: Probing, instance: Instance, around: TrackedState): number | null {
  return probing.nextAtMs ?? getRoundStartMs(probing, instance, around);
}

/**
 * Returns the links on which an instance is waiting for ARP or neighbour discovery replies, to learn whether another
 * host uses its VIPs.
 */
export function listProbedLinks({ probing, addedVips, instances }: RouterMaps, name: string): ProbedLink[] {
  const atStartUp = { setup: instances.get(name)?.setup, probing: probing.get(name) };
  return [atStartUp, addedVips.get(name)].flatMap((check) => {
    if (check?.setup === undefined || check.probing?.nextAtMs == null) return [];
    const { setup } = check;
    return setup.addresses.flatMap((vip) =>
      [setup.family, getFamily(vip.address)].map((family) => ({ interface: getProbeInterface(setup, vip), family })),
    );
  });
}

/**
 * Continues an instance's check for other hosts that use its VIPs: sends the next probe if it is due, or evaluates the
 * replies.
 * @returns the new state of the check, or undefined if no other host uses the VIPs or they no longer belong to the
 * instance
 */
function advance(draft: RouterDraft, probing: Probing, instance: Instance): Probing | undefined {
  const targets = getProbeTargets(draft, instance.setup, probing);
  if (targets.length === 0) return undefined;
  const next = advanceRound(draft, probing, instance, targets);
  if (next !== 'finished') return next;
  return finishRound(draft.nowMs, probing, instance, findConflictingHosts(probing.claims, targets, instance.setup));
}

/**
 * Starts a round of probes or sends its next probe, if that is due.
 * @returns the new state of the check, or `finished` if it is time to evaluate the replies
 */
export function advanceRound(
  draft: RouterDraft,
  probing: Probing,
  instance: Instance,
  targets: readonly ProbeTargets[],
): Probing | 'finished' {
  const { nowMs, around } = draft;
  const beginMs = getRoundStartMs(probing, instance, around);
  if (beginMs === null) return probing.nextAtMs === null ? probing : { ...probing, sinceMs: null, nextAtMs: null };
  if (probing.nextAtMs === null) {
    if (nowMs < beginMs) return probing;
    draft.effects.push(...targets.map((probeTargets) => createProbeEffect(instance, probeTargets)));
    const sinceMs = probing.sinceMs ?? nowMs;
    return { ...probing, sinceMs, sent: 1, nextAtMs: nowMs + PROBE_INTERVAL_MS, claims: [] };
  }
  if (nowMs < probing.nextAtMs) return probing;
  if (probing.sent < PROBE_COUNT) {
    draft.effects.push(...targets.map((probeTargets) => createProbeEffect(instance, probeTargets)));
    return { ...probing, sent: probing.sent + 1, nextAtMs: nowMs + PROBE_INTERVAL_MS };
  }
  return 'finished';
}

function finishRound(
  nowMs: number,
  probing: Probing,
  instance: Instance,
  owners: readonly Claim[],
): Probing | undefined {
  if (owners.length === 0) return undefined;
  const silentAtMs = (probing.sinceMs ?? nowMs) + getMasterDownMs(instance); // A MASTER would have advertised by this time.
  if (nowMs < silentAtMs) return { ...probing, nextAtMs: silentAtMs };
  return scheduleNextRound(probing, owners, instance, nowMs);
}

/** Ends a round of probes that has found other hosts, and sets the time of the next round. */
export function scheduleNextRound(
  probing: Probing,
  owners: readonly Claim[],
  instance: Instance,
  nowMs: number,
): Probing {
  const againAtMs = nowMs + Math.max(getMasterDownMs(instance), MIN_RETRY_INTERVAL_MS);
  return { ...probing, sent: 0, nextAtMs: null, againAtMs, claims: [], owners };
}

/**
 * Returns when to start probing for other hosts that use the VIPs. After its link comes up, an instance waits for a
 * configured time before it may become MASTER. The probes are sent at the end of that wait, when the switch port is
 * most likely to forward frames.
 */
function getRoundStartMs({ againAtMs }: Probing, { setup }: Instance, { interfaces }: TrackedState): number | null {
  const { upSinceMs = null } = interfaces[setup.interface] ?? {};
  if (upSinceMs === null) return setup.dontTrackPrimary ? againAtMs : null;
  return Math.max(upSinceMs + Math.max(0, setup.startAfter.linkUpMs - PROBE_ROUND_MS), againAtMs);
}

function createProbeEffect(
  { setup }: Instance,
  { interface: interfaceName, wanted, identifying }: ProbeTargets,
): Effect {
  return {
    type: 'probe',
    instance: setup.name,
    interface: interfaceName,
    addresses: [...new Set([...wanted, ...identifying])],
  };
}

function isSameClaim(claim: Claim, other: Claim): boolean {
  return claim.interface === other.interface && claim.address === other.address && claim.mac === other.mac;
}

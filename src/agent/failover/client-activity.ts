/**
 * Finds out whether a MASTER has clients. IPVS counts their packets for services. It does not see the clients of a program
 * on the director, so without services, any frame on the interface of a VIP may be from a client.
 */
import type { Group, Observation } from './isolation-signs.ts';

/** A MASTER counts as having no clients after this time without a packet. */
const QUIET_MS = 2_000;
/** A move ends all connections of a proxy, so an interface that was seen to work may pause for this long. */
const FRAME_PAUSE_MS = 10_000;

export interface ClientActivity {
  /** The interfaces whose frames are counted. Empty with services. */
  readonly interfaces: readonly string[];
  readonly packets: number;
  /** When `packets` last changed, or null. */
  readonly clientMs: number | null;
  /** The MASTER counts as having no clients up to and including this time. */
  readonly idleUntilMs: number;
}

/**
 * @param sinceMs - when the counting began
 * @returns undefined if the packets cannot be counted
 */
export function trackClients(
  group: Group,
  observation: Observation,
  sinceMs: number,
  before: ClientActivity | undefined,
): ClientActivity | undefined {
  const [{ nowMs }, hasServices] = [observation, group.serviceIds.length > 0];
  const interfaces = before?.interfaces ?? observation.listVipInterfaces(group);
  const packets = hasServices ? observation.countPackets(group) : countFrames(interfaces, observation);
  if (packets === null) return undefined;
  const clientMs = before === undefined || packets === before.packets ? (before?.clientMs ?? null) : nowMs;
  const isIdle = nowMs - (clientMs ?? sinceMs) >= (hasServices || clientMs === null ? QUIET_MS : FRAME_PAUSE_MS);
  // The first frames after a cut are those of the peer, so they count only after the election.
  const lagMs = hasServices ? 0 : group.graceMs;
  const idleUntilMs = isIdle ? nowMs + lagMs : (before?.idleUntilMs ?? Number.NEGATIVE_INFINITY);
  return { interfaces, packets, clientMs, idleUntilMs };
}

function countFrames(interfaces: readonly string[], { countReceivedFrames }: Observation): number | null {
  const counts = interfaces.flatMap((device) => countReceivedFrames(device) ?? []);
  return counts.length > 0 && counts.length === interfaces.length ? counts.reduce((sum, count) => sum + count) : null;
}

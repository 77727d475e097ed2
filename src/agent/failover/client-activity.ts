/**
 * Finds out whether a MASTER has clients. IPVS counts their packets for services. Without services, the clients may use a
 * program on the director or be forwarded, so any unicast packet on the interface of a VIP may be from a client.
 */
import type { LocalGroup, LocalInstance } from '../decisions/local-instances.ts';
import type { Observation } from './isolation-signs.ts';

/** A MASTER counts as having no clients after this time without a packet. */
const QUIET_MS = 2_000;
/** A move ends all connections of a proxy, so an interface that was seen to work may pause for this long. */
const PORT_PAUSE_MS = 10_000;
/** A peer that is heard waits several more seconds before it takes over. */
const WATCHED_PAUSE_MS = 5_000;
/** By then, a new MASTER repeats its announcement no more often than the default `garp.refresh`. */
const TAKEOVER_MS = 600_000;

export interface ClientActivity {
  /** The instances whose interfaces are watched, and those interfaces. Both are empty with services. */
  readonly watched: string;
  readonly interfaces: readonly string[];
  readonly packets: number;
  readonly countedSinceMs: number;
  /** When a client was last seen, or null. */
  readonly clientMs: number | null;
  /** The MASTER counts as having no clients up to and including this time. */
  readonly idleUntilMs: number;
}

/**
 * @param sinceMs - when the counting began
 * @returns undefined if the packets cannot be counted
 */
export function trackClients(
  group: LocalGroup,
  observation: Observation,
  sinceMs: number,
  last: ClientActivity | undefined,
): ClientActivity | undefined {
  const [{ nowMs }, hasServices] = [observation, group.serviceIds.length > 0];
  const members = listWatched(group, observation);
  const watched = members.map(({ id }) => id).join();
  const before = last?.watched === watched ? last : undefined;
  const interfaces = before?.interfaces ?? observation.listVipInterfaces(members);
  const busy = interfaces.map(observation.hasTraffic);
  if (busy.includes(null) || !(hasServices || busy.length > 0)) return undefined;
  const packets = observation.countPackets(group);
  const clientMs = busy.includes(true) || packets !== (before?.packets ?? packets) ? nowMs : (before?.clientMs ?? null);
  const countedSinceMs = before?.countedSinceMs ?? (last === undefined ? sinceMs : nowMs);
  // The first packets after a cut are those of the peer, so they count only after the election.
  const [pauseMs, lagMs] = hasServices ? [QUIET_MS, 0] : [getPortPauseMs(observation), group.graceMs];
  const isIdle = nowMs >= (clientMs === null ? countedSinceMs + QUIET_MS : clientMs + pauseMs);
  const idleUntilMs = isIdle ? nowMs + lagMs : (before?.idleUntilMs ?? Number.NEGATIVE_INFINITY);
  return { watched, interfaces, packets, countedSinceMs, clientMs, idleUntilMs };
}

function getPortPauseMs({ peersInContact }: Observation): number {
  return peersInContact === 'none' ? PORT_PAUSE_MS : WATCHED_PAUSE_MS;
}

function listWatched(group: LocalGroup, { listSevered }: Observation): LocalInstance[] {
  const severed = listSevered(group);
  return severed.length > 0
    ? severed
    : group.members.filter((own) => own.sharesNetwork && group.serviceIds.length === 0);
}

/** Whether a packet for a VIP of an instance has arrived since it became MASTER. */
export interface Takeover {
  readonly name: string;
  readonly since: number;
  readonly interfaces: readonly string[];
  readonly packets: number;
  readonly isReached: boolean;
}

export function watchTakeover(
  wallMs: number,
  group: LocalGroup,
  member: LocalInstance,
  observation: Observation,
  last: Takeover | undefined,
): Takeover | undefined {
  const [{ name, serviceIds, addresses }, report] = [member, observation.reports.get(member.name)];
  if (report?.state !== 'MASTER' || wallMs - report.since >= TAKEOVER_MS) return undefined;
  const before = last?.since === report.since ? last : undefined;
  if (before?.isReached) return before;
  const interfaces = before?.interfaces ?? observation.listVipInterfaces(group.serviceIds.length > 0 ? [] : [member]);
  const samples = interfaces.map(observation.sample);
  // Beside services, an instance without any is usually the gateway of their replies.
  const packets =
    serviceIds.length > 0 ? observation.countPackets(member) : observation.countPackets(group, 'outPackets');
  const hasVipPacket = addresses.some((vip) => samples.some((found) => found?.destinations.has(vip)));
  const isReached = hasVipPacket || packets !== (before?.packets ?? packets);
  return { name, since: report.since, interfaces, packets, isReached };
}

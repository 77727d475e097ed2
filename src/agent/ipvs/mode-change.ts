/**
 * Changes the forwarding method of destinations and expires their connection entries. An entry keeps the method that it
 * started with, and would harm later clients in two ways:
 * - A destination has one cached route. If an old NAT or TUN connection fills that cache, the route lacks the next hop
 * that DR needs, and the director sends ARP requests for the VIP (ip_vs_xmit.c, IP_VS_RT_MODE_KNOWN_NH). Flushing the
 * cache is not enough, because the next old packet can fill it again.
 * - A UDP flow, or a new connection from the same source port, keeps using the entry after the realserver has stopped
 * supporting the old method.
 *
 * The kernel has no command to delete entries. It does expire those of a deleted destination while the sysctl
 * expire_nodest_conn is on, so each destination is deleted and added again.
 */

import {
  type DestinationId,
  destinationKey,
  type IpvsChange,
  type IpvsDestination,
  type ServiceEntry,
  type ServiceId,
  serviceKey,
} from '../../model/table/ipvs.ts';
import type { Clock } from '../kernel/clock.ts';
import type { Ipvs } from '../kernel/ipvs.ts';
import { pause } from '../runtime/pause.ts';
import { TableLookup } from '../table/table-lookup.ts';

export interface ModeChange {
  readonly op: 'set-destination';
  readonly id: ServiceId;
  readonly destination: IpvsDestination;
}

export interface ModeChangeResult {
  readonly errors: readonly string[];
  /** The destinations that still have old entries. Linux before 5.9 expires an entry only when it gets a packet. */
  readonly unexpired: readonly string[];
}

/**
 * How long a destination stays deleted, for each attempt. The kernel expires the entries in the background, and skips
 * those of a destination that is back (ip_vs_conn.c, ip_vs_expire_nodest_conn_flush).
 */
export const EXPIRY_WAITS_MS = [50, 250, 1_000];

/** Returns the changes that give an existing destination another forwarding method. */
export function findModeChanges(changes: readonly IpvsChange[], kernel: readonly ServiceEntry[]): ModeChange[] {
  const table = new TableLookup(kernel);
  return changes.filter(
    (change): change is ModeChange =>
      change.op === 'set-destination' &&
      table.findDestination(change.id, change.destination)?.forward !== change.destination.forward,
  );
}

/**
 * Returns changes that expire the flows of the services that turn on one-packet scheduling. A running flow keeps its
 * entry, and would never be spread. A service with open TCP connections is left out.
 */
export function findOnePacketChanges(changes: readonly IpvsChange[], kernel: readonly ServiceEntry[]): ModeChange[] {
  const turnedOn = new Set(
    changes.flatMap((own) => (own.op === 'set-service' && own.service.onePacket ? serviceKey(own.service.id) : [])),
  );
  if (turnedOn.size === 0) return [];
  const toKey = (id: ServiceId, destination: DestinationId): string =>
    `${serviceKey(id)} ${destinationKey(destination)}`;
  const planned = new Map(
    changes.flatMap((own) => ('destination' in own ? [[toKey(own.id, own.destination), own]] : [])),
  );
  return kernel.flatMap(({ service: { id, onePacket }, destinations }) => {
    if (onePacket || !turnedOn.has(serviceKey(id)) || destinations.some(({ active }) => active > 0)) return [];
    return destinations.flatMap(({ destination }): ModeChange[] => {
      const change = planned.get(toKey(id, destination)) ?? { op: 'set-destination', id, destination };
      return change.op === 'set-destination' ? [change as ModeChange] : [];
    });
  });
}

/**
 * Applies the changes in two halves, so that a service with several realservers keeps accepting connections. The
 * sysctl expire_nodest_conn must be on.
 */
export async function applyModeChanges(
  clock: Clock,
  ipvs: Ipvs,
  changes: readonly ModeChange[],
): Promise<ModeChangeResult> {
  const unexpired: string[] = [];
  for (const parity of [0, 1]) {
    const half = changes.filter((_change, index) => index % 2 === parity);
    const result = await replaceDestinations(clock, ipvs, half);
    unexpired.push(...result.unexpired);
    if (result.errors.length > 0) return { errors: result.errors, unexpired };
  }
  return { errors: [], unexpired };
}

async function replaceDestinations(
  clock: Clock,
  ipvs: Ipvs,
  changes: readonly ModeChange[],
): Promise<ModeChangeResult> {
  const errors: string[] = [];
  const apply = async (batch: readonly IpvsChange[]): Promise<void> => {
    errors.push(...(await ipvs.apply(batch)).flatMap((error) => error?.message ?? []));
  };
  let pending = changes;
  for (const waitMs of EXPIRY_WAITS_MS) {
    if (pending.length === 0) break;
    await apply(pending.map((change) => ({ ...change, op: 'delete-destination' })));
    await pause(clock, waitMs);
    // A destination that is added again keeps its connection counters. At weight 0 it gets no new connections, so the
    // counters show how many old entries remain.
    await apply(
      pending.map(({ id, destination }) => ({ op: 'new-destination', id, destination: { ...destination, weight: 0 } })),
    );
    pending = await filterUnexpired(ipvs, pending);
  }
  await apply(changes);
  return {
    errors,
    unexpired: pending.map(({ id, destination }) => `${destinationKey(destination)} of ${serviceKey(id)}`),
  };
}

async function filterUnexpired(ipvs: Ipvs, changes: readonly ModeChange[]): Promise<ModeChange[]> {
  const unexpired: ModeChange[] = [];
  for (const change of changes) {
    const key = destinationKey(change.destination);
    const found = (await ipvs.destinations(change.id)).find(({ destination }) => destinationKey(destination) === key);
    if (found !== undefined && found.active + found.inactive > 0) unexpired.push(change);
  }
  return unexpired;
}

/**
 * Selects the connection entries that a director gives to a peer. Only the MASTER of a VIP knows for certain which of
 * its connections are open. Another director's copy may have missed the close, and would revive the connection. Does no
 * I/O.
 */

import type { Config } from '../../model/config/config.ts';
import { listInstanceIds } from '../../model/config/vrrp-router-ids.ts';
import { type ConnectionLine, isTemplate, toKernelAddress } from '../../model/ipvs-connection.ts';
import type { InstanceReport } from '../vrrp/protocol/supervisor-messages.ts';
import type { Offer } from './messages.ts';

export interface Roles {
  readonly reports: readonly InstanceReport[];
  /** The first VIP of each instance for which another director reports that it is MASTER. */
  readonly peerMasters: ReadonlySet<string>;
  /** The first VIP of each instance whose connections this director relays to the old MASTER. */
  readonly relayedVips: readonly string[];
}

/**
 * What to offer for one VIP. `current` and `all` stand for every entry, but those of `all` may be older than the
 * receiver's. `own` leaves out the copies from connection sync.
 */
type Share = 'current' | 'all' | 'own' | 'none';

export interface Selection {
  readonly entries: Offer['entries'];
  readonly needsOrigin: boolean;
  readonly includes: (entry: ConnectionLine) => boolean;
}

/** @param hasStarted - whether the receiver has just started */
export function selectEntries(config: Config, roles: Roles, hasStarted: boolean): Selection {
  const ownerless: Share = hasStarted ? 'all' : 'own';
  const reports = new Map(roles.reports.map((report) => [report.name, report]));
  const byVip = new Map(
    config.instances.flatMap((instance) => {
      const share = chooseShare(listInstanceIds(instance), reports.get(instance.name), roles) ?? ownerless;
      return [...instance.vips, ...instance.extraVips].map(({ address }) => [toKernelAddress(address), share] as const);
    }),
  );
  // The marked packets of a service without `listen` can be for any address.
  const [first, ...others] = new Set(byVip.values());
  const anyAddress = others.length === 0 ? (first ?? ownerless) : ownerless;
  const byMark = new Map<number, Share>();
  const shares = new Set<Share>();
  for (const { listen, mark } of config.services) {
    const own = listen.map(({ address }) => byVip.get(toKernelAddress(address)) ?? ownerless);
    for (const share of own.length === 0 ? [anyAddress] : own) shares.add(share);
    if (mark !== null) byMark.set(mark, own.find((share) => share !== 'none') ?? own[0] ?? anyAddress);
  }
  return {
    entries: summarize(shares),
    needsOrigin: shares.has('own'),
    includes: (entry) => {
      const share =
        (entry.protocol === 'ip' ? byMark.get(getTemplateMark(entry)) : byVip.get(entry.virtual)) ?? ownerless;
      return isOpen(entry) && share !== 'none' && !(share === 'own' && entry.isSynced);
    },
  };
}

function summarize(shares: ReadonlySet<Share>): Offer['entries'] {
  if (shares.has('all') || shares.has('own')) return 'older';
  return shares.has('current') ? 'current' : 'none';
}

/** Returns undefined if no director is known to be MASTER. */
function chooseShare(ids: readonly string[], report: InstanceReport | undefined, roles: Roles): Share | undefined {
  const isClaimed = ids.some((id) => roles.peerMasters.has(id));
  // The entry of a relayed connection leads to the old MASTER, and must not replace the real one there.
  if (report?.state === 'MASTER')
    return isClaimed || ids.some((id) => roles.relayedVips.includes(id)) ? 'all' : 'current';
  if (!isClaimed) return undefined;
  // A lame duck also served the connections that it had inherited as copies, and a planned failover waits for them.
  return report?.lameDuckUntil === undefined ? 'none' : 'all';
}

function isOpen(entry: ConnectionLine): boolean {
  return isTemplate(entry) || entry.state === 'ESTABLISHED' || entry.state === 'UDP';
}

/** The persistence template of a firewall mark service has the mark in the first 4 bytes of its virtual address. */
export function getTemplateMark({ virtual }: Pick<ConnectionLine, 'virtual'>): number {
  return Number.parseInt(virtual.replace(':', '').slice(0, 8), 16);
}

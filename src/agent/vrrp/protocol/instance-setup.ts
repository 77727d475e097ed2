/**
 * The settings of one VRRP instance on one director, called its setup. They are plain JSON, because they are written to
 * the files that record VRRP events.
 */

import type { Address } from '../../../model/address.ts';
import type { VipConfig } from '../../../model/config/schema/vip.ts';
import type { InstanceConfig } from '../../../model/config/vrrp-instance.ts';

export interface VirtualAddress extends VipConfig {
  readonly interface: string;
}

/** An interface with the virtual router MAC address (RFC 9568 section 7.3), on top of the instance's interface. */
export interface VirtualMac {
  readonly interface: string;
  /** The virtual MAC address, for example `00:00:5e:00:01:33`. */
  readonly mac: string;
  readonly transmitFrom: 'virtual' | 'base';
}

/** The fields of the configuration that the setup has in another form, or must not have because they hold secrets. */
export const CONVERTED_FIELDS = [
  'vips',
  'extraVips',
  'speakers',
  'foreignPeers',
  'multicastGroup',
  'authentication',
  'hmac',
  'virtualMac',
  'track',
  'notify',
  'alert',
  'perDirector',
] as const;

export interface InstanceSetup extends Omit<InstanceConfig, (typeof CONVERTED_FIELDS)[number]> {
  readonly interface: string;
  /**
   * Source address of advertisements, which also breaks priority ties. null if the interface has no link-local address
   * yet.
   */
  readonly source: Address | null;
  /**
   * The virtual MAC interface, if the instance uses one. The VIPs are then on the virtual MAC interface and not on the
   * one named in `interface`.
   */
  readonly virtualMac?: VirtualMac;
  /** The configured priority, from 1 to 255. The value 255 marks the address owner. */
  readonly basePriority: number;
  /** The VIPs listed in advertisements, in this order. */
  readonly advertised: readonly Address[];
  /** All VIPs of the instance: the advertised ones and the extra ones. */
  readonly addresses: readonly VirtualAddress[];
  /** Set if a `notify.lower_priority` or `notify.confirm` command depends on this instance. */
  readonly reportsLowerPriority?: true;
  readonly group: Address;
  /** Set if the MASTER may not answer ARP for the first VIP, because a peer or that VIP is on another subnet. */
  readonly isRouted?: true;
  /**
   * The other routers of this virtual router. With unicast, these are the destinations and the only accepted sources.
   */
  readonly peers: readonly Address[];
  /**
   * All addresses of the other directors and of the peers that lvsctl does not manage. A host that uses one of these
   * addresses is not reported as unknown or conflicting.
   */
  readonly neighbours: readonly Address[];
  /** The peers that are lvsctl directors and therefore support the planned hand-over (hand-over.ts). */
  readonly managed: readonly Address[];
  /** Number of other lvsctl directors whose source address is unknown here because it is link-local. */
  readonly unnamed: number;
  /** Version 2 password, or null. */
  readonly password: string | null;
  /** Set if the password signs an IP Authentication Header, and is not sent itself. */
  readonly usesAh?: true;
  readonly track: {
    readonly interfaces: readonly Tracker[];
    readonly scripts: readonly Tracker[];
    readonly services: readonly Tracker[];
    readonly files: readonly Tracker[];
    readonly processes?: readonly Tracker[];
  };
  /** Set if the director has services. It then needs its IPVS table to serve clients. */
  readonly needsTable?: true;
  /** Name of the instance's sync group, or null. */
  readonly syncGroup: string | null;
  /** Set if another member of the sync group decides between two MASTERs with the same priority. */
  readonly postponesTies?: true;
  /** What that member decides, by the address of the peer. A peer without a known address is missing. */
  readonly winsTies?: Readonly<Record<Address, boolean>>;
}

/**
 * A tracked object that affects the instance. With weight 0, the instance enters FAULT while the object is down. A
 * positive weight is added to the priority while the object is up. A negative weight lowers the priority while the
 * object is down. `reverse` swaps up and down.
 */
export interface Tracker {
  /** The name of the tracked object, or the path for a file tracker. */
  readonly name: string;
  readonly weight: number;
  readonly reverse: boolean;
  /** If set, the tracker causes no FAULT. The supervisor moves the role (decisions/roles.ts). */
  readonly onFail?: 'hand_over' | undefined;
  /** If set, the tracker causes no FAULT, but the instance can be MASTER only while it is up. */
  readonly role?: true | undefined;
  /** The state assumed until the first result. If absent, the instance waits for that result. */
  readonly start?: 'up' | 'down';
  /** Set for a script that may need longer for its first result than the instance usually waits. */
  readonly firstResultMs?: number;
}

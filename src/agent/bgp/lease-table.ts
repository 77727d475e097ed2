/** Keeps the addresses on the two dummy interfaces, and the routes that accept packets, as the agent wants them. */
import type { Address } from '../../model/address.ts';
import {
  ACCEPT_ROUTE_PROTOCOL,
  INTERFACE_ALIAS,
  LAST_RESORT_INTERFACE,
  LEASE_INTERFACE,
} from '../../model/config/bgp.ts';
import type { Link } from '../kernel/addresses.ts';
import type { AnnouncementNetwork } from '../kernel/announcement-network.ts';

export interface KernelView {
  readonly links: readonly Link[];
  /** The remaining seconds of each lease. */
  readonly leases: ReadonlyMap<Address, number | null>;
  readonly lastResorts: ReadonlySet<Address>;
}

export interface WantedAddresses {
  /** The lifetime of each lease in seconds. */
  readonly leases: ReadonlyMap<Address, number>;
  readonly lastResorts: ReadonlySet<Address>;
}

/** A lease is renewed when this share of it is left, so that it outlives the agent by nearly its whole lifetime. */
const RENEWAL_SHARE = 0.8;

/** Every method throws if the kernel refuses a change. */
export class LeaseTable {
  readonly #network: AnnouncementNetwork;

  constructor(network: AnnouncementNetwork) {
    this.#network = network;
  }

  read(): KernelView {
    const [links, addresses] = [this.#network.links(), this.#network.addresses()];
    const listOn = (name: string) => {
      const index = links.find((link) => link.name === name && link.alias === INTERFACE_ALIAS)?.index;
      return addresses.filter(({ ifindex, scope }) => ifindex === index && scope === 'global');
    };
    return {
      links,
      leases: new Map(listOn(LEASE_INTERFACE).map(({ address, validSeconds }) => [address, validSeconds])),
      lastResorts: new Set(listOn(LAST_RESORT_INTERFACE).map(({ address }) => address)),
    };
  }

  accept(vips: readonly Address[]): void {
    this.#network.setAcceptRoutes(new Set(vips), ACCEPT_ROUTE_PROTOCOL);
  }

  /** A last-resort route goes before its lease and comes after it, so that no router sees it in between. */
  write({ links, leases, lastResorts }: KernelView, wanted: WantedAddresses): void {
    const network = this.#network;
    network.removeAddresses(LAST_RESORT_INTERFACE, subtract(lastResorts, wanted.lastResorts));
    network.removeAddresses(
      LEASE_INTERFACE,
      [...leases.keys()].filter((vip) => !wanted.leases.has(vip)),
    );
    if (wanted.leases.size > 0) this.#prepare(LEASE_INTERFACE, links);
    const due = [...wanted.leases].filter(([vip, seconds]) => isDue(leases.get(vip), seconds));
    for (const [seconds, group] of Map.groupBy(due, ([, own]) => own))
      network.addAddresses(
        LEASE_INTERFACE,
        group.map(([vip]) => vip),
        seconds,
      );
    if (wanted.lastResorts.size > 0) this.#prepare(LAST_RESORT_INTERFACE, links);
    network.addAddresses(LAST_RESORT_INTERFACE, subtract(wanted.lastResorts, lastResorts), null);
  }

  removeAll(): void {
    const own = this.#network.links().filter(({ alias }) => alias === INTERFACE_ALIAS);
    for (const { index } of own.toSorted((a, b) => b.name.localeCompare(a.name))) this.#network.removeLink(index);
    this.accept([]);
  }

  #prepare(name: string, links: readonly Link[]): void {
    const link = links.find((candidate) => candidate.name === name);
    if (link?.alias === INTERFACE_ALIAS && link.up) return;
    if (link === undefined) this.#network.createDummy(name);
    // An interface that is down and has no alias can be left from an agent that died while it created it.
    else if (link.alias !== INTERFACE_ALIAS && (link.up || link.alias !== ''))
      throw new Error(`another program has created the interface ${name}; remove it from the network configuration`);
    this.#network.activate(name, INTERFACE_ALIAS);
  }
}

/** @param left - undefined if there is no lease, and null if someone has made it permanent */
function isDue(left: number | null | undefined, seconds: number): boolean {
  return left == null || left > seconds || left <= seconds * RENEWAL_SHARE;
}

function subtract(all: ReadonlySet<Address>, others: ReadonlySet<Address>): Address[] {
  return [...all].filter((vip) => !others.has(vip));
}

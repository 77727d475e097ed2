/** Matches the VRRP instances and realservers in the keepalived.conf files of several directors, and names them. */
import type { Address } from '../../../../model/address.ts';
import type { KeepalivedConfig } from './keepalived-config.ts';
import { claimUniqueName } from './unique-name.ts';
import type { KeepalivedInstance } from './vrrp-instance-block.ts';

export interface ImportedDirector {
  readonly name: string;
  readonly keepalived: KeepalivedConfig;
}

/** A virtual router, with each director's `vrrp_instance` for it. */
export interface VirtualRouter {
  readonly name: string;
  readonly sides: readonly { readonly director: string; readonly instance: KeepalivedInstance }[];
}

/**
 * Groups the `vrrp_instance` blocks of all files into virtual routers, by VRID and address family. If one file has two
 * instances with the same VRID and family, the interface must match too.
 */
export function mergeVirtualRouters(directors: readonly ImportedDirector[]): VirtualRouter[] {
  const sides = directors.flatMap(({ name, keepalived }) =>
    keepalived.instances.map((instance) => ({ director: name, instance })),
  );
  const routers: VirtualRouter[] = [];
  const taken = new Set<string>();
  for (const side of sides) {
    const { instance, director } = side;
    const known = routers.find(
      (router) =>
        router.sides[0]?.instance.vrid === instance.vrid &&
        router.sides[0].instance.family === instance.family &&
        !router.sides.some((other) => other.director === director) &&
        isSameSegment(router.sides[0].instance, instance, directors),
    );
    if (known === undefined) routers.push({ name: claimUniqueName(instance.name, 'router', taken), sides: [side] });
    else (known.sides as (typeof side)[]).push(side);
  }
  return routers;
}

/**
 * Whether two `vrrp_instance` blocks with the same VRID are on the same network. Interface names may differ between
 * directors, so they are normally ignored. They are compared only if one director uses this VRID more than once.
 */
function isSameSegment(
  instance: KeepalivedInstance,
  other: KeepalivedInstance,
  directors: readonly ImportedDirector[],
): boolean {
  const hasDuplicateVrid = directors.some(
    ({ keepalived }) =>
      keepalived.instances.filter(({ vrid, family }) => vrid === instance.vrid && family === instance.family).length >
      1,
  );
  return !hasDuplicateVrid || instance.interface === other.interface;
}

/**
 * Fills in the source addresses that a pair's files leave out. With two directors that each have one unicast peer, that
 * peer is the other director.
 */
export function inferSourceAddresses(directors: readonly ImportedDirector[]): ImportedDirector[] {
  const sources = new Map<KeepalivedInstance, Address>();
  for (const { sides } of mergeVirtualRouters(directors)) {
    if (sides.length !== 2 || sides.some(({ instance }) => instance.peers.length !== 1)) continue;
    for (const [index, { instance }] of sides.entries()) {
      const peer = sides[1 - index]?.instance.peers[0];
      if (peer !== undefined && peer !== instance.peers[0]) sources.set(instance, peer);
    }
  }
  const addSource = (instance: KeepalivedInstance): KeepalivedInstance => ({
    ...instance,
    source: instance.source ?? sources.get(instance) ?? null,
  });
  return directors.map(({ name, keepalived }) => ({
    name,
    keepalived: { ...keepalived, instances: keepalived.instances.map(addSource) },
  }));
}

export function findHighestPrioritySide({ sides }: VirtualRouter): VirtualRouter['sides'][number] | undefined {
  return [...sides].sort((a, b) => b.instance.priority - a.instance.priority)[0];
}

export type RealserverNames = ReadonlyMap<Address, string>;

/**
 * Assigns a name to each realserver. Names that the user gave are used first. The other realservers are named rs1, rs2
 * … in order of appearance.
 */
export function assignRealserverNames(
  directors: readonly ImportedDirector[],
  given: RealserverNames,
): Map<Address, string> {
  const names = new Map<Address, string>();
  const taken = new Set([...given.values(), ...directors.map(({ name }) => name)]);
  const all = directors.flatMap(({ keepalived }) => keepalived.services.flatMap(({ destinations }) => destinations));
  let count = 0;
  for (const { address } of all) {
    if (names.has(address)) continue;
    const name = given.get(address);
    if (name !== undefined) names.set(address, name);
    else {
      while (taken.has(`rs${++count}`));
      names.set(address, `rs${count}`);
    }
  }
  return names;
}

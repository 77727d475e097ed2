/** Finds the interfaces on which a director has its VIPs. */
import { type Address, commonPrefixLength, type Family, getFamily } from '../address.ts';
import type { Config, DirectorConfig } from './config.ts';
import { getVirtualInterfaceName } from './virtual-mac.ts';
import type { InstanceConfig } from './vrrp-instance.ts';

/**
 * Returns the interface of a VIP according to the topology. Returns undefined if the VIP's instance uses a virtual MAC,
 * because the VIP is then on a separate interface. The interface of an external or announced VIP is unknown too.
 */
export function findVipInterface(
  vip: Address,
  { instances, externalVips, bgp }: Config,
  director: DirectorConfig,
): string | undefined {
  if (externalVips?.includes(vip) || bgp?.announcements.some(({ vips }) => vips.includes(vip))) return undefined;
  const instance = instances.find((config) =>
    [...config.vips, ...config.extraVips].some(({ address }) => address === vip),
  );
  if (instance?.virtualMac.enabled === true) return undefined;
  const held = [...(instance === undefined ? director.vips : [...instance.vips, ...instance.extraVips])];
  const named = held.find(({ address }) => address === vip)?.interface;
  const family: Family = getFamily(vip);
  const dips = director.dips.filter(({ address }) => getFamily(address) === family);
  const sharedPrefixLength = (address: Address): number => commonPrefixLength(address, vip);
  return named ?? dips.toSorted((a, b) => sharedPrefixLength(b.address) - sharedPrefixLength(a.address))[0]?.interface;
}

/** A VRRP instance that the director takes part in, and the interface that it uses. */
export interface InstanceMembership {
  readonly instance: InstanceConfig;
  readonly speaker: InstanceConfig['speakers'][number];
}

export function listVirtualInterfaces(memberships: readonly InstanceMembership[]): string[] {
  return memberships.flatMap(({ instance }) =>
    instance.virtualMac.enabled ? [getVirtualInterfaceName(instance)] : [],
  );
}

/**
 * Returns the virtual MAC interface that receives packets for a VIP. Returns null if the instance has no virtual MAC or
 * the VIP is configured on another interface.
 */
export function findVirtualInterfaceForVip(
  memberships: readonly InstanceMembership[],
  address: Address,
): string | null {
  const holder = memberships.find(({ instance: { vips, extraVips, virtualMac }, speaker }) => {
    const vip = [...vips, ...extraVips].find((vipConfig) => vipConfig.address === address);
    return virtualMac.enabled && vip !== undefined && (vip.interface ?? speaker.interface) === speaker.interface;
  });
  return holder === undefined ? null : getVirtualInterfaceName(holder.instance);
}

export function listMemberships({ instances }: Config, director: string): InstanceMembership[] {
  return instances.flatMap((instance) =>
    instance.speakers.flatMap((speaker) => (speaker.director === director ? { instance, speaker } : [])),
  );
}
